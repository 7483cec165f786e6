using AkkaRaft.Tables;

namespace AkkaRaft.Tests.Tables;

/// <summary>An error of the engine stops the server. It fails no command, even if all servers have it, and gives no answer.</summary>
public sealed class EngineFailureTests : ShelfKit
{
    private readonly FailingEngine _engine = new();

    [Theory]
    [InlineData(nameof(IStorageEngine.Open))]
    [InlineData(nameof(IRowStore.Find))]
    [InlineData(nameof(IRowStore.Write))]
    public async Task A_command_waits_until_the_engine_works_again(string operation)
    {
        _engine.Failing = operation;

        Assert.Equal(1, await ThroughFailures(Client.ProposeAsync(new Put(1, "one"))));

        await AssertRowsEverywhere(1);
    }

    [Fact]
    public async Task A_command_that_catches_the_error_does_not_take_effect_with_it()
    {
        await Fill(0, 10);
        _engine.Failing = nameof(IRowStore.Scan);

        Assert.Equal(10, await ThroughFailures(Client.ProposeAsync(new CountCarelessly())));
    }

    [Fact]
    public async Task A_query_that_catches_the_error_is_not_answered_with_it()
    {
        await Fill(0, 10);
        _engine.Failing = nameof(IRowStore.Scan);

        Assert.Equal(10, await ThroughFailures(Client.QueryAsync(new CountRows())));
    }

    [Fact]
    public async Task A_range_that_fails_while_its_answer_is_written_is_not_answered()
    {
        await Fill(0, 10);
        _engine.Failing = nameof(IRowStore.Scan);

        Assert.Equal(10, (await ThroughFailures(Client.QueryAsync(new Page(0, 100)))).Count());
    }

    [Fact]
    public async Task A_migration_waits_until_the_engine_works_again()
    {
        await AwaitLeader();
        _engine.Failing = nameof(IRowStore.Write);
        foreach (var server in Servers)
        {
            await Upgrade(server, () => new Shelf(latestVersion: 2));
        }

        await Await(() => _engine.Failures >= Servers.Count, "the migration to fail");
        _engine.Failing = null;

        await Await(() => Servers.All(server => Status(server).StateMachineVersion == 2), "the activation");
        await AssertRowsEverywhere(Shelf.MigratedRows);
    }

    [Theory]
    [InlineData(nameof(IRowDatabase.BeginSave))]
    [InlineData(nameof(PendingSave.Complete))]
    public async Task A_full_disk_during_a_snapshot_is_not_mistaken_for_damage(string operation)
    {
        await Fill(0, 10);
        await Snapshot(Servers);
        await Fill(10, 10);
        await AwaitConvergence();
        _engine.Failing = operation;

        _ = Client.TakeSnapshotAsync(AddressOf(Node2));
        await Await(() => _engine.Failures > 0, "the snapshot to fail");

        // The check of the rows fails too, and must be repeated.
        _engine.Failing = nameof(IStorageEngine.Open);
        await Await(() => _engine.Failures > 2, "the check to fail");
        _engine.Failing = null;

        await Await(() => Status(Node2).DownReason is null, "node2 to run again");
        await AssertRowsEverywhere(20);
        Assert.False(RowCheck.IsRequestedIn(SnapshotFolder(Node2)));
    }

    private protected override RaftSettings Adjust(RaftSettings settings) => settings with { StorageEngine = _engine };

    private async Task<T> ThroughFailures<T>(Task<T> request)
    {
        await Await(
            () => Servers.Any(server => Status(server).DownReason?.Contains("No space left on device") == true), "a server to say why");
        await Await(() => _engine.Failures >= Servers.Count, "more failures");
        Assert.False(request.IsCompleted);
        _engine.Failing = null;
        return await Await(request);
    }
}

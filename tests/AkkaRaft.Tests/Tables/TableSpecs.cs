using AkkaRaft.Core.Messages;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Tables;

/// <summary>What tables do in a cluster, wherever their rows are. The kit compares the states at the end of each spec.</summary>
public abstract class TableSpecs : ShelfKit
{
    [Fact]
    public async Task A_command_that_throws_leaves_no_row_changed()
    {
        await Put(1, "one");
        await Put(2, "two");

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new PutAndThrow(1))));

        foreach (var server in Servers)
        {
            var rows = await QueryOn(server, new Page(0, 10));
            Assert.Equal([new(1, new Item("one")), new(2, new Item("two"))], rows);
        }
    }

    [Fact]
    public async Task A_query_cannot_write()
    {
        await Put(1, "one");

        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(Client.QueryAsync<bool>(new Scribble())));

        Assert.Contains("A query cannot change a table", failure.Message);
        await AssertRowsEverywhere(1);
    }

    [Fact]
    public async Task Rows_come_back_from_a_snapshot_and_the_log_after_it()
    {
        await Fill(0, 1000);
        await CompactLogs(Servers);
        await Put(1000, "after the snapshot");

        await RestartAll();

        await AssertRowsEverywhere(1001);
        Assert.Equal(Shelf.TextOf(999), await QueryOn(Node2, new Read(999)));
        Assert.DoesNotContain(Applied(Node2), applied => applied.Command is Fill);
    }

    [Fact]
    public async Task A_follower_that_lags_gets_the_rows_with_a_snapshot()
    {
        await Elect(Node1);
        await Put(1, "replaced later");
        await AwaitConvergence();
        await Crash(Node3);
        await Fill(0, 3000);
        await CompactLogs(Node1, Node2);

        await Restart(Node3);

        await AssertRowsEverywhere(3000);
        Assert.Equal(Shelf.TextOf(1), await QueryOn(Node3, new Read(1)));
        Assert.DoesNotContain(Applied(Node3), applied => applied.Command is Fill);
    }

    /// <summary>dragonboat #356 had no sessions with state on disk.</summary>
    [Fact]
    public async Task A_command_that_is_retried_across_a_snapshot_and_a_crash_is_applied_once()
    {
        await Elect(Node1);
        await Put(1, "one");
        await AwaitConvergence();

        // The followers apply the command, but the leader's answer is lost.
        var unanswered = Network.DropReplies(Node1);
        var retried = Client.ProposeAsync(new Put(2, "two"));
        await Await(() => Applied(Node2).Count == 2 && Applied(Node3).Count == 2, "the followers to apply the command");
        var operators = CreateClient();
        await Await(Task.WhenAll(operators.TakeSnapshotAsync(AddressOf(Node2)), operators.TakeSnapshotAsync(AddressOf(Node3))));
        Assert.False(retried.IsCompleted);
        var rule = Network.Drop<PreVote>(when: message => message.From == Node1);
        await RestartAll();
        Network.Heal(unanswered);

        Assert.Equal(2, await Await(retried));
        Assert.Equal(3, await Put(3, "three"));
        Assert.DoesNotContain(Applied(Node2), applied => applied.Command is Put { Key: 2 });
        Network.Heal(rule);
    }

    [Fact]
    public async Task A_migration_writes_more_than_one_batch()
    {
        await Put(1, "one");

        foreach (var server in Servers)
        {
            await Upgrade(server, () => new Shelf(latestVersion: 2));
        }

        await Await(() => Servers.All(server => Status(server).StateMachineVersion == 2), "the activation");
        await AssertRowsEverywhere(1 + Shelf.MigratedRows);
    }

    [Fact]
    public async Task A_backup_has_all_rows_and_a_flipped_bit_in_one_is_found()
    {
        await Fill(0, 2000);
        using var backup = new MemoryStream();
        await Await(Client.BackupAsync(backup, AddressOf(Node2)));
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "backup");
        var bytes = backup.ToArray();

        await File.WriteAllBytesAsync(file, bytes);
        Assert.True(RaftData.InspectBackup(file, new Shelf()) is { Rows: 2000, Error: null });

        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        Assert.Contains("checksum", RaftData.InspectBackup(file).Error);
    }
}

public sealed class TablesInMemorySpecs : TableSpecs;

public sealed class TablesOnDiskSpecs : TableSpecs
{
    private protected override RaftSettings Adjust(RaftSettings settings) => settings.WithStateOnDisk();
}

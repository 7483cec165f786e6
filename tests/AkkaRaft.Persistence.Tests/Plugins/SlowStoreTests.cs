using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Store;
using AkkaRaft.TestKit;
using Google.Protobuf;

namespace AkkaRaft.Persistence.Tests.Plugins;

/// <summary>A healthy store whose answers take long, as on a long link or with slow disks.</summary>
public sealed class SlowStoreTests() : RaftTestKit(stateMachine: RaftPersistence.CreateStateMachine)
{
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(400);

    private StoreClient Store => field ??= new StoreClient(CreateClient(), RaftClientSettings.From(Sys.Settings.Config));

    [Fact]
    public async Task Full_commands_do_not_wait_for_each_other()
    {
        await SlowDownAsync();
        var start = UtcNow;

        await Await(Task.WhenAll(FullWrites(new WriteBatcher(Store), count: 16)));

        Assert.InRange(UtcNow - start, RoundTrip, 10 * RoundTrip);
    }

    [Fact]
    public async Task A_small_write_does_not_wait_for_the_answer_to_a_slow_command()
    {
        await SlowDownAsync();
        await Await(WriteAsync(new WriteBatcher(Store), id: 0, bytes: 1));
        var start = UtcNow;

        await Await(Task.WhenAll(Writes(new WriteBatcher(Store), first: 1, count: 2, bytes: 1)));

        Assert.InRange(UtcNow - start, RoundTrip + WriteBatcher.SlowCommand, 1.5 * RoundTrip);
    }

    [Fact]
    public async Task A_large_write_waits_for_the_answer_to_a_slow_command()
    {
        await SlowDownAsync();
        await Await(WriteAsync(new WriteBatcher(Store), id: 0, bytes: 1));
        var start = UtcNow;

        await Await(Task.WhenAll(Writes(new WriteBatcher(Store), first: 1, count: 2, bytes: StoreLimits.PageBytes + 1)));

        Assert.InRange(UtcNow - start, 2 * RoundTrip, 3 * RoundTrip);
    }

    [Fact]
    public async Task A_write_that_has_waited_too_long_fails_with_the_reason_and_is_never_stored()
    {
        await SlowDownAsync();
        var writes = FullWrites(new WriteBatcher(Store), count: 80);

        await Advance(Store.Settings.Timeout + (3 * RoundTrip));

        Assert.All(writes, write => Assert.True(write.IsCompleted));
        Assert.True(writes[0].IsCompletedSuccessfully);
        Assert.Contains("The write was not stored", (await Assert.ThrowsAsync<TimeoutException>(() => writes[^1])).Message);
        Assert.Equal(0, await Await(Store.HighestOfAsync("79", CancellationToken.None)));
    }

    [Fact]
    public async Task A_snapshot_that_has_waited_too_long_fails_with_the_reason_and_is_never_stored()
    {
        await SlowDownAsync();
        List<Task> saves = [.. Enumerable.Range(0, 200).Select(id => SaveAsync($"{id}", [1]))];

        await Advance(Store.Settings.Timeout + (3 * RoundTrip));

        Assert.All(saves, save => Assert.True(save.IsCompleted));
        Assert.True(saves[0].IsCompletedSuccessfully);
        Assert.Contains("for the uploads of others", (await Assert.ThrowsAsync<TimeoutException>(() => saves[^1])).Message);
        Assert.Null(await Await(Store.LoadSnapshotAsync(SnapshotTransfer.AllOf("199"), CancellationToken.None)));
    }

    [Fact]
    public async Task A_large_snapshot_does_not_take_a_round_trip_for_each_part()
    {
        const int parts = 40;
        var bytes = new byte[(parts * StoreLimits.PageBytes) - 1];
        new Random(1).NextBytes(bytes);
        await SlowDownAsync();
        var start = UtcNow;

        await Await(SaveAsync("ann", bytes));

        Assert.InRange(UtcNow - start, RoundTrip, parts / 2 * RoundTrip);
        var loaded = await Await(Store.LoadSnapshotAsync(SnapshotTransfer.AllOf("ann"), CancellationToken.None));
        Assert.True(loaded!.Payload.Data.Span.SequenceEqual(bytes));
    }

    /// <summary>Starts writes of which only one fits into a command.</summary>
    private static List<Task> FullWrites(WriteBatcher batcher, int count) => Writes(batcher, first: 0, count, StoreLimits.PageBytes / 2);

    private static List<Task> Writes(WriteBatcher batcher, int first, int count, int bytes) =>
        [.. Enumerable.Range(first, count).Select(id => WriteAsync(batcher, id, bytes))];

    private static Task WriteAsync(WriteBatcher batcher, int id, int bytes)
    {
        var @event = new Proto.Event { SequenceNr = 1, Payload = new Proto.Payload { Data = ByteString.CopyFrom(new byte[bytes]) } };
        return batcher.WriteAsync(new Proto.Write { PersistenceId = $"{id}", First = 1, Last = 1, Events = { @event } });
    }

    private Task SaveAsync(string id, byte[] bytes) => Store.SaveSnapshotAsync(
        id, new WholeSnapshot(1, Timestamp: 1, new Proto.Payload { Data = ByteString.CopyFrom(bytes) }), CancellationToken.None);

    private async Task SlowDownAsync()
    {
        await AwaitLeader();
        Network.DelayReplies(RoundTrip, when: request => request is Proto.Command);
    }
}

using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Server;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>How much the state machine's actor is given at a time.</summary>
public sealed class StateMachineQueueTests : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public void Entries_are_delivered_up_to_the_limit_and_everything_stays_in_order()
    {
        var queue = new StateMachineQueue(TestActor, maxEntries: 4);
        var query = new ServeQueries(new Term(1), new LogIndex(7), []);

        queue.Tell(Entries(1, 3));
        queue.Tell(Entries(4, 5));
        queue.Tell(Entries(6, 7));
        queue.Tell(query);
        queue.Tell(Entries(8, 8));

        Assert.Equal([1, 4], [First(), First()]);
        ExpectNoMsg(TimeSpan.Zero);
        Assert.Equal(3, queue.Waiting);

        queue.Update(new LogIndex(3), hasFailed: false);
        Assert.Equal(6, First());
        Assert.Same(query, ReceiveOne(TimeSpan.FromSeconds(10)));
        Assert.Equal(1, queue.Waiting);

        queue.Update(new LogIndex(7), hasFailed: false);
        Assert.Equal(8, First());
    }

    [Fact]
    public void Entries_wait_until_a_snapshot_is_restored()
    {
        var queue = new StateMachineQueue(TestActor, maxEntries: 4);

        queue.Tell(new RestoreSnapshot(new SnapshotMetadata(new LogIndex(100), new Term(1), ClusterConfiguration.Empty, 1, "")));
        queue.Tell(Entries(101, 101));

        Assert.IsType<RestoreSnapshot>(ReceiveOne(TimeSpan.FromSeconds(10)));
        Assert.Equal(1, queue.Waiting);
        queue.Update(new LogIndex(100), hasFailed: false);
        Assert.Equal(101, First());
    }

    [Fact]
    public void A_rebuild_counts_as_a_restore_so_that_a_long_one_is_not_mistaken_for_a_hang()
    {
        var queue = new StateMachineQueue(TestActor, maxEntries: 4);

        queue.Tell(new RebuildState(1, new SnapshotMetadata(LogIndex.Zero, Term.Zero, ClusterConfiguration.Empty, 0, ""), []));
        Assert.True(queue.IsRestoring);

        queue.OnReplaced();
        Assert.False(queue.IsRestoring);
    }

    private long First() => Assert.IsType<EntryBatch>(ReceiveOne(TimeSpan.FromSeconds(10))).Entries[0].Index.Value;

    private static EntryBatch Entries(long first, long last) => new(
        [.. Enumerable.Range((int)first, (int)(last - first + 1))
            .Select(index => new LogEntry(new LogIndex(index), new Term(1), NoOp.Instance))],
        [],
        new Term(1),
        TimeSpan.Zero);
}

using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Dispatch;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Tests.Replicas;

/// <summary>Limits on what the groups of a node may do concurrently.</summary>
public sealed class NodeLimitTests() : Akka.TestKit.Xunit2.TestKit(
    """
    akka { loglevel = OFF, test.single-expect-default = 30s }
    pool { type = "AkkaRaft.Dispatch.SharedThreadsDispatcher, AkkaRaft", threads = 3 }
    thread { type = "AkkaRaft.Dispatch.SharedThreadsDispatcher, AkkaRaft", threads = 1 }
    guarded.mailbox-type = "AkkaRaft.Dispatch.GuardedMailbox, AkkaRaft"
    """)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void The_campaigns_are_limited_and_one_with_a_request_is_next()
    {
        List<NodeEffect> effects = [];
        var turns = new ElectionThrottle(_ => true, timeout: Second, effects.Add);
        var replicas = Enumerable.Range(0, ElectionThrottle.MaxCampaigns + 10).Select(ReplicaOf).ToList();
        replicas.ForEach(replica => turns.OnWanted(replica, TimeSpan.Zero));
        Assert.Equal(ElectionThrottle.MaxCampaigns, effects.Count);

        effects.Clear();
        turns.Hurry(replicas[^1]);
        replicas[0].OnReport(replicas[0].State! with { Leader = replicas[0].Id.Name }, TimeSpan.Zero);
        turns.OnChanged(replicas[0], TimeSpan.Zero);
        Assert.Equal([new ReturnTimeout(replicas[^1])], effects);

        effects.Clear();
        turns.OnTick(Second);
        Assert.Equal(9, effects.Count);
    }

    [Fact]
    public void A_replica_without_a_reachable_majority_waits_for_the_links()
    {
        var isConnected = false;
        List<NodeEffect> effects = [];
        var turns = new ElectionThrottle(node => isConnected || node.Value == 1, timeout: Second, effects.Add);
        var replica = ReplicaOf(0);

        turns.OnWanted(replica, TimeSpan.Zero);
        turns.OnTick(Second);
        Assert.Empty(effects);

        isConnected = true;
        turns.OnLinksChanged(Second);
        Assert.Equal([new ReturnTimeout(replica)], effects);
    }

    [Fact]
    public void A_starting_node_wakes_a_group_only_once_its_replica_is_heard_or_it_has_started_all()
    {
        var (heard, silent) = (ReplicaOf(0), ReplicaOf(1));
        var starting = heard.Placement.Replicas[2];
        heard.UpdateLinks(node => node != starting.Node, isStarting: _ => false);
        silent.UpdateLinks(node => node != starting.Node, isStarting: _ => false);

        Assert.False(heard.UpdateLinks(_ => true, node => node == starting.Node));
        Assert.True(heard.UpdateLinks(_ => true, node => node == starting.Node, starting.Node));
        Assert.False(heard.UpdateLinks(_ => true, node => node == starting.Node));
        Assert.Contains(starting.Name, heard.Linked);

        Assert.DoesNotContain(starting.Name, silent.Linked);
        Assert.True(silent.UpdateLinks(_ => true, isStarting: _ => false));
        Assert.Contains(starting.Name, silent.Linked);
    }

    [Fact]
    public void A_snapshot_waits_until_another_has_ended_or_has_stopped_making_progress()
    {
        var permits = new SnapshotPermits(limit: 1, timeout: Second);

        Assert.True(permits.TryUse(0, ChunkAt(0), TimeSpan.Zero));
        Assert.False(permits.TryUse(1, ChunkAt(0), TimeSpan.Zero));
        Assert.True(permits.TryUse(0, ChunkAt(90), TimeSpan.Zero));
        Assert.True(permits.TryUse(1, ChunkAt(0), TimeSpan.Zero));
        Assert.True(permits.TryUse(1, ChunkAt(0), Second / 2));
        Assert.True(permits.TryUse(2, ChunkAt(0), Second));

        static SendSnapshotChunk ChunkAt(long offset) => new(
            new ServerId("b"), new SnapshotMetadata(new(1), new(1), ClusterConfiguration.Empty, 100, ""), offset, 10, new(1), 1);
    }

    [Fact]
    public void Actors_that_block_get_a_thread_each_up_to_the_limit()
    {
        using var gate = new ManualResetEventSlim();
        for (var actor = 0; actor < 20; actor++)
        {
            Sys.ActorOf(Props.Create(() => new Blocker(gate)).WithDispatcher("pool")).Tell("go");
        }

        var threads = ReceiveN(3).ToList();
        gate.Set();
        threads.AddRange(ReceiveN(17));

        Assert.Equal(3, threads.Take(3).Distinct().Count());
        Assert.Equal(3, threads.Distinct().Count());
    }

    [Theory]
    [InlineData(5, 5)]
    [InlineData(1000, RunQueue.MaxBeforeUrgent)]
    public void An_urgent_actor_keeps_its_place_in_a_short_line_and_passes_a_long_one(int waiting, int place)
    {
        var thread = Sys.Dispatchers.Lookup("thread");
        var urgent = Sys.ActorOf(Props.Create(() => new Urgent()).WithDispatcher("thread").WithMailbox("guarded"));
        urgent.Tell("started");
        ExpectMsg("started");
        var probe = TestActor;

        // Nothing else runs meanwhile, because this has the only thread.
        thread.Schedule(() =>
        {
            for (var other = 0; other < waiting; other++)
            {
                thread.Schedule(() => probe.Tell("other", ActorRefs.NoSender));
            }

            urgent.Tell("urgent", probe);
        });

        Assert.Equal(place, ReceiveN(waiting + 1).ToList().IndexOf("urgent"));
    }

    [Fact]
    public void A_message_for_the_end_of_the_turn_lets_the_waiting_actors_go_first()
    {
        var thread = Sys.Dispatchers.Lookup("thread");
        var actor = Sys.ActorOf(Props.Create(() => new Flusher(TestActor)).WithDispatcher("thread"));
        actor.Tell("flush");
        ExpectMsg("flush");
        var probe = TestActor;

        thread.Schedule(() =>
        {
            actor.Tell("add", probe);
            thread.Schedule(() => probe.Tell("other", ActorRefs.NoSender));
        });

        Assert.Equal(["other", "flush"], ReceiveN(2));
    }

    [Theory]
    [InlineData(1000, 1100)]
    [InlineData(1013, 1100)]
    [InlineData(1074, 1100)]
    [InlineData(1075, 1200)]
    public void Groups_that_wake_at_different_times_send_their_heartbeats_together(int now, int due) => Assert.Equal(
        TimeSpan.FromMilliseconds(due), ProtocolTimers.SharedHeartbeatAfter(TimeSpan.FromMilliseconds(now), Second / 10));

    [Fact]
    public async Task Background_work_stays_off_the_thread_pool()
    {
        var background = new DispatcherTasks(Sys.Dispatchers.Lookup("pool"));

        Assert.False(await Task.Factory.StartNew(
            () => Thread.CurrentThread.IsThreadPoolThread, CancellationToken.None, TaskCreationOptions.None, background));
    }

    private static LocalReplica ReplicaOf(int group)
    {
        var placement = new GroupPlacement([.. Enumerable.Range(1, 3).Select(node => new ReplicaId(new NodeId((uint)node), node))], []);
        var replica = new LocalReplica(group, placement.Replicas[0], placement, history: 1, TimeSpan.Zero);
        var members = MemberSteps.Initial(placement.Replicas, history: 1);
        var report = new GroupReport(RaftRole.Follower, Term.Zero, Leader: null, members, IsSettled: true, Problems: []);
        replica.OnReport(report, TimeSpan.Zero);
        return replica;
    }

    private sealed class Urgent : UntypedActor
    {
        protected override void PreStart() => GuardedMessageQueue.MakeUrgent(Context);

        protected override void OnReceive(object message) => Sender.Tell(message);
    }

    private sealed class Flusher(IActorRef observer) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is "add")
            {
                EndOfTurn.Tell(Context, "flush");
            }
            else
            {
                observer.Tell(message);
            }
        }
    }

    private sealed class Blocker(ManualResetEventSlim gate) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            Sender.Tell(Environment.CurrentManagedThreadId);
            gate.Wait();
        }
    }
}

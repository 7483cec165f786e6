using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaRaft.Core;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>One group, entity or subscriber costs only its own share.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class ShareTests
{
    private const int Limit = 100;

    [Fact]
    public async Task A_group_without_a_majority_rejects_only_its_own_messages_and_never_applies_those_that_expired()
    {
        const int flood = 100_000;
        await using var cluster = new RegionCluster { Hocon = "akka-raft.client.timeout = 10s" };
        cluster.Configure = (region, _) => region.InitialNodes = 4;
        await cluster.StartAsync(1, 2, 3, 4);
        var entities = cluster.EntityPerGroup();
        string[] down = [await cluster.IdOfAsync(3), await cluster.IdOfAsync(4)];
        await cluster.KillAsync(3, 4);
        var status = await cluster.AwaitAsync(1, "a group with a leader", status => status.EntityGroups.Any(IsHealthy));
        var healthy = EntityIn(status.EntityGroups.First(IsHealthy));
        var stuck = EntityIn(status.EntityGroups.First(group => down.All(group.Nodes.Contains)));
        var replies = new ConcurrentQueue<Raft.Reply>();
        var sender = cluster.SystemOf(1).ActorOf(Props.Create(() => new Collector(replies)));

        for (var i = 0; i < flood; i++)
        {
            cluster[1].Actor.Tell(new ShardingEnvelope(stuck, new Deposit(1m)), sender);
        }

        var others = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => DepositByActorAsync(cluster, healthy)));
        Assert.All(others, reply => Assert.IsType<Raft.Committed>(reply));
        await Eventually.IsTrueAsync("a reply to each message", () => replies.Count == flood);
        Assert.Equal(flood, replies.OfType<Raft.Rejected>().Count());
        Assert.Contains(replies, reply => reply is Raft.Rejected rejected && rejected.Message.Contains("akka-raft.client.timeout"));

        await cluster.StartAsync(3, 4);
        Assert.Equal(1m, await cluster[1].ProposeAsync(stuck, new Deposit(1m)));

        bool IsHealthy(RegionGroup group) => group.Leader is not null && !down.All(group.Nodes.Contains);

        string EntityIn(RegionGroup group) => entities.Single(entity => cluster[1].GroupOf(entity) == group.Number);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_flooded_entity_leaves_room_for_the_others_of_its_group(bool byActor)
    {
        using var gate = new ManualResetEventSlim();
        await using var cluster = new RegionCluster(groups: 1) { Hocon = $"akka-raft.client.max-pending-requests = {Limit}" };
        cluster.Entity = () => new Wallet { Gate = gate };
        await cluster.StartAsync(1, 2, 3);
        var blocked = cluster[1].ProposeAsync("slow", new Block());

        var flood = Enumerable.Range(0, 2 * Limit).Select(_ => IsCommittedAsync("ann")).ToList();
        var other = IsCommittedAsync("bob");
        await flood[^1];
        gate.Set();

        await blocked;
        Assert.True(await other);
        var committed = (await Task.WhenAll(flood)).Count(isCommitted => isCommitted);
        Assert.Equal(Limit / 2, committed);
        Assert.Equal(committed + 1, await cluster[1].ProposeAsync("ann", new Deposit(1m)));

        async Task<bool> IsCommittedAsync(string entity)
        {
            if (byActor)
            {
                return await DepositByActorAsync(cluster, entity) is Raft.Committed;
            }

            try
            {
                await cluster[1].ProposeAsync(entity, new Deposit(1m));
                return true;
            }
            catch (ProposalRejectedException rejected) when (rejected.Reason == RejectionReason.Overloaded)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task Subscribers_take_no_room_from_commands()
    {
        await using var cluster = new RegionCluster(groups: 1) { Hocon = $"akka-raft.client.max-pending-requests = {Limit}" };
        await cluster.StartAsync(1, 2, 3);
        await using var neverReadsAgain = cluster[1].SubscribeAsync<Deposited>("ann", after: 0).GetAsyncEnumerator();
        var first = neverReadsAgain.MoveNextAsync().AsTask();
        var subscribers = Enumerable.Range(0, 2 * Limit).Select(_ => FirstEventAsync(cluster, "ann")).ToList();

        await cluster[1].ProposeAsync("ann", new Deposit(1m));

        Assert.All(await Task.WhenAll(subscribers), published => Assert.Equal(1, published.Position));
        Assert.True(await first);
        Assert.Equal(2m, await cluster[1].ProposeAsync("ann", new Deposit(1m)));
    }

    [Fact]
    public async Task Subscribers_beyond_their_own_limit_wait_and_leave_the_commands_alone()
    {
        var limits = $"akka-raft {{ max-waiting-queries = {Limit}, client.max-pending-requests = {Limit} }}";
        await using var cluster = new RegionCluster(groups: 1) { Hocon = limits };
        await cluster.StartAsync(1, 2, 3);
        using var metrics = await RegionMeter.OfAsync(cluster, 1, 2, 3);
        var subscribers = Enumerable.Range(0, 3 * Limit).Select(_ => FirstEventAsync(cluster, "ann")).ToList();
        await Eventually.IsTrueAsync("the subscribers to wait", () => metrics.Sum("raft.reads") >= Limit);

        await Task.WhenAll(Enumerable.Range(0, Limit / 2).Select(other => cluster[1].ProposeAsync($"other-{other}", new Deposit(1m))));
        await cluster[1].ProposeAsync("ann", new Deposit(2m));

        Assert.All(await Task.WhenAll(subscribers), published => Assert.Equal(2m, published.Event.Amount));
    }

    [Fact]
    public async Task The_subscribers_of_an_entity_do_not_fetch_the_events_of_the_others()
    {
        const int events = 50;
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        using var metrics = await RegionMeter.OfAsync(cluster, 1, 2, 3);
        var subscribers = Enumerable.Range(0, Limit).Select(_ => FirstEventAsync(cluster, "quiet")).ToList();
        await Eventually.IsTrueAsync("all subscribers to wait", () => metrics.Sum("raft.reads") >= Limit);

        for (var i = 0; i < events; i++)
        {
            await cluster[1].ProposeAsync("busy", new Deposit(1m));
        }

        await cluster[1].ProposeAsync("quiet", new Deposit(1m));

        Assert.All(await Task.WhenAll(subscribers), published => Assert.Equal(events + 1, published.Position));

        // A subscriber asks again if its wait ends.
        Assert.InRange(metrics.Sum("raft.reads"), Limit, 4 * Limit);
    }

    [Fact]
    public async Task An_entity_whose_timers_are_always_due_does_not_stop_the_commands_and_timers_of_others()
    {
        await using var cluster = new RegionCluster(groups: 2) { Entity = () => new Ticker() };
        await cluster.StartAsync(1, 2, 3);
        await cluster[1].ProposeAsync("restless", new DepositLater(5000m, TimeSpan.FromMilliseconds(1)));

        foreach (var entity in cluster.EntityPerGroup())
        {
            await cluster[1].ProposeAsync(entity, new DepositLater(1m, TimeSpan.FromMilliseconds(10)));
            await Eventually.IsTrueAsync("the timer", async () => await cluster[1].QueryAsync(entity, new Balance()) > 0);
        }
    }

    private static Task<Raft.Reply> DepositByActorAsync(RegionCluster cluster, string entity) =>
        cluster[1].Actor.Ask<Raft.Reply>(new ShardingEnvelope(entity, new Deposit(1m)), Eventually.Timeout);

    private static Task<Published<Deposited>> FirstEventAsync(RegionCluster cluster, string entity) =>
        cluster[1].SubscribeAsync<Deposited>(entity, after: 0).FirstAsync().AsTask().WaitAsync(Eventually.Timeout);

    /// <summary>Starts as many periodic timers as the amount says, and counts their firings.</summary>
    private sealed class Ticker() : StateMachine<decimal, WalletCommand, WalletQuery>(0m)
    {
        public override (decimal State, object? Result) Apply(decimal state, WalletCommand command)
        {
            if (command is not DepositLater(var timers, var interval))
            {
                return (state + 1, state + 1);
            }

            for (var timer = 0; timer < timers; timer++)
            {
                Timers.StartPeriodicTimer($"{timer}", new Deposit(1m), interval, interval);
            }

            return (state, null);
        }

        public override object? Query(decimal state, WalletQuery query) => state;
    }

    private sealed class Collector(ConcurrentQueue<Raft.Reply> replies) : UntypedActor
    {
        protected override void OnReceive(object message) => replies.Enqueue((Raft.Reply)message);
    }
}

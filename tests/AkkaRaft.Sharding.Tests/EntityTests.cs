using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A state machine works in a region as it does alone, with one state for each entity.</summary>
[Trait("Lane", "ci")]
public sealed class EntityTests(EntityTests.Shared shared) : IClassFixture<EntityTests.Shared>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private RegionCluster Cluster => shared.Cluster;

    [Fact]
    public async Task Each_entity_has_its_own_state_from_any_node()
    {
        var (ann, bob) = TwoInOneGroup("own");

        Assert.Equal(5m, await Cluster[1].ProposeAsync(ann, new Deposit(5m)));
        Assert.Equal(7m, await Cluster[2].ProposeAsync(ann, new Deposit(2m)));

        Assert.Equal(7m, await Cluster[3].QueryAsync(ann, new Balance()));
        Assert.Equal(7m, await Cluster[3].QueryAsync(ann, new Balance(), Consistency.LinearizableLocal));
        Assert.Equal(0m, await Cluster[3].QueryAsync(bob, new Balance()));
    }

    [Fact]
    public async Task A_command_that_is_canceled_before_it_leaves_is_never_sent()
    {
        var canceled = new CancellationToken(canceled: true);
        await Cluster[1].ProposeAsync("canceled", new Deposit(1m));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Cluster[1].ProposeAsync("canceled", new Deposit(10m), canceled));

        Assert.Equal(2m, await Cluster[1].ProposeAsync("canceled", new Deposit(1m)));
    }

    [Theory]
    [InlineData("..")]
    [InlineData("user/42 $ü")]
    public async Task An_id_is_never_used_as_a_name_of_a_file_or_an_actor(string id) =>
        Assert.Equal(3m, await Cluster[1].ProposeAsync(id, new Deposit(3m)));

    [Fact]
    public async Task An_id_that_could_not_come_back_from_the_log_is_refused()
    {
        foreach (var id in new[] { "", "\ud800", new string('x', 1025) })
        {
            await Assert.ThrowsAnyAsync<ArgumentException>(() => Cluster[1].ProposeAsync(id, new Deposit(1m)));
        }

        await Cluster[1].ProposeAsync(new string('x', 1024), new Deposit(1m));
    }

    [Fact]
    public async Task A_bad_command_is_rejected_and_one_that_throws_fails_alone()
    {
        var rejected = await Assert.ThrowsAsync<ProposalRejectedException>(() => Cluster[1].ProposeAsync("bad", new Deposit(-1m)));
        var failed = await Assert.ThrowsAsync<CommandFailedException>(() => Cluster[1].ProposeAsync("bad", new Explode()));

        Assert.Equal("the amount must be positive", rejected.Detail);
        Assert.Equal("boom", failed.ExceptionMessage);
        Assert.Equal(1m, await Cluster[2].ProposeAsync("bad", new Deposit(1m)));
    }

    [Fact]
    public async Task A_timer_wakes_its_sleeping_group_and_belongs_to_its_entity()
    {
        var (ann, bob) = TwoInOneGroup("timer");

        // Both timers have the same name. Nothing but a local read reaches the group while it waits.
        await Cluster[1].ProposeAsync(ann, new DepositLater(1m, TimeSpan.FromSeconds(4)));
        await Cluster[1].ProposeAsync(bob, new DepositLater(2m, TimeSpan.FromSeconds(4)));

        await Eventually.IsTrueAsync("both timers", async () => await LocalAsync(ann) == 1m && await LocalAsync(bob) == 2m);

        Task<decimal> LocalAsync(string id) => Cluster[2].QueryAsync(id, new Balance(), Consistency.Local);
    }

    [Fact]
    public async Task Events_reach_the_subscribers_of_their_entity_and_the_handler()
    {
        var (ann, bob) = TwoInOneGroup("events");
        await Cluster[1].ProposeAsync(bob, new Deposit(1m));
        await Cluster[1].ProposeAsync(ann, new Deposit(2m));
        await Cluster[1].ProposeAsync(ann, new Deposit(3m));

        var events = await Cluster[3].SubscribeAsync<Deposited>(ann, after: 0).Take(2).ToListAsync().AsTask().WaitAsync(Timeout);

        Assert.Equal([(ann, 2m), (ann, 3m)], events.Select(published => (published.Entity, published.Event.Amount)));
        await Eventually.IsTrueAsync("the handler", () => Task.FromResult(events.TrueForAll(each => Handler.Seen.ContainsKey(each.Id))));
    }

    [Fact]
    public async Task A_trace_names_the_command_the_query_and_the_event_of_an_entity()
    {
        using var trace = new RecordedTrace();

        await Cluster[1].ProposeAsync("traced", new Deposit(1m));
        await Cluster[2].QueryAsync("traced", new Balance());

        Assert.Single(trace["raft.propose Deposit"]);
        Assert.Single(trace["raft.query Balance"]);
        await Eventually.IsTrueAsync("the handler's span", () => trace["raft.handle Deposited"].Count > 0);
        Assert.Equal(trace["raft.apply Deposit"][0].SpanId, trace["raft.handle Deposited"][0].ParentSpanId);
    }

    [Fact]
    public async Task A_state_machine_that_hangs_holds_up_only_its_own_group()
    {
        var entities = Cluster.EntityPerGroup();
        shared.Gate.Reset();
        var blocked = Cluster[1].ProposeAsync(entities[0], new Block());
        try
        {
            await Task.WhenAll(entities.Skip(1).Select(entity => Cluster[2].ProposeAsync(entity, new Deposit(1m))));
            var status = await Cluster.AwaitAsync(3, "a problem", status => status.GroupsWithProblems.Any(IsFaulty));

            var troubled = Assert.Single(status.Groups, IsFaulty);
            Assert.Equal(Cluster[1].GroupOf(entities[0]), troubled.Number);
            Assert.Contains("ApplyLagging", troubled.Problem);
        }
        finally
        {
            shared.Gate.Set();
        }

        await blocked;

        static bool IsFaulty(RegionGroup group) => group.Health == GroupHealth.Faulty;
    }

    [Fact]
    public async Task The_actor_answers_envelopes_and_the_messages_of_its_extractor()
    {
        var region = ActorRegistry.For(Cluster.SystemOf(1)).Get<IStateMachine>();

        Assert.Equal(4m, (await region.Ask<Raft.Committed>(new ShardingEnvelope("asked", new Deposit(4m)), Timeout)).Result);
        Assert.Equal(5m, (await region.Ask<Raft.Committed>(new ForWallet("asked", new Deposit(1m)), Timeout)).Result);

        // As in Sharding, the id comes from the envelope, and the extractor unwraps its content once more.
        var wrapped = new ShardingEnvelope("asked", new ForWallet("other", new Balance()));
        Assert.Equal(5m, (await region.Ask<Raft.Answered>(wrapped, Timeout)).Result);
    }

    [Fact]
    public async Task An_envelope_from_another_node_arrives()
    {
        var region = Cluster.SystemOf(2).ActorSelection($"akka.tcp://app@127.0.0.1:{Cluster.Hosts.PortOf(1)}/user/raft-region-wallets");

        // The first use of Akka's JSON serializer can take over a second. On the connection, that would count as silence, and the reconnect
        // would drop the envelope.
        var envelope = new ShardingEnvelope("remote", new Deposit(4m));
        var serializer = Cluster.SystemOf(2).Serialization.FindSerializerFor(envelope);
        var manifest = Serialization.ManifestFor(serializer, envelope);
        Cluster.SystemOf(1).Serialization.Deserialize(serializer.ToBinary(envelope), serializer.Identifier, manifest);

        var reply = await region.Ask<Raft.Committed>(envelope, Timeout);

        Assert.Equal(4m, reply.Result);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Each_reply_of_a_region_repeats_the_correlation_id(int sender)
    {
        var path = $"akka.tcp://app@127.0.0.1:{Cluster.Hosts.PortOf(1)}/user/raft-region-wallets";
        var region = Cluster.SystemOf(sender).ActorSelection(path);
        var deposit = new Raft.Propose(new ShardingEnvelope($"matched{sender}", new Deposit(4m)));
        var balance = new Raft.Query(new ShardingEnvelope($"matched{sender}", new Balance()));

        var committed = await Ask<Raft.Committed>(deposit with { ClusterId = "wallets" }, 1);
        var answered = await Ask<Raft.Answered>(balance with { Consistency = Consistency.AtIndex(committed.Index) }, 2);
        var foreign = await Ask<Raft.Rejected>(deposit with { ClusterId = "another" }, 3);
        var withoutEntity = await Ask<Raft.Rejected>(new Raft.Propose(new Deposit(1m)), 4);
        var status = await Ask<Raft.Rejected>(new Raft.Status(), 5);

        Assert.Equal((4m, 4m), (committed.Result, answered.Result));
        Assert.Equal((RejectionReason.WrongCluster, RejectionReason.InvalidCommand), (foreign.Reason, status.Reason));
        Assert.Contains("Wrap it in a ShardingEnvelope", withoutEntity.Message);

        async Task<T> Ask<T>(Raft.Request request, long id)
        {
            var reply = await region.Ask<Raft.Reply>(request with { CorrelationId = id }, Timeout);
            Assert.True(reply is T, $"{reply}");
            Assert.Equal(id, reply.CorrelationId);
            return Assert.IsType<T>(reply);
        }
    }

    [Fact]
    public async Task An_extractor_that_throws_or_finds_no_id_fails_only_that_request()
    {
        var region = Cluster[1].Actor;

        var thrown = await region.Ask<Raft.Rejected>("throw", Timeout);
        var unknown = await region.Ask<Raft.Rejected>(new Deposit(1m), Timeout);
        var foreign = await region.Ask<Raft.Rejected>(new ShardingEnvelope("x", new Uri("https://example.org")), Timeout);

        Assert.Contains("cannot extract", thrown.Message);
        Assert.Contains("no entity id in Deposit", unknown.Message);
        Assert.Equal(RejectionReason.Unreadable, foreign.Reason);
        await region.Ask<Raft.Committed>(new ShardingEnvelope("after", new Deposit(1m)), Timeout);
    }

    [Fact]
    public async Task One_senders_messages_for_an_entity_keep_their_order()
    {
        for (var amount = 1; amount <= 50; amount++)
        {
            Cluster[2].Actor.Tell(new ShardingEnvelope("told", new Deposit(amount)), ActorRefs.NoSender);
        }

        var events = await Cluster[1].SubscribeAsync<Deposited>("told", after: 0).Take(50).ToListAsync().AsTask().WaitAsync(Timeout);

        Assert.Equal(Enumerable.Range(1, 50), events.Select(published => (int)published.Event.Amount));
    }

    [Fact]
    public async Task The_metrics_have_no_time_series_for_a_group()
    {
        var node = await Cluster.IdOfAsync(1);
        var seen = new ConcurrentDictionary<(string Instrument, object? Cluster), long>();
        using var listener = new MeterListener { InstrumentPublished = Enable };
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Record(instrument, value, tags));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags));
        listener.Start();

        await Cluster.BalancesAsync(1);
        listener.RecordObservableInstruments();

        Assert.Equal(Cluster[1].Groups + 1, seen[("raft.region.replicas", "wallets")]);
        Assert.All(seen.Keys, key => Assert.Equal("wallets", key.Cluster));

        static void Enable(Instrument instrument, MeterListener listener) => listener.EnableMeasurementEvents(instrument);

        void Record(Instrument instrument, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags is [var cluster, { Value: string server }, ..] && server.StartsWith(node, StringComparison.Ordinal))
            {
                seen[(instrument.Name, cluster.Value)] = value;
            }
        }
    }

    private (string First, string Second) TwoInOneGroup(string prefix)
    {
        var ids = Enumerable.Range(0, 100).Select(number => $"{prefix}{number}")
            .GroupBy(id => Cluster[1].GroupOf(id)).First(ids => ids.Count() > 1);
        return (ids.First(), ids.Last());
    }

    public sealed record ForWallet(string Id, object Message);

    public sealed class Handler : IRaftEventHandler<Deposited>
    {
        public static ConcurrentDictionary<string, bool> Seen { get; } = new();

        public Task HandleAsync(Published<Deposited> published, CancellationToken cancellationToken)
        {
            Seen[published.Id] = true;
            return Task.CompletedTask;
        }
    }

    public sealed class Shared : IAsyncLifetime
    {
        internal RegionCluster Cluster { get; } = new();

        internal ManualResetEventSlim Gate { get; } = new(initialState: true);

        public Task InitializeAsync()
        {
            Cluster.Entity = () => new Wallet { Gate = Gate };
            Cluster.Extractor = HashCodeMessageExtractor.Create(8, IdOf, message => (message as ForWallet)?.Message ?? message);
            Cluster.ConfigureAkka = akka => akka.WithRaftEventHandler<Deposited, Handler>("audit", "wallets");
            return Cluster.StartAsync(1, 2, 3);
        }

        public async Task DisposeAsync() => await Cluster.DisposeAsync();

        private static string? IdOf(object message) =>
            message is "throw" ? throw new FormatException("cannot extract") : (message as ForWallet)?.Id;
    }
}

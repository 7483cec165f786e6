using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Delivery;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Delivery;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Inbox = AkkaRaft.Persistence.Tests.Harness.Inbox;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>Akka's own persistent actors, in hosts that are servers too.</summary>
[Trait("Lane", "nightly-persistence")]
[Collection(nameof(FaultTests))]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class ShardingTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private readonly TestHosts _hosts = new();

    /// <summary>How often each entity has recovered.</summary>
    private readonly ConcurrentDictionary<string, int> _recoveries = new();

    private IActorRef Region => _hosts[0].Services.GetRequiredService<ActorRegistry>().Get<Counter>();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Fact]
    public async Task Thousands_of_recoveries_wait_for_a_majority_and_do_not_starve_the_server()
    {
        await Task.WhenAll(StartAsync(0), StartAsync(1), StartAsync(2));
        await Writer.WithAsync(_hosts[0].System, "actor 7", "one");
        await _hosts.KillAsync(0, 1, 2);
        List<Task<List<object>>> recoveries = [];

        // The actors ask for all of the journal's permits before the server recovers its log.
        await StartAsync(0, before: akka => akka.WithActors((system, _) =>
            recoveries.AddRange(Enumerable.Range(0, 3_000).Select(number => Writer.RecoverAsync(system, $"actor {number}")))));
        Assert.DoesNotContain(recoveries, recovery => recovery.IsCompleted);
        await StartAsync(1);

        Assert.Equal(["one"], (await Task.WhenAll(recoveries)).SelectMany(events => events));
    }

    [Theory]
    [InlineData(StateStoreMode.DData)]
    [InlineData(StateStoreMode.Persistence)]
    public async Task Remembered_entities_outlast_a_failover_and_start_by_themselves_after_a_full_restart(StateStoreMode mode)
    {
        // Only the first host has entities, and it starts its coordinator before the store has formed.
        await StartAsync(0, after: akka => WithCounters(akka, mode));
        await Task.WhenAll(StartAsync(1), StartAsync(2));
        var client = RaftPersistence.Get(_hosts[0].System).Client;
        await AddAsync("first");
        await client.TransferLeadershipAsync(new("node1"));

        // All entities that start during one write go into one event, which is larger than Akka's default frame.
        var ids = Enumerable.Range(0, 4_000).Select(_ => $"{Guid.NewGuid()}").ToList();
        var added = Task.WhenAll(ids.Select(AddAsync));
        await _hosts.KillAsync(1);
        Assert.All(await added, count => Assert.Equal(1, count));
        Assert.All(_recoveries.Values, count => Assert.Equal(1, count));

        // The host's own server is needed for a majority, and must outlast the last writes of Sharding.
        var stopped = _hosts[0];
        await _hosts.StopAsync(0);
        Assert.DoesNotContain(stopped.Warnings, line => line.Contains("Failed to persist") || line.Contains("timed out"));
        await _hosts.KillAsync(2);
        _recoveries.Clear();
        await Task.WhenAll(StartAsync(0, after: akka => WithCounters(akka, mode)), StartAsync(1), StartAsync(2));

        await Eventually.IsTrueAsync("all entities to start", () => _recoveries.Count == ids.Count + 1);
        Assert.Equal(2, await AddAsync(ids[^1]));
    }

    [Fact]
    public async Task Remembered_entities_start_by_themselves_after_an_outage_that_has_failed_the_recoveries_of_Sharding()
    {
        await Task.WhenAll(StartAsync(0, after: akka => WithCounters(akka, StateStoreMode.DData)), StartAsync(1), StartAsync(2));
        await AddAsync("ann");
        await _hosts.KillAsync(0, 1, 2);
        _recoveries.Clear();

        const string impatient = "akka-raft.state-machines.persistence.client.timeout = 3s";
        var alone = await StartAsync(0, after: akka => WithCounters(akka.AddHocon(impatient, HoconAddMode.Prepend), StateStoreMode.DData));
        await alone.PrintsAsync("Persistence failure when replaying events");
        await StartAsync(1);

        await Eventually.IsTrueAsync("the entity to start", () => _recoveries.ContainsKey("ann"));
        Assert.Equal(2, await AddAsync("ann"));
    }

    [Fact]
    public async Task A_durable_queue_delivers_its_unconfirmed_message_after_a_restart()
    {
        // The queue deletes its events after each snapshot. Its serializer is in Akka.Cluster.
        void Configure(AkkaConfigurationBuilder akka) => akka
            .WithClustering()
            .AddHocon("akka.reliable-delivery.producer-controller.event-sourced-durable-queue.snapshot-every = 4", HoconAddMode.Prepend)
            .AddHocon(Akka.Persistence.Persistence.DefaultConfig(), HoconAddMode.Append);
        await Task.WhenAll(StartAsync(0, after: Configure), StartAsync(1), StartAsync(2));
        await RaftPersistence.Get(_hosts[0].System).Client.WhenReadyAsync().WaitAsync(Eventually.Timeout);
        var (producer, consumer) = StartDelivery();
        for (var number = 1; number <= 10; number++)
        {
            (await producer.NextAsync<ProducerController.RequestNext<string>>()).SendNextTo.Tell($"order {number}");
            var delivery = await consumer.NextAsync<ConsumerController.Delivery<string>>();
            if (number < 10)
            {
                delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
            }
        }

        await _hosts.KillAsync(0);
        await StartAsync(0, after: Configure);
        (_, consumer) = StartDelivery();

        // Confirmations are stored in batches, so earlier messages may come again.
        ConsumerController.Delivery<string> again;
        do
        {
            again = await consumer.NextAsync<ConsumerController.Delivery<string>>();
            again.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        }
        while (again.Message != "order 10");
    }

    [Fact]
    public async Task With_a_namespace_of_its_own_Sharding_stays_out_of_the_events_of_the_application()
    {
        var host = await _hosts.StartAsync(0, akka => WithCounters(
            akka.WithOwnStore(_hosts).WithRaftPersistenceNamespace("sharding"), StateStoreMode.Persistence, "sharding-raft"));
        var system = host.System;

        await AddAsync("ann");

        var ofSharding = system.ReadJournalFor<RaftReadJournal>("akka.persistence.query.journal.sharding-raft");
        Assert.Single(await system.Queries().CurrentAllEvents(Offset.NoOffset()).ToListAsync(system));
        Assert.NotEmpty(await ofSharding.CurrentAllEvents(Offset.NoOffset()).ToListAsync(system));
    }

    private (Inbox Producer, Inbox Consumer) StartDelivery()
    {
        var system = _hosts[0].System;
        var producer = new Inbox(system);
        var consumer = new Inbox(system);
        var queue = EventSourcedProducerQueue.Create<string>("queue", system);
        var sender = system.ActorOf(ProducerController.Create<string>(system, "orders", queue));
        var receiver = system.ActorOf(ConsumerController.Create<string>(system, Akka.Util.Option<IActorRef>.Create(sender)));
        sender.Tell(new ProducerController.Start<string>(producer.Actor));
        receiver.Tell(new ConsumerController.Start<string>(consumer.Actor));
        return (producer, consumer);
    }

    private Task<int> AddAsync(string entity) => Region.Ask<int>(new ShardingEnvelope(entity, "add"), Eventually.Timeout);

    private void WithCounters(AkkaConfigurationBuilder akka, StateStoreMode mode, string? plugins = null) => akka
        .AddHocon("akka.cluster.sharding.updating-state-timeout = 30s", HoconAddMode.Prepend)
        .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://app@127.0.0.1:{_hosts.PortOf(0)}"] })
        .WithShardRegion<Counter>(
            "counters",
            id => Props.Create(() => new Counter(id, _recoveries)),
            HashCodeMessageExtractor.Create(maxNumberOfShards: 1, entityIdExtractor: _ => null),
            new ShardOptions
            {
                StateStoreMode = mode,
                RememberEntities = true,
                RememberEntitiesStore = RememberEntitiesStore.Eventsourced,
                JournalPluginId = plugins is null ? null : $"akka.persistence.journal.{plugins}",
                SnapshotPluginId = plugins is null ? null : $"akka.persistence.snapshot-store.{plugins}",
            });

    private Task<TestHost> StartAsync(
        int node, Action<AkkaConfigurationBuilder>? before = null, Action<AkkaConfigurationBuilder>? after = null) => _hosts.StartAsync(
        node,
        akka =>
        {
            akka.WithTestSettings(RaftPersistence.JournalId, Stores.Patient).WithRemoting("127.0.0.1", _hosts.PortOf(node));
            before?.Invoke(akka);
            akka.WithRaftPersistence(raft =>
            {
                raft.ServerId = $"node{node}";
                raft.AddMembers(Enumerable.Range(0, 3).Select(member => $"node{member}=127.0.0.1:{_hosts.PortOf(member)}"));
                raft.UseFileJournal(_hosts.PathOf(raft.ServerId));
            });
            after?.Invoke(akka);
        });

    private sealed class Counter : ReceivePersistentActor
    {
        private int _count;

        public Counter(string id, ConcurrentDictionary<string, int> recoveries)
        {
            PersistenceId = $"counter-{id}";
            Recover<string>(_ => _count++);
            Recover<RecoveryCompleted>(_ => recoveries.AddOrUpdate(id, 1, (_, count) => count + 1));
            Command<string>(add => Persist(add, _ => Sender.Tell(++_count)));
        }

        public override string PersistenceId { get; }
    }
}

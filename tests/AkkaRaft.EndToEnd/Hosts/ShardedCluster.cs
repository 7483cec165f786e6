using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Coordination;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>How far a node's code has come in adopting the lease.</summary>
internal enum LeaseStage
{
    None,

    Server,

    ServerAndLease,
}

/// <summary>Three hosts of an application on Akka.Cluster.Sharding, which are upgraded one at a time.</summary>
internal sealed class ShardedCluster : IAsyncDisposable
{
    public const int Size = 3;

    private const string Quick =
        """
        akka { stdout-loglevel = OFF, loggers = [], log-dead-letters = off }
        akka.remote.retry-gate-closed-for = 200ms

        # If a restarted node and its peer connect to each other at the same moment, Akka.Remote 1.5.75 can leave them with a connection
        # that works in one direction only. The node then never joins. With a connection for each direction, that does not happen.
        akka.remote.use-passive-connections = off
        akka.cluster {
          gossip-interval = 100ms, leader-actions-interval = 100ms, periodic-tasks-initial-delay = 100ms
          seed-node-timeout = 1s, retry-unsuccessful-join-after = 1s
          failure-detector.acceptable-heartbeat-pause = 30s
          singleton.hand-over-retry-interval = 200ms
          sharding { retry-interval = 200ms, rebalance-interval = 1h }
        }
        """;

    private readonly TestHosts _hosts = new();
    private int _lastEntity;

    /// <summary>The errors that the nodes have logged.</summary>
    public ConcurrentQueue<string> Errors { get; } = new();

    /// <summary>The entities that are running, with the numbers of their nodes.</summary>
    public ConcurrentDictionary<(string Entity, int Node), bool> Running { get; } = new();

    public ActorSystem SystemOf(int node) => _hosts[node].System;

    public async Task StartAllAsync(LeaseStage stage)
    {
        await Task.WhenAll(Enumerable.Range(0, Size).Select(node => StartAsync(node, stage, seed: 0)));
        await UntilAllHostShardsAsync();
    }

    public async Task UpgradeAsync(int node, LeaseStage stage)
    {
        await _hosts.StopAsync(node);
        await StartAsync(node, stage, seed: (node + 1) % Size);
        await UntilAllHostShardsAsync();
    }

    /// <summary>Sends a message to each of some new entities. The replies are the numbers of their nodes.</summary>
    public List<Task<int>> AskNewEntities(int count)
    {
        var region = ClusterSharding.Get(SystemOf(0)).ShardRegion("entities");
        var names = Enumerable.Range(0, count).Select(_ => $"entity-{++_lastEntity}");
        return [.. names.Select(name => region.Ask<int>(new ShardingEnvelope(name, "where?"), TimeSpan.FromMinutes(1)))];
    }

    public Task UntilStoreIsReadyAsync(int node) => _hosts[node].Client.WhenReadyAsync();

    public async ValueTask DisposeAsync()
    {
        await _hosts.StopAsync(_hosts.Running);
        await _hosts.DisposeAsync();
    }

    private string AddressOf(int node) => $"127.0.0.1:{_hosts.PortOf(node)}";

    private Task UntilAllHostShardsAsync() => Eventually.IsTrueAsync("all regions to register", async () =>
    {
        if (Enumerable.Range(0, Size).Any(node => Cluster.Get(SystemOf(node)).State.Members.Count(IsUp) != Size))
        {
            return false;
        }

        // A region that has not found its coordinator yet does not answer.
        var region = ClusterSharding.Get(SystemOf(0)).ShardRegion("entities");
        var asked = region.Ask<CurrentRegions>(GetCurrentRegions.Instance, TimeSpan.FromSeconds(2));
        await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return asked.IsCompletedSuccessfully && (await asked).Regions.Count == Size;

        static bool IsUp(Member member) => member.Status == MemberStatus.Up;
    });

    private async Task StartAsync(int node, LeaseStage stage, int seed)
    {
        await _hosts.StartAsync(node, akka =>
        {
            akka.AddHocon(Quick, HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", _hosts.PortOf(node))
                .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://app@{AddressOf(seed)}"] })
                .WithActors((system, _) => system.EventStream.Subscribe(system.ActorOf(Props.Create<ErrorLog>(Errors)), typeof(Error)));

            // These are the two steps of the guide, with shorter times.
            var lease = new RaftLeaseOptions { TimeToLive = TimeSpan.FromSeconds(8), RenewalInterval = TimeSpan.FromSeconds(1) };
            if (stage != LeaseStage.None)
            {
                akka.WithRaftLease(lease).WithRaft<KeyValueStore>(raft =>
                {
                    raft.ServerId = $"node{node}";
                    raft.AddMembers(Enumerable.Range(0, Size).Select(member => $"node{member}={AddressOf(member)}"));
                    raft.UseFileJournal(_hosts.PathOf(raft.ServerId));
                });
            }

            var shards = new ShardOptions
            {
                StateStoreMode = StateStoreMode.DData,
                LeaseImplementation = stage == LeaseStage.ServerAndLease ? lease : null,
                LeaseRetryInterval = TimeSpan.FromSeconds(1),
            };
            var extractor = HashCodeMessageExtractor.Create(maxNumberOfShards: 100_000, _ => null);
            akka.WithShardRegion<Entity>("entities", name => Props.Create(() => new Entity(name, node, Running)), extractor, shards);
        });
    }

    private sealed class Entity(string name, int node, ConcurrentDictionary<(string, int), bool> running) : UntypedActor
    {
        protected override void PreStart() => running[(name, node)] = true;

        protected override void OnReceive(object message) => Sender.Tell(node);

        protected override void PostStop() => running.TryRemove((name, node), out _);
    }

    private sealed class ErrorLog(ConcurrentQueue<string> errors) : UntypedActor
    {
        protected override void OnReceive(object message) => errors.Enqueue($"{((Error)message).Message}");
    }
}

using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Hosts with the recommended downing, short timeouts, and links that can be cut. Nodes 1 to 3 are the seeds.</summary>
internal sealed class DowningCluster : IAsyncDisposable
{
    /// <summary>The member without replicas. It has a proxy, unless it has a single group.</summary>
    public const int FrontEnd = 9;

    public const string Role = "data";

    public const int Groups = 10;

    /// <remarks>
    /// A handshake with a restarting node can hang until <c>connection-timeout</c>. As with Akka's defaults, that must end before the
    /// resolver decides. Otherwise it downs both ends as indirectly connected.
    /// </remarks>
    private const string Quick =
        """
        akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [], log-dead-letters = off }
        akka.cluster {
          gossip-interval = 200ms, leader-actions-interval = 200ms, unreachable-nodes-reaper-interval = 200ms
          periodic-tasks-initial-delay = 200ms, retry-unsuccessful-join-after = 1s, seed-node-timeout = 3s
          failure-detector { heartbeat-interval = 300ms, acceptable-heartbeat-pause = 3s }
          split-brain-resolver.stable-after = 4s
        }
        akka.remote.dot-netty.tcp.connection-timeout = 3s
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka-raft { client.timeout = 60s, listen-before-forming = 100ms }
        """;

    private static readonly int[] Seeds = [1, 2, 3];

    private readonly Dictionary<int, ActorSystem> _systems = [];
    private readonly CuttableTransport.Links _links = new();
    private readonly ConcurrentQueue<string> _log = new();

    public TestHosts Hosts { get; } = new();

    /// <summary>Applies to the nodes that are started afterwards.</summary>
    public string Hocon { get; set; } = "";

    public string? DowningRole { get; set; } = Role;

    public string? RegionRole { get; set; } = Role;

    public TimeSpan BalanceLeadersAfter { get; set; } = new RaftRegionOptions().BalanceLeadersAfter;

    public bool FrontEndHasServer { get; set; }

    public RaftRegion this[int node] => RaftRegion.Get(_systems[node]);

    public Cluster ClusterOf(int node) => Cluster.Get(_systems[node]);

    public bool HasEnded(int node) => _systems[node].WhenTerminated.IsCompleted;

    public string AddressOf(int node) => $"akka.tcp://app@127.0.0.1:{Hosts.PortOf(node)}";

    public async Task LaunchAsync(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            var host = await Hosts.StartAsync(node, akka => Configure(akka, node), services => services.AddHealthChecks().AddRaft());
            _systems[node] = host.System;
        }
    }

    /// <summary>Starts nodes, and waits until all running ones are members and their groups answer.</summary>
    public async Task StartAsync(params int[] nodes)
    {
        await LaunchAsync(nodes);
        await AwaitMembersAsync([.. Hosts.Running]);
        await Task.WhenAll(nodes.Except([FrontEnd]).Select(node => this[node].WhenReadyAsync())).WaitAsync(Eventually.Timeout);
    }

    /// <summary>Waits until these nodes see each other as up, and no other member.</summary>
    public Task AwaitMembersAsync(params int[] nodes)
    {
        var expected = string.Join(", ", nodes.Select(node => $"{Hosts.PortOf(node)} Up").Order());
        return AwaitAsync(
            () => $"the members {expected}. The nodes see {string.Join("; ", nodes.Select(ViewOf))}",
            () => nodes.All(node => ViewOf(node) == expected));
    }

    public Task AwaitEndAsync(int node) => AwaitAsync(() => $"node {node} to end", () => HasEnded(node));

    public Task AwaitDownedAsync(int node) => AwaitAsync(() => $"node {node} to be downed", () => ClusterOf(node).IsTerminated);

    /// <summary>Waits until a node is downed, and then for twice the time after which a host without replicas would have ended.</summary>
    public async Task AssertOutlivesDowningAsync(int node)
    {
        await AwaitDownedAsync(node);
        var maxWait = 2 * DowningSettings.StableAfter(_systems[node]);
        await Assert.ThrowsAsync<TimeoutException>(() => _systems[node].WhenTerminated.WaitAsync(maxWait));
    }

    public Task AwaitHealthAsync(int node, HealthStatus status, string words = "")
    {
        (HealthStatus Status, string Words) health = default;
        return Eventually.IsTrueAsync(
            () => $"node {node} to be {status}: {words}. It is {health}. The log ends with: {LastLines()}",
            async () =>
            {
                health = await Hosts[node].HealthAsync("ready");
                return health.Status == status && health.Words.Contains(words);
            });
    }

    /// <summary>Kills nodes, and deletes their directories.</summary>
    public async Task LoseAsync(params int[] nodes)
    {
        await Hosts.KillAsync(nodes);
        Array.ForEach(nodes, node => Directory.Delete(Hosts.PathOf($"node{node}"), recursive: true));
    }

    /// <summary>Sends a command to each group.</summary>
    public Task DepositEverywhereAsync(int node) => Task.WhenAll(
        Enumerable.Range(0, int.MaxValue).Select(number => $"e{number}").DistinctBy(this[node].GroupOf).Take(Groups)
            .Select(id => this[node].ProposeAsync(id, new Deposit(1m))));

    /// <summary>Cuts the links between these nodes and all others.</summary>
    public void Isolate(params int[] nodes) => _links.Isolate(nodes.Select(Hosts.PortOf));

    public void Heal() => Isolate();

    public ValueTask DisposeAsync() => Hosts.DisposeAsync();

    private Task AwaitAsync(Func<string> what, Func<bool> condition) => Eventually.IsTrueAsync(
        () => $"{what()}. The log ends with: {LastLines()}", () => Task.FromResult(condition()));

    private string LastLines() => string.Join('\n', _log.Distinct().TakeLast(30));

    private string ViewOf(int node) => ClusterOf(node).IsTerminated
        ? "nothing, being downed"
        : string.Join(", ", ClusterOf(node).State.Members.Select(member => $"{member.Address.Port} {member.Status}").Order());

    private void Configure(AkkaConfigurationBuilder akka, int node)
    {
        var tap = Props.Create(() => new RegionCluster.Tap(_log));
        akka.AddHocon(Quick, HoconAddMode.Prepend)
            .AddHocon($"{CuttableTransport.Hocon}\n{Hocon}", HoconAddMode.Prepend)
            .AddSetup(_links)
            .WithRemoting("127.0.0.1", Hosts.PortOf(node))
            .WithClustering(new ClusterOptions { SeedNodes = [.. Seeds.Select(AddressOf)], Roles = node == FrontEnd ? ["web"] : [Role] })
            .WithActors((system, _) => system.EventStream.Subscribe(system.ActorOf(tap), typeof(LogEvent)))
            .WithRaftDowning(DowningRole);
        var extractor = HashCodeMessageExtractor.Create(Groups, _ => null);
        if (node != FrontEnd)
        {
            akka.WithRaftRegion<Wallet>("wallets", extractor, region =>
            {
                region.UseSqlite(Hosts.PathOf($"node{node}"));
                region.Role = RegionRole;
                region.BalanceLeadersAfter = BalanceLeadersAfter;
            });
        }
        else if (FrontEndHasServer)
        {
            akka.WithRaft<Wallet>(raft =>
            {
                raft.ServerId = "front";
                raft.AddMembers($"front=127.0.0.1:{Hosts.PortOf(node)}").UseSqlite(Hosts.PathOf("front"));
            });
        }
        else
        {
            akka.WithRaftRegionProxy<Wallet>("wallets", extractor, proxy => proxy.Role = Role);
        }
    }
}

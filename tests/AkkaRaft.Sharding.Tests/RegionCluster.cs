using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Hosts with a region in this process, in real time and on real disks. A node keeps its port and its directory.</summary>
internal sealed class RegionCluster(int groups = 8) : IAsyncDisposable
{
    private const string Quick =
        """
        akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [], log-dead-letters = off }
        akka.cluster {
          gossip-interval = 200ms, leader-actions-interval = 200ms, periodic-tasks-initial-delay = 200ms, retry-unsuccessful-join-after = 1s
          downing-provider-class = "", run-coordinated-shutdown-when-down = off
        }
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka-raft { client.timeout = 60s, listen-before-forming = 100ms }
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly ConcurrentDictionary<int, IHost> _hosts = new();

    public ConcurrentDictionary<int, int> PortOf { get; } = new();

    public ConcurrentQueue<string> Log { get; } = new();

    public TaskCompletionSource<int> ExitCode { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // These apply to the nodes that are started afterwards.

    public IMessageExtractor Extractor { get; set; } = HashCodeMessageExtractor.Create(groups, _ => null);

    public Func<IStateMachine> Entity { get; set; } = () => new Wallet();

    public Action<RaftRegionOptions, int> Configure { get; set; } = (_, _) => { };

    public Action<AkkaConfigurationBuilder> ConfigureAkka { get; set; } = _ => { };

    public string Hocon { get; set; } = "";

    /// <summary>Whether a node joins the Akka.Cluster of the running ones.</summary>
    public bool Joins { get; set; } = true;

    public RaftRegion this[int node] => _hosts[node].Services.GetRequiredService<RaftRegion>();

    public ActorSystem SystemOf(int node) => _hosts[node].Services.GetRequiredService<ActorSystem>();

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    public string DirectoryOf(int node) => PathOf($"node{node}");

    public async Task StartAsync(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            await LaunchAsync(node);
        }

        await Task.WhenAll(nodes.Select(node => this[node].WhenReadyAsync())).WaitAsync(TimeSpan.FromSeconds(90));
    }

    /// <summary>Starts a host without waiting for its region.</summary>
    public async Task LaunchAsync(int node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<SetExitCode>(code => ExitCode.TrySetResult(code));
        builder.Services.AddRaftRegion().AddAkka("app", akka => ConfigureAkka(akka
            .AddHocon(Quick, HoconAddMode.Prepend)
            .AddHocon($"akka.test.marker = on\n{Hocon}", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", PortOf.GetOrAdd(node, _ => Ports.Free(1)[0]))
            .WithClustering()
            .WithActors((system, _) => system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Tap(Log))), typeof(LogEvent)))
            .WithRaftRegion("wallets", _ => Entity(), Extractor, region => Configure(region.UseSqlite(DirectoryOf(node)), node))));
        var host = builder.Build();
        var system = host.Services.GetRequiredService<ActorSystem>();
        try
        {
            await host.StartAsync();
        }
        catch
        {
            await system.Terminate();
            host.Dispose();
            throw;
        }

        var seed = _hosts.IsEmpty ? system : SystemOf(_hosts.Keys.Min());
        _hosts[node] = host;
        if (Joins)
        {
            Cluster.Get(system).Join(Cluster.Get(seed).SelfAddress);
        }
    }

    /// <summary>Ends the actor systems at once, without a hand-over and without leaving the Akka.Cluster.</summary>
    public Task KillAsync(params int[] nodes) => Task.WhenAll(nodes.Select(async node =>
    {
        await SystemOf(node).Terminate();
        _hosts.TryRemove(node, out var host);
        host!.Dispose();
    }));

    public async Task StopAsync(int node)
    {
        await _hosts[node].StopAsync();
        await KillAsync(node);
    }

    public async Task<string> IdOfAsync(int node) => (await this[node].StatusAsync()).Node;

    public async Task<RegionStatus> AwaitAsync(int node, string what, Func<RegionStatus, bool> condition) => await Eventually.GetAsync(
        what, async () => await this[node].StatusAsync() is var status && condition(status) ? status : null, TimeSpan.FromSeconds(90));

    /// <summary>Returns the id of one entity in each group.</summary>
    public string[] EntityPerGroup(int node = 1) =>
    [
        .. Enumerable.Range(0, int.MaxValue).Select(number => $"e{number}")
            .DistinctBy(id => this[node].GroupOf(id)).Take(this[node].Groups),
    ];

    public Task<decimal[]> DepositEverywhereAsync(int node, decimal amount = 1) =>
        Task.WhenAll(EntityPerGroup(node).Select(entity => this[node].ProposeAsync(entity, new Deposit(amount))));

    public Task<decimal[]> BalancesAsync(int node) =>
        Task.WhenAll(EntityPerGroup(node).Select(entity => this[node].QueryAsync(entity, new Balance())));

    public async ValueTask DisposeAsync()
    {
        await KillAsync([.. _hosts.Keys]);
        _folder.Dispose();
    }

    private sealed class Tap(ConcurrentQueue<string> log) : UntypedActor
    {
        protected override void OnReceive(object message) => log.Enqueue($"{((LogEvent)message).Message}");
    }
}

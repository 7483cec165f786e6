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
using Microsoft.Extensions.Diagnostics.HealthChecks;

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

    public TestHosts Hosts { get; } = new();

    public ConcurrentQueue<string> Log { get; } = new();

    public TaskCompletionSource<int> ExitCode { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A host that stops waits for this before it ends its actor system.</summary>
    public Task Drained { get; set; } = Task.CompletedTask;

    // These apply to the nodes that are started afterwards.

    public IMessageExtractor Extractor { get; set; } = HashCodeMessageExtractor.Create(groups, _ => null);

    /// <summary>The code of the hosts that start next.</summary>
    public Func<IStateMachine> Entity { get; set; } = () => new Wallet();

    public Action<RaftRegionOptions, int> Configure { get; set; } = (_, _) => { };

    public Action<AkkaConfigurationBuilder> ConfigureAkka { get; set; } = _ => { };

    public string Hocon { get; set; } = "";

    public string[] Roles { get; set; } = [];

    /// <summary>Whether a node joins the Akka.Cluster of the running ones.</summary>
    public bool Joins { get; set; } = true;

    public RaftRegion this[int node] => Hosts[node].Services.GetRequiredKeyedService<RaftRegion>("wallets");

    public ActorSystem SystemOf(int node) => Hosts[node].System;

    /// <summary>The protocol of the addresses. A test that turns on TLS sets it.</summary>
    public string Protocol { get; set; } = "akka.tcp";

    public string AddressOf(int node) => $"{Protocol}://app@127.0.0.1:{Hosts.PortOf(node)}";

    public string PathOf(string name) => Hosts.PathOf(name);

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
        var seed = Hosts.Running.Where(each => SystemOf(each).Settings.HasCluster).DefaultIfEmpty(node).Min();
        var host = await Hosts.StartAsync(node, akka => ConfigureAkka(WithRegion(akka, node, Entity)), AddServices);
        if (Joins)
        {
            Cluster.Get(host.System).Join(Cluster.Get(SystemOf(seed)).SelfAddress);
        }
    }

    /// <summary>Starts a host without Akka.Cluster, whose proxy contacts some nodes. It does not wait for the region.</summary>
    public Task LaunchProxyAsync(int host, params int[] contacts) => LaunchWithAsync(host, akka => akka.WithRaftRegionProxy<Wallet>(
        "wallets", Extractor, proxy => Array.ForEach(contacts, node => proxy.ContactPoints.Add(AddressOf(node)))));

    /// <summary>Starts a host that has only remoting, and what the caller adds.</summary>
    public Task LaunchWithAsync(int host, Action<AkkaConfigurationBuilder> add) => Hosts.StartAsync(
        host,
        akka =>
        {
            add(WithRemoting(akka, host));
            ConfigureAkka(akka);
        },
        AddServices);

    /// <summary>Ends the actor systems at once, without a hand-over and without leaving the Akka.Cluster.</summary>
    public Task KillAsync(params int[] nodes) => Hosts.KillAsync(nodes);

    public Task StopAsync(int node) => Hosts.StopAsync(node);

    /// <summary>Kills nodes, and deletes their directories.</summary>
    public async Task LoseAsync(params int[] nodes)
    {
        await KillAsync(nodes);
        Array.ForEach(nodes, node => Directory.Delete(DirectoryOf(node), recursive: true));
    }

    /// <summary>Starts a host that must fail, and returns the reason.</summary>
    public async Task<string> RefusalAsync(int node) => (await Assert.ThrowsAsync<RaftStartException>(() => LaunchAsync(node))).Message;

    /// <summary>Returns the path of a new backup.</summary>
    public async Task<string> BackUpAsync(int node, string name = "backup.zip")
    {
        await using var file = File.Create(PathOf(name));
        await this[node].BackupAsync(file);
        return PathOf(name);
    }

    /// <summary>Stops the thread of a node's groups and links until the event is set, as a frozen process would.</summary>
    public void Freeze(int node, ManualResetEventSlim until) =>
        SystemOf(node).Dispatchers.Lookup("akka-raft-regions.wallets.servers").Schedule(() => until.Wait(2 * Eventually.Timeout));

    public Task AwaitLogAsync(string words) => Eventually.IsTrueAsync(
        () => $"the log to say '{words}'. It ends with: {string.Join('\n', Log.TakeLast(20))}",
        () => Task.FromResult(Log.Any(line => line.Contains(words))));

    public async Task<string> IdOfAsync(int node) => (await this[node].StatusAsync()).Node;

    public async Task<RegionStatus> AwaitAsync(int node, string what, Func<RegionStatus, bool> condition) => await Eventually.GetAsync(
        what, async () => await this[node].StatusAsync() is var status && condition(status) ? status : null, TimeSpan.FromSeconds(90));

    public Task AwaitHealthAsync(int node, HealthStatus status, string words = "")
    {
        (HealthStatus Status, string Words) health = default;
        return Eventually.IsTrueAsync(
            () => $"node {node} to be {status}: {words}. It is {health}, and the log ends with: {string.Join('\n', Log.TakeLast(20))}",
            async () =>
            {
                health = await Hosts[node].HealthAsync("ready");
                return health.Status == status && health.Words.Contains(words);
            });
    }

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

    public ValueTask DisposeAsync() => Hosts.DisposeAsync();

    private void AddServices(IServiceCollection services) => services
        .AddSingleton<SetExitCode>(code => ExitCode.TrySetResult(code))
        .AddRaftRegion()
        .AddHostedService(_ => new DrainingService(() => Drained))
        .AddHealthChecks().AddRaft();

    private AkkaConfigurationBuilder WithRemoting(AkkaConfigurationBuilder akka, int node) => akka
        .AddHocon(Quick, HoconAddMode.Prepend)
        .AddHocon($"akka.test.marker = on\n{Hocon}", HoconAddMode.Prepend)
        .WithRemoting("127.0.0.1", Hosts.PortOf(node))
        .WithActors((system, _) => system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Tap(Log))), typeof(LogEvent)));

    private AkkaConfigurationBuilder WithRegion(AkkaConfigurationBuilder akka, int node, Func<IStateMachine> entity) =>
        WithRemoting(akka, node)
            .WithClustering(new ClusterOptions { Roles = Roles })
            .WithRaftRegion("wallets", _ => entity(), Extractor, region => Configure(region.UseSqlite(DirectoryOf(node)), node));

    internal sealed class Tap(ConcurrentQueue<string> log) : UntypedActor
    {
        protected override void OnReceive(object message) => log.Enqueue($"{((LogEvent)message).Message}");
    }
}

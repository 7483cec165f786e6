using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.KeyValue;
using AkkaRaft.Server;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Coordination;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaRaft.Tests.Server.Peers;

/// <summary>
/// Nodes of an Akka.Cluster, in real time, with Raft servers that know only each other's ids. A node gets a new port at each start, and
/// keeps its journal on disk. Akka.Cluster does not down nodes automatically.
/// </summary>
internal sealed class DiscoveryCluster : IAsyncDisposable
{
    private const string All =
        """
        akka.remote.dot-netty.tcp.applied-adapters = []
        akka.cluster { downing-provider-class = "", run-coordinated-shutdown-when-down = off }
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.persistence.journal.plugin = "akka.persistence.journal.file-journal"
        akka.persistence.journal.file-journal { class = "AkkaRaft.Journal.Files.FileJournal, AkkaRaft", replay-filter.mode = fail }
        akka-raft { cluster-id = found, discovery = cluster, lift-quarantine = on, client.timeout = 60s }
        """;

    private readonly AkkaClusterSystems _systems = AkkaClusterSystems.Start(servers: 0, systems: 0);
    private readonly Dictionary<int, ActorSystem> _nodes = [];

    public DiscoveryCluster()
    {
        Observer = Start("akka.remote.dot-netty.tcp.port = 0");
        Client = KeyValueClient.Create(Observer);
    }

    /// <summary>A node without a server, through which the others join the Akka.Cluster.</summary>
    public ActorSystem Observer { get; }

    /// <summary>A client on that node. It has no contact points.</summary>
    public KeyValueClient Client { get; }

    /// <summary>Starts a node with its server, named after its number.</summary>
    /// <param name="node">The number.</param>
    /// <param name="settings">Settings that override the defaults.</param>
    /// <returns>What <see cref="Raft.Start(ActorSystem, Func{IStateMachine})"/> returns.</returns>
    public IActorRef StartNode(int node, string settings = "")
    {
        _nodes[node] = Start(
            settings,
            $$"""
            akka.cluster.roles = [raft]
            akka.persistence.journal.file-journal.directory = {{HoconText.Quote(_systems.Hosts.PathOf($"{node}"))}}
            akka-raft { server-id = node{{node}}, members = [node1, node2, node3] }
            """);
        return Raft.Start(_nodes[node], () => new KeyValueStore());
    }

    public void StartNodes(params IEnumerable<int> nodes)
    {
        foreach (var node in nodes)
        {
            StartNode(node);
        }
    }

    /// <summary>Terminates nodes without notifying the others.</summary>
    public Task StopAsync(params IEnumerable<int> nodes) => Task.WhenAll(nodes.Select(node => _nodes[node].Terminate()));

    public string AddressOf(int node) => $"{AkkaCluster.Get(_nodes[node]).SelfAddress}";

    /// <summary>Downs the nodes at these addresses, and waits until the Akka.Cluster has removed them.</summary>
    public async Task DownAsync(params IReadOnlyList<string> addresses)
    {
        foreach (var address in addresses)
        {
            AkkaCluster.Get(Observer).Down(Address.Parse(address));
        }

        await Eventually.IsTrueAsync(
            $"{string.Join(" and ", addresses)} to be removed from the Akka.Cluster",
            () => !AkkaCluster.Get(Observer).State.Members.Any(member => addresses.Contains($"{member.Address}")));
    }

    /// <summary>Waits until a server's status satisfies the condition.</summary>
    public async Task AwaitStatusAsync(int node, string what, Func<RaftStatus, bool> condition)
    {
        RaftStatus? last = null;
        await Eventually.IsTrueAsync(
            () => $"node{node} to say {what}; it says {last} with {string.Join(", ", last!.Members)}",
            async () => condition(last = await Client.RaftClient.StatusAsync(AddressOf(node))));
    }

    /// <summary>Asks within the server's own node, because Akka.Cluster makes the client quarantine a node that it has removed.</summary>
    public async Task<IEnumerable<ProblemKind>> ProblemsOfAsync(int node)
    {
        var reply = await _nodes[node].ActorSelection("/user/raft").Ask<Raft.StatusReply>(new Raft.Status(), Eventually.Timeout);
        return reply.Status.Problems.Select(problem => problem.Kind);
    }

    /// <summary>Returns the latest configuration in a server's log.</summary>
    public Task<ClusterConfiguration> ConfigurationOfAsync(int node) => _nodes[node].ActorSelection("/user/raft/server")
        .Ask<ClusterConfiguration>(new ReadCore(core => core.Configuration), TimeSpan.FromSeconds(60));

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _systems.DisposeAsync();
    }

    private ActorSystem Start(params IEnumerable<string> settings)
    {
        var system = _systems.Add([.. settings, All]);
        AkkaCluster.Get(system).Join(AkkaCluster.Get(Observer ?? system).SelfAddress);
        return system;
    }
}

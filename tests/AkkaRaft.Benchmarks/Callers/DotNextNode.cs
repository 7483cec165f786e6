using System.Net;
using AkkaRaft.Benchmarks.Clusters;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;

namespace AkkaRaft.Benchmarks.Callers;

/// <summary>A node of DotNext.Net.Cluster with its TCP transport.</summary>
internal sealed class DotNextNode(RaftCluster cluster, DotNextLog log) : IHostedNode
{
    public static async Task<IHostedNode> StartAsync(string directory, IReadOnlyList<int> ports, DotNextMemory memory)
    {
        var configuration = new RaftCluster.TcpConfiguration(new IPEndPoint(IPAddress.Loopback, ports[0]))
        {
            ConfigurationStorage = null,
            ColdStart = false,

            // Large enough to send a batch of entries with few system calls.
            TransmissionBlockSize = 64 * 1024,

            // As in etcd, so that saturated cores cause no elections.
            LowerElectionTimeout = 1000,
            UpperElectionTimeout = 2000,
        };
        var members = ((InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!)
            .CreateInitialConfigurationBuilder();
        foreach (var port in ports)
        {
            members.Add(new IPEndPoint(IPAddress.Loopback, port));
        }

        members.Build();
        var log = new DotNextLog(Path.Combine(directory, "log"), memory, new DotNextStore(Path.Combine(directory, "snapshots")));
        var cluster = new RaftCluster(configuration) { AuditTrail = log };
        await cluster.StartAsync(CancellationToken.None);
        return new DotNextNode(cluster, log);
    }

    public async Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation)
    {
        var entry = new BinaryLogEntry { Term = cluster.AuditTrail.Term, Content = DotNextStore.Encode(key, value) };
        await cluster.ReplicateAsync(entry, cancellation);
        return 0;
    }

    public Task<NodeState> StateAsync() =>
        Task.FromResult(new NodeState(cluster.Leader is { IsRemote: false }, (ulong)log.LastAppliedIndex, (ulong)cluster.AuditTrail.Term));

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        await log.DisposeAsync();
    }
}

using System.Runtime;
using Akka.Actor;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Hosting;

namespace AkkaRaft.Benchmarks.Callers;

/// <summary>A server that starts as in <see cref="NodeHost"/>, with a client in the same actor system.</summary>
internal sealed class AkkaRaftNode(ActorSystem system, DataDirectory storage) : IHostedNode
{
    private readonly KeyValueClient _client = KeyValueClient.Create(system);

    public static async Task<IHostedNode> StartAsync(string file)
    {
        var node = NodeSettings.Load(NodeConfiguration.Load(file));
        var storage = node.LockDirectory();
        storage.OpenJournal();
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        var system = TlsSetup.Start(ContactPoint.SystemName, node.Config, identity: null, mutual: false, node.Setups);
        await Raft.WhenStarted(Raft.Start(system, () => new KeyValueStore(), RaftSettings.From(system.Settings.Config)));
        return new AkkaRaftNode(system, storage);
    }

    public async Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation) =>
        (await _client.SetAsync(key, value, cancellationToken: cancellation)).Revision;

    public async Task<NodeState> StateAsync()
    {
        var status = await _client.RaftClient.StatusAsync(((ExtendedActorSystem)system).Provider.DefaultAddress.ToString());
        return new NodeState(status.Role == RaftRole.Leader, (ulong)status.LastApplied.Value, (ulong)status.Term.Value);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await system.Terminate();
        storage.Dispose();
    }
}

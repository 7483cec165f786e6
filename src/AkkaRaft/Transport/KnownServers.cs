using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>Where a client without contact points looks for servers.</summary>
internal sealed record KnownServers(string ClusterId, IReadOnlyList<string> ContactPoints, IServerNodes? Nodes)
{
    public static KnownServers Of(ActorSystem system, string? name)
    {
        var reader = new SettingsReader(SystemConfig.Of(system, name).WithFallback(Raft.DefaultConfig));
        var clusterId = reader.Text("akka-raft.cluster-id");
        if (reader.Choice("akka-raft.discovery") == "cluster")
        {
            SettingsChecks.RequireClusterProvider(reader);
            return new KnownServers(clusterId, [], NodesOf(system, reader.Text("akka-raft.discovery-role")));
        }

        return new KnownServers(clusterId, [.. reader.Members("akka-raft.members").Select(member => member.Address)], null);
    }

    /// <summary>Finds nodes through Akka.Cluster. It is never inlined, so that the Akka.Cluster assembly loads only if needed.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static IServerNodes NodesOf(ActorSystem system, string role) => new ClusterNodes(system, role);
}

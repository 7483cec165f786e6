using System.Runtime.CompilerServices;
using Akka.Actor;

namespace AkkaRaft.Peers.Discovery;

/// <summary>Where a client without contact points looks for servers.</summary>
internal sealed record KnownServers(string ClusterId, IReadOnlyList<string> ContactPoints, IServerNodes? Nodes)
{
    public static KnownServers Of(ActorSystem system)
    {
        var reader = new SettingsReader(SystemConfig.Of(system).WithFallback(Raft.DefaultConfig));
        var clusterId = reader.Text("akka-raft.cluster-id");
        if (reader.Choice("akka-raft.discovery") == "cluster")
        {
            DiscoveryChecks.CheckProvider(reader.Config);
            return new KnownServers(clusterId, [], NodesOf(system, reader.Text("akka-raft.discovery-role")));
        }

        return new KnownServers(clusterId, [.. reader.Members("akka-raft.members").Select(member => member.Address)], null);
    }

    /// <summary>Not inlined, so that Akka.Cluster's assembly loads only when this is called.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static IServerNodes NodesOf(ActorSystem system, string role) => new ClusterNodes(system, role);
}

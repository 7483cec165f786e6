using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Core;

namespace AkkaRaft.Discovery;

/// <summary>Where a client that was given no contact points looks for servers: where a server of its system would.</summary>
/// <param name="ClusterId">The cluster of the system's own server; empty where it has none.</param>
/// <param name="ContactPoints">The members' addresses in the settings.</param>
/// <param name="Nodes">The nodes that run servers, now and later; null where only the contact points count.</param>
internal sealed record KnownServers(string ClusterId, IReadOnlyList<string> ContactPoints, IServerNodes? Nodes)
{
    /// <exception cref="RaftConfigurationException">The system's configuration is wrong.</exception>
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

    /// <summary>A method of its own, which is compiled where it is called: Akka.Cluster's assembly is loaded with it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static IServerNodes NodesOf(ActorSystem system, string role) => new ClusterNodes(system, role);
}

using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using MemberStatus = Akka.Cluster.MemberStatus;

namespace AkkaRaft.Peers;

/// <summary>Where a client without contact points looks for servers.</summary>
internal sealed record KnownServers(string ClusterId, IReadOnlyList<string> ContactPoints, IServerNodes? Nodes)
{
    public static KnownServers Of(ActorSystem system)
    {
        var reader = new SettingsReader(SystemConfig.Of(system).WithFallback(Raft.DefaultConfig));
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

internal interface IServerNodes
{
    string WhyNone { get; }

    /// <summary>Returns the nodes that have the discovery role, which may include this node. Thread-safe.</summary>
    IReadOnlyList<ServerNode> Current();
}

/// <summary>An Akka.Cluster node that may run a server. <c>IsSettled</c> means that it is reachable and not about to leave.</summary>
internal sealed record ServerNode(Address Address, int Uid, bool IsSelf = false, bool IsSettled = false, bool IsOlder = false);

/// <summary>Lists Akka.Cluster's nodes. No other class uses Akka.Cluster, so static discovery never loads that assembly.</summary>
internal sealed class ClusterNodes(ActorSystem system, string role) : IServerNodes
{
    private readonly Cluster _cluster = Cluster.Get(system);

    public string WhyNone =>
        $"{_cluster.SelfAddress} sees no node with the role '{role}' in the Akka.Cluster. Check that this node has joined it";

    public IReadOnlyList<ServerNode> Current()
    {
        var state = _cluster.State;
        var self = _cluster.SelfMember;

        // A downed node keeps its last view of the members forever.
        var others = from member in state.Members
                     where !_cluster.IsTerminated && member.HasRole(role) && member.Status != MemberStatus.Down
                         && member.UniqueAddress != self.UniqueAddress
                     select new ServerNode(member.Address, member.UniqueAddress.Uid)
                     {
                         IsSettled = member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up
                             && !state.Unreachable.Contains(member),
                         IsOlder = member.IsOlderThan(self),
                     };
        return self.HasRole(role)
            ? [new ServerNode(self.Address, self.UniqueAddress.Uid) { IsSelf = true, IsSettled = true }, .. others]
            : [.. others];
    }
}

using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using MemberStatus = Akka.Cluster.MemberStatus;

namespace AkkaRaft.Transport;

/// <summary>Lists Akka.Cluster's nodes. No other class uses Akka.Cluster, so static discovery never loads that assembly.</summary>
internal sealed class ClusterNodes(ActorSystem system, string role) : IServerNodes
{
    private readonly Cluster _cluster = Cluster.Get(system);

    public string WhyNone =>
        $"{_cluster.SelfAddress} sees no node with the role '{role}' in the Akka.Cluster. Check that this node has joined it";

    public static bool HasEnded(ActorSystem system) => Cluster.Get(system).IsTerminated;

    /// <summary>It is never inlined, so that the assembly loads only if this is called.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static HashSet<Address> MembersOf(ActorSystem system) => [.. Cluster.Get(system).State.Members.Select(member => member.Address)];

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
            ? [new ServerNode(self.Address, self.UniqueAddress.Uid) { IsSettled = true }, .. others]
            : [.. others];
    }
}

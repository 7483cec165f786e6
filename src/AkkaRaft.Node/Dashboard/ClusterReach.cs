using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Who reaches whom at one moment, and who can therefore lead.</summary>
/// <remarks>A member that another command has started is outside the dashboard's view. Only a leader can tell whether it answers.</remarks>
internal sealed class ClusterReach(IReadOnlyList<NodeFacts> nodes, IReadOnlyCollection<Link> cut)
{
    public IReadOnlyList<NodeFacts> Nodes => nodes;

    public IReadOnlyCollection<Link> Cut => cut;

    public IReadOnlyList<NodeFacts> Answering { get; } = [.. nodes.Where(node => node.Server is not null)];

    /// <summary>The leader that can commit. A server may still think that it leads, although a majority is gone or has moved on.</summary>
    public NodeFacts? Leader => Answering
        .Where(node => node.Server!.Role == RaftRole.Leader && HasQuorum(node, other => other.Server!.Term <= node.Server.Term))
        .MaxBy(node => node.Server!.Term);

    /// <summary>The server with the most up-to-date log, which best knows the members. Null if none has reported yet.</summary>
    public ServerView? Latest => (Answering.Count > 0 ? Answering : nodes)
        .Select(node => node.LastSeen).OfType<ServerView>().MaxBy(server => (server.History != 0, server.LastTerm, server.LastIndex));

    public IReadOnlyList<string> Voters => Latest is { Voters.Count: > 0 } latest ? latest.Voters : [.. nodes.Select(node => node.Name)];

    public bool IsOutside(string name) => nodes.All(node => node.Name != name);

    public bool Reaches(NodeFacts from, string to) =>
        IsOutside(to) || (Answering.Any(node => node.Name == to) && !cut.Contains(Link.Between(from.Name, to)));

    /// <summary>A removed server may not know that, because the leader no longer sends it entries.</summary>
    public bool IsRemoved(NodeFacts node) =>
        node.Server is { History: not 0 } own && Latest is { } latest && latest.History == own.History && !latest.HasMember(node.Name)
        && Leader != node;

    /// <summary>Whether a node has the cluster's data. Without it, its vote does not count.</summary>
    public bool HasData(NodeFacts node) =>
        node.Server?.History == Latest?.History && !Answering.Any(other => other.Server!.WithoutData.Contains(node.Name));

    /// <summary>Whether a node reaches a majority of its voters, counting only those that would agree.</summary>
    public bool HasQuorum(NodeFacts node, Func<NodeFacts, bool> agrees)
    {
        var own = node.Server!;
        var reached = own.Voters.Union(own.OutgoingVoters).Where(voter => Reaches(node, voter) && Counts(voter));
        var members = new ClusterConfiguration(Ids(own.Voters), Ids(own.OutgoingVoters), [], []);
        return own.Voters.Count > 0 && Quorum.IsMajority(members, Ids(reached));

        bool Counts(string voter) => Answering.FirstOrDefault(other => other.Name == voter) is { } seen
            ? HasData(seen) && agrees(seen)
            : own.Hears.Contains(voter);
    }

    /// <summary>Whether a candidate's log is at least as up-to-date as a voter's (Raft paper, section 5.4.1).</summary>
    public static bool IsUpToDate(NodeFacts candidate, NodeFacts voter) =>
        (candidate.Server!.LastTerm, candidate.Server.LastIndex).CompareTo((voter.Server!.LastTerm, voter.Server.LastIndex)) >= 0;

    /// <summary>The members that a restarted node waits for in vain. Until it gives up, it neither votes nor campaigns.</summary>
    public IEnumerable<string> AwaitedBy(NodeFacts node) => node.Server!.WaitsFor.Where(name => IsOutside(name) || !Reaches(node, name));

    private static List<ServerId> Ids(IEnumerable<string> names) => [.. names.Select(name => new ServerId(name))];
}

/// <summary>The link between two nodes in both directions.</summary>
internal readonly record struct Link(string One, string Other)
{
    public static Link Between(string one, string other) => string.CompareOrdinal(one, other) < 0 ? new(one, other) : new(other, one);
}

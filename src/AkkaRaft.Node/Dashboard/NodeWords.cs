using AkkaRaft.Core;
using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The dashboard's words for one node.</summary>
internal static class NodeWords
{
    /// <summary>One or two words, which fit into the drawing.</summary>
    public static string RoleOf(NodeFacts node, ClusterReach cluster) => node.Server switch
    {
        null => node.State == NodeState.Silent ? "no answer" : node.State.ToString().ToLowerInvariant(),
        _ when cluster.IsRemoved(node) => "removed",
        { History: 0 } => "new",
        { Role: RaftRole.Leader } => cluster.Leader == node ? "leader" : "stale leader",
        { Role: RaftRole.Candidate } => "candidate",
        { Role: RaftRole.PreCandidate } => "pre-candidate",
        var server => server.Learners.Contains(node.Name) ? "learner" : "follower",
    };

    /// <summary>A sentence without the node's name.</summary>
    public static string Describe(NodeFacts node, ClusterReach cluster) => node.Server switch
    {
        null => StateOf(node),
        _ when cluster.IsRemoved(node) => "was removed from the cluster",
        { History: 0, Problem: { } problem } => problem,
        { Problem: { } problem } server => $"{Describe(node, server, cluster)}, and {problem}",
        var server => Describe(node, server, cluster),
    };

    public static string StateOf(NodeFacts node) => node.State switch
    {
        NodeState.Starting => "is starting",
        NodeState.Running => "runs",
        NodeState.Silent => "does not answer",
        NodeState.Down => $"is down: {node.Reason}",
        NodeState.Paused => "is paused",
        NodeState.Killed => "was killed",
        _ => node.Reason!,
    };

    public static string Sentence(NodeFacts node, string words) => $"{node.Name} {words.TrimEnd('.')}.";

    /// <summary>Returns the news about a node's process, without its name, or null if there is none.</summary>
    public static string? StateChange(NodeFacts before, NodeFacts node) => (before.State, node.State) switch
    {
        var (was, now) when was == now => null,
        (NodeState.Paused, NodeState.Running or NodeState.Starting) => "continues",
        (NodeState.Starting, NodeState.Running) => "has started",
        (_, NodeState.Running) => "answers again",
        (_, NodeState.Starting) => "starts",
        (_, NodeState.Paused) => "was paused",
        _ => StateOf(node),
    };

    /// <summary>Returns the news about a node's role, without its name, or null if there is none.</summary>
    public static string? RoleChange(NodeFacts before, NodeFacts node)
    {
        // A new process has not lost the role of the old one.
        var was = before.State == NodeState.Starting ? null : before.LastSeen;
        return node.Server switch
        {
            null => null,
            var now when now.Role == was?.Role && now.Term == was.Term => null,
            { Role: RaftRole.Leader } now => $"leads in term {now.Term}",
            { Role: RaftRole.Candidate } now => $"campaigns in term {now.Term}",
            _ when was?.Role == RaftRole.Leader => "is no longer the leader",
            _ => null,
        };
    }

    private static string Describe(NodeFacts node, ServerView server, ClusterReach cluster) => server switch
    {
        { Role: RaftRole.Leader } when cluster.Leader == node => $"leads in term {server.Term}",
        { Role: RaftRole.Leader } => $"still acts as the leader of term {server.Term}, without a majority",
        { Role: RaftRole.Candidate } => $"campaigns in term {server.Term}",
        { Role: RaftRole.PreCandidate } => $"is a pre-candidate in term {server.Term}",
        { Leader: { } leader } when !cluster.Reaches(node, leader) => $"follows {leader} in term {server.Term}, but cannot reach it",
        { Leader: { } leader } => $"follows {leader} in term {server.Term}",
        { VotedFor: { } vote } when vote != node.Name => $"has no leader, and voted for {vote} in term {server.Term}",
        _ => $"has no leader in term {server.Term}",
    };
}

using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Says what state the cluster is in, and what happens to a write.</summary>
internal static class Headline
{
    public static string Of(ClusterReach cluster, double speed)
    {
        var outside = cluster.Voters.Where(cluster.IsOutside).ToList();
        var unseen = outside.Count == 0 ? "" : $" The dashboard does not see {Names(outside)}.";
        return StateOf(cluster) + unseen + (speed == 0 ? " Time stands still." : "");
    }

    private static string StateOf(ClusterReach cluster)
    {
        var voters = cluster.Answering.Where(node => cluster.Voters.Contains(node.Name)).ToList();
        var servers = cluster.Voters.Count == 1 ? "server" : "servers";
        var count = $"{voters.Count} of {cluster.Voters.Count} {servers} {(voters.Count == 1 ? "answers" : "answer")}";
        if (cluster.Leader is { } leader)
        {
            var cutOff = voters.Where(node => !cluster.Reaches(leader, node.Name)).ToList();
            var but = cutOff.Count == 0 ? "" : $", but {Names(cutOff)} {(cutOff.Count == 1 ? "is" : "are")} cut off from the leader";
            return $"{leader.Name} leads in term {leader.Server!.Term}. {count}{but}.";
        }

        var newest = cluster.Answering.Select(node => node.Server!).MaxBy(server => (server.Term, server.Leader is not null));
        if (newest is null)
        {
            return cluster.Nodes.Any(node => node.State == NodeState.Starting)
                ? "No quorum: no server answers yet."
                : "No quorum: no server answers.";
        }

        if (newest.Leader is { } outsider && cluster.IsOutside(outsider))
        {
            return $"{outsider} leads in term {newest.Term}. {count}.";
        }

        if (cluster.Latest!.History == 0)
        {
            return $"The cluster has not formed yet. {count}.";
        }

        var connected = voters.FindAll(node => cluster.HasData(node) && cluster.HasQuorum(node, _ => true));
        if (connected.Count > 0)
        {
            return $"No leader in term {newest.Term}. {count}{Outlook(cluster, connected)}.";
        }

        // Members outside the dashboard's view may or may not complete a quorum.
        return cluster.Voters.Any(cluster.IsOutside)
            ? $"No leader in term {newest.Term}. {count}, {WhyNoQuorum(cluster, voters)}."
            : $"No quorum: {count}, {WhyNoQuorum(cluster, voters)}. {FateOfWrites(cluster)}";
    }

    private static string WhyNoQuorum(ClusterReach cluster, List<NodeFacts> voters)
    {
        var majority = Quorum.Majority(cluster.Voters.Count);
        var withoutData = voters.FindAll(node => !cluster.HasData(node));
        if (voters.Count < majority)
        {
            return $"and {majority} are needed";
        }

        if (voters.Count - withoutData.Count < majority)
        {
            return $"but {Names(withoutData)} {(withoutData.Count == 1 ? "lacks" : "lack")} the cluster's data";
        }

        return cluster.Cut.Count > 0 ? "but cut links keep each from a majority" : "but a change of members also needs the old majority";
    }

    /// <summary>A server that still has a leader appends or forwards a write, so that its outcome stays open.</summary>
    private static string FateOfWrites(ClusterReach cluster) =>
        cluster.Answering.Any(node => node.Server is { Leader: not null } or { Role: RaftRole.Leader } && !cluster.IsRemoved(node))
            ? "No write can be committed."
            : "Writes are rejected.";

    /// <summary>Promises an election only if one of the servers that reach a majority may campaign, and would win.</summary>
    private static string Outlook(ClusterReach cluster, List<NodeFacts> connected)
    {
        var winners = connected.FindAll(node => cluster.HasQuorum(node, voter => ClusterReach.IsUpToDate(node, voter)));
        if (winners.Count == 0)
        {
            return $", but only {Names(connected)} can reach a majority, and others have more recent logs";
        }

        var healthy = winners.FindAll(node => node.Server!.Problem is null);
        if (healthy.Count == 0)
        {
            return $", but {Names(winners)} {(winners.Count == 1 ? "is" : "are")} unhealthy";
        }

        var awaited = cluster.Answering.SelectMany(cluster.AwaitedBy).Distinct().Order();
        return healthy.Exists(CanWinNow) ? ": an election follows" : $", but after their restart they first wait for {Names(awaited)}";

        bool CanWinNow(NodeFacts node) =>
            IsFree(node) && cluster.HasQuorum(node, voter => IsFree(voter) && ClusterReach.IsUpToDate(node, voter));

        bool IsFree(NodeFacts node) => !cluster.AwaitedBy(node).Any();
    }

    private static string Names(IEnumerable<NodeFacts> nodes) => Names(nodes.Select(node => node.Name));

    private static string Names(IEnumerable<string> names) => string.Join(" and ", names);
}

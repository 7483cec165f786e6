using AkkaRaft.Core;
using AkkaRaft.Node.Observer;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Turns the cluster's state into what a page shows. A page derives nothing, so all pages agree, however old they are.</summary>
internal static class ClusterPicture
{
    public static PageEvent Of(ClusterReach cluster, double speed, bool isStopping)
    {
        var leader = cluster.Leader;

        // Without a leader, nobody knows which entries will last, so there is no lag.
        var end = leader?.Server!.LastIndex;
        return PageEvent.Of("cluster", new
        {
            headline = isStopping ? "The cluster is stopping." : Headline.Of(cluster, speed),
            isStopping,

            // The page sends a proposal for "the leader" here. Without one, any answer is better than none.
            preferred = (leader ?? cluster.Answering.MaxBy(node => node.Server!.Role == RaftRole.Leader) ?? cluster.Nodes[0]).Name,
            nodes = cluster.Nodes.Select(node => new
            {
                node.Name,
                node.State,
                role = NodeWords.RoleOf(node, cluster),
                description = NodeWords.Describe(node, cluster),
                term = node.State == NodeState.Starting ? null : node.LastSeen?.Term,
                node.LastSeen?.LastIndex,
                lag = cluster.IsRemoved(node) ? null : end - node.LastSeen?.LastIndex,
            }),
            cut = cluster.Cut.Select(link => new[] { link.One, link.Other }),
            speed,
            canPause = ProcessSignals.AreSupported,
            limits = new { lines = Chronicle.MaxLines, bodyBytes = ActionBody.MaxBytes, tooLarge = ActionBody.TooLarge },
        });
    }

    public static PageEvent Of(string name, LogView log) => PageEvent.Of("log", new { name, log.Entries, log.Commit, log.Discarded });

    /// <summary>The parts of a report that are only animated.</summary>
    public static PageEvent Of(string name, ServerView server, IReadOnlyCollection<SentView> sent) =>
        PageEvent.Of("node", new { name, server.UntilElection, server.ElectionTimeout, server.Transit, sent });

    /// <summary>Says as text why there is no leader yet. It has nothing from the store, so it needs no login.</summary>
    public static string WhyNoLeader(ClusterReach cluster) =>
        string.Join('\n', [Headline.Of(cluster, speed: 1), .. cluster.Nodes.Select(node => NodeWords.Sentence(node, Words(node)))]);

    private static string Words(NodeFacts node) => node.Server is { History: 0, Problem: { } waiting } ? waiting : NodeWords.StateOf(node);
}

using AkkaRaft.Server;

namespace AkkaRaft.Node.Connection;

/// <summary>Derives the state of a whole cluster from the reports of its nodes.</summary>
internal static class ClusterSummary
{
    public static ClusterState Of(IReadOnlyList<NodeReport> reports) =>
        ClusterState.Of([.. reports.Select(report => report.Status).OfType<RaftStatus>()]);
}

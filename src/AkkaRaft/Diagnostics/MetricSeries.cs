using System.Diagnostics.Metrics;
using System.Text.Json;
using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>The attributes of a server's time series. The groups of a node share one set, so their counters add up.</summary>
internal sealed class MetricSeries
{
    public MetricSeries(string clusterId, ServerId server)
    {
        Attributes = [new("raft.cluster.id", clusterId), new("raft.server.id", server.Value)];
        ByRejection = StartSeries<RejectionReason>(RaftMetrics.ProposalsRejected, "raft.rejection.reason");
        ByDoubt = StartSeries<IndeterminateReason>(RaftMetrics.ProposalsIndeterminate, "raft.indeterminate.reason");
        ByConsistency = StartSeries<ReadConsistency>(RaftMetrics.Reads, "raft.read.consistency");

        // Counters start at 0, so that rates and alerts see the first increment.
        RaftMetrics.ElectionsStarted.Add(0, Attributes);
        RaftMetrics.ElectionsWon.Add(0, Attributes);
        RaftMetrics.LeaderChanges.Add(0, Attributes);
        RaftMetrics.WriteStalls.Add(0, Attributes);
        RaftMetrics.SnapshotSent.Add(0, Attributes);
        RaftMetrics.CommandsFailed.Add(0, Attributes);
        RaftMetrics.QueueRejections.Add(0, Attributes);
    }

    public KeyValuePair<string, object?>[] Attributes { get; }

    public KeyValuePair<string, object?>[][] ByRejection { get; }

    public KeyValuePair<string, object?>[][] ByDoubt { get; }

    public KeyValuePair<string, object?>[][] ByConsistency { get; }

    public KeyValuePair<string, object?>[] AttributesWith(string key, object value) =>
        [.. Attributes, new(key, value is Enum choice ? JsonNamingPolicy.SnakeCaseLower.ConvertName(choice.ToString()) : value)];

    /// <summary>Starts one series per enum value and returns their attributes, indexed by value. The values must be 0, 1, 2...</summary>
    private KeyValuePair<string, object?>[][] StartSeries<T>(Counter<long> counter, string key)
        where T : struct, Enum
    {
        var series = Array.ConvertAll(Enum.GetValues<T>(), value => AttributesWith(key, value));
        Array.ForEach(series, attributes => counter.Add(0, attributes));
        return series;
    }
}

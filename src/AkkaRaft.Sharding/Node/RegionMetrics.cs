using System.Diagnostics.Metrics;
using AkkaRaft.Diagnostics;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;

namespace AkkaRaft.Sharding.Node;

/// <summary>A node's gauges. They count groups, because a time series for each would be too many.</summary>
internal sealed class RegionMetrics : IDisposable
{
    private readonly Meter _meter = new(RaftDiagnostics.MeterName, RaftDiagnostics.Version);
    private readonly ReplicaTable _replicas;
    private readonly MetricSeries _series;

    public RegionMetrics(ReplicaTable replicas, PeerNodes peers, MetricSeries series)
    {
        _replicas = replicas;
        _series = series;
        Count("replicas", "Replicas on this node.", _ => true);
        Count("leaders", "Groups that this node leads.", replica => replica.Leads);
        Count("leaderless", "Replicas on this node that have no leader, or do not run.", replica => replica.State?.Leader is null);
        Count("problems", "Replicas on this node that report a problem.", replica => replica.State?.Gravest is not null);
        Count("moving", "Groups that this node leads and that move a replica.", replica => replica.Leads && replica.Placement.IsMoving);
        Count("degraded", "Groups that this node leads and that have fewer than three working voters.", replica => replica.IsDegraded);
        _meter.CreateObservableCounter(
            "raft.region.messages", () => new Measurement<long>(peers.Sent, series.Attributes), "{message}", "Messages to other nodes.");
    }

    public void Dispose() => _meter.Dispose();

    private void Count(string name, string description, Func<LocalReplica, bool> counts) => _meter.CreateObservableGauge(
        $"raft.region.{name}", () => new Measurement<int>(_replicas.All.Count(counts), _series.Attributes), "{group}", description);
}

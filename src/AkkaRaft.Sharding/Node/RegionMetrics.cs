using System.Diagnostics.Metrics;
using AkkaRaft.Core;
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
    private volatile IReadOnlyList<ServerProblem> _ofNode = [];

    public RegionMetrics(ReplicaTable replicas, PeerNodes peers, MetricSeries series)
    {
        _replicas = replicas;
        _series = series;
        Count("replicas", "Replicas on this node.", _ => true);
        Count("leaders", "Groups that this node leads.", replica => replica.Leads);
        Count("leaderless", "Replicas on this node that have no leader, or do not run.", replica => replica.State?.Leader is null);
        Count("problems", "Replicas on this node that report a problem.", replica => replica.State?.WorstProblem is not null);
        Count("moving", "Groups led by this node that are moving a replica.", replica => replica.Leads && replica.Placement.IsMoving);
        Count("degraded", "Groups that this node leads and that have fewer than three working voters.", replica => replica.IsDegraded);
        _meter.CreateObservableCounter(
            "raft.region.messages", () => new Measurement<long>(peers.Sent, series.Attributes), "{message}", "Messages to other nodes.");
        _meter.CreateObservableGauge(
            "raft.region.problems_by_kind", MeasureProblems, "{problem}", "Problems of this node and of its replicas.");
        _meter.CreateObservableGauge(
            "raft.region.event_handler.backlog", MeasureHandlers, "{event}", "Events to handle in the groups that this node leads.");
    }

    /// <summary>Takes a copy of the problems that belong to no replica, because another thread measures them.</summary>
    public void OnNodeProblems(IEnumerable<ServerProblem> problems) => _ofNode = [.. problems];

    public void Dispose() => _meter.Dispose();

    private IEnumerable<Measurement<int>> MeasureProblems()
    {
        var ofReplicas = _replicas.All.SelectMany(replica => replica.State?.Problems ?? replica.Refusal?.Problems ?? []);
        var byKind = ofReplicas.Concat(_ofNode).ToLookup(problem => problem.Kind);
        return Enum.GetValues<ProblemKind>()
            .Select(kind => new Measurement<int>(byKind[kind].Count(), _series.AttributesWith("raft.problem.kind", kind)));
    }

    private IEnumerable<Measurement<long>> MeasureHandlers() =>
        from replica in _replicas.All
        from handler in replica.State is { Role: RaftRole.Leader } state ? state.Handlers : []
        group handler.Backlog by handler.Name into backlogs
        select new Measurement<long>(backlogs.Sum(), _series.AttributesWith("raft.event_handler.name", backlogs.Key));

    private void Count(string name, string description, Func<LocalReplica, bool> counts) => _meter.CreateObservableGauge(
        $"raft.region.{name}", () => new Measurement<int>(_replicas.All.Count(counts), _series.Attributes), "{group}", description);
}

using Akka.Actor;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Transport;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>Answers questions about a node's state, from its host, from the other nodes and from proxies.</summary>
internal sealed class NodeReporter(
    ActorSystem system, NodeSetup setup, NodeCore core, PlacementKeeper placement, NodeAdmission admission, NodeCondition condition,
    HandlerGate handlers, PeerNodes peers, ReplicaPaths paths)
{
    /// <summary>It is kept until the next tick. A report reads all replicas, so a flood of requests would delay the heartbeats.</summary>
    private Proto.Report? _reportForProxies;

    public bool IsReady() => placement.Serving is { } map && condition.IsReady(map);

    public HealthFacts Condition() => placement.Serving is { } map ? condition.Describe(map) : ConditionWhileWaiting();

    /// <inheritdoc cref="LinkActor.WaitReason" />
    public string? WaitReason() =>
        placement.Serving is null ? peers.WithCauses(admission.WaitReason, peers.Cluster.Seeds.Concat(peers.Cluster.Others())) : null;

    public NodeView View(Proto.ReportRequest request)
    {
        var others = peers.All.Where(peer => peer is { IsUp: true, Heartbeat.HasBackup: false } && peer.Heartbeat.Groups == setup.Groups)
            .Where(peer => SampleIds.Difference(peer.Heartbeat.SampleGroups, setup.SampleGroups) is null)
            .Select(peer => Placed(peer.Id, peer.Address));
        return new NodeView(setup.Self, placement.Serving, WaitReason(), Report(request), PeerRequest.ToAll(peers, request), paths)
        {
            IsUnformed = placement.IsUnformed,
            Dials = peers.Dials,
            RefusesOlderNodes = peers.Older.AnyIsRefused(peers.NeededFormat),
            Reachable = [Placed(setup.Self, peers.Cluster.Self), .. others],
        };

        static PlacedNode Placed(NodeId id, Address address) => new(id, $"{address}", RegionNodeState.Active);
    }

    public Proto.Report Report(Proto.ReportRequest request)
    {
        if (request.Lost.Count > 0)
        {
            return new Proto.Report
            {
                Survivors =
                {
                    RegionStatusCollector.SurvivorsOf(core.Replicas.All, request.Lost.Select(node => new NodeId(node)).ToHashSet()),
                },
                MapVersion = core.Maps.Current?.Version ?? 0,
                Linked = { peers.All.Where(peer => peer.IsUp).Select(peer => peer.Id.Value) },
            };
        }

        var report = RegionStatusCollector.ReportOf(core, condition.JournalFailure, setup.BuildId);
        report.IsDowned = peers.Cluster.IsDowned;
        report.Exposure = Exposure.Of(system).Problem?.Description ?? "";
        report.Certificates = condition.CertificateProblem ?? "";
        report.Notice = condition.Notice ?? "";
        report.Hold = condition.Hold ?? "";
        report.IsPaused = handlers.OnRequest(request, peers.Now);
        return report;
    }

    /// <remarks>The proxy's own request could pause the event handlers.</remarks>
    public Proto.Report ReportForProxies() => _reportForProxies ??= Report(new Proto.ReportRequest());

    public void OnTick() => _reportForProxies = null;

    private HealthFacts ConditionWhileWaiting() =>
        HealthFacts.Waiting(admission.WaitReason) with { IsNew = placement.IsUnformed, Warnings = [.. condition.Problems.All] };
}

/// <summary>Asks whether the node holds its share of the placement, and all its replicas are caught-up voters.</summary>
internal sealed record IsReady;

using AkkaRaft.Core;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Runs the planner while this node leads the placement group, and commits its changes one after the other.</summary>
/// <param name="node">The node.</param>
/// <param name="ownHeartbeat">Returns what this node would tell the others.</param>
internal sealed class PlacementLeader(NodeContext node, Func<Heartbeat> ownHeartbeat)
{
    // Planning reads the whole map, so an idle region does it less often than one with moves.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private Term _readInTerm;
    private TimeSpan _nextPlan;
    private string? _failure;

    /// <summary>The term in which the request in progress began, or null.</summary>
    private Term? _askedInTerm;

    public void OnTick(PlacementMap map, LocalReplica? replica)
    {
        if (_askedInTerm is not null || replica?.State is not { Role: RaftRole.Leader, Term: var term } || node.Now < _nextPlan)
        {
            return;
        }

        // The previous leader may have died after a commit, and before it told anybody.
        if (_readInTerm != term)
        {
            _askedInTerm = term;
            node.Emit(new ReadMap(map));
            return;
        }

        _nextPlan = map.Groups.Any(group => group.IsMoving) ? TimeSpan.Zero : node.Now + IdleInterval;
        var next = Plan(map, out _);
        if (!ReferenceEquals(next, map))
        {
            _nextPlan = TimeSpan.Zero;
            _askedInTerm = term;
            node.Emit(new ChangeMap(map, next));
        }
    }

    /// <param name="failure">Why the request has failed, or null.</param>
    public void OnEnded(string? failure)
    {
        _readInTerm = failure is null ? _askedInTerm!.Value : Term.Zero;
        _askedInTerm = null;
        _failure = failure;
        if (failure is not null)
        {
            _nextPlan = node.Now + IdleInterval;
        }
    }

    /// <summary>
    /// Returns what the planner holds back, and why. It plans again, so that the answer fits a change that was committed a moment ago.
    /// </summary>
    public IReadOnlyList<string> WaitsOf(PlacementMap map)
    {
        var next = Plan(map, out var waits);
        return _failure is not null && !ReferenceEquals(next, map) ? [$"the placement cannot be changed: {_failure}", .. waits] : waits;
    }

    public RegionFacts Facts() => Facts(ownHeartbeat(), inCluster: new HashSet<NodeId>());

    private PlacementMap Plan(PlacementMap map, out IReadOnlyList<string> waits)
    {
        var own = ownHeartbeat();
        List<Heartbeat> heartbeats = [own, .. node.Peers.All.Select(peer => peer.Heartbeat)];
        var planner = new Planner(Facts(own, node.Peers.InCluster()), node.Options);
        var next =
            planner.Plan(map, heartbeats.SelectMany(heartbeat => heartbeat.Settled), heartbeats.SelectMany(heartbeat => heartbeat.Dropped));
        waits = planner.BlockedMoves;
        return next;
    }

    private RegionFacts Facts(Heartbeat own, IReadOnlySet<NodeId> inCluster)
    {
        var facts = node.Peers.All.ToDictionary(peer => peer.Id, peer => NodeInfo.Of(peer.Location, peer.IsUp, peer.Heartbeat) with
        {
            DownFor = peer.IsUp ? TimeSpan.Zero : node.Now - peer.Since,
            LatestFormat = peer.LatestFormat,

            // A node that has accepted a map has the right extractor.
            IsClusterMember = inCluster.Contains(peer.Id) && peer.Heartbeat.MapVersion > 0,
        });
        facts[node.Self] = NodeInfo.Of(node.Peers.OwnLocation, isUp: true, own) with { LatestFormat = node.Peers.OwnFormat };
        return new RegionFacts(facts);
    }
}

using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Node;

/// <summary>Runs the planner while this node leads the placement group, and commits its changes one after the other.</summary>
internal sealed class PlacementLeader(
    IActorRef self, NodeSetup setup, PeerNodes peers, LeaderDuties duties, PlacementClient client, ILoggingAdapter log)
{
    /// <summary>Planning reads the whole map, so an idle region does it less often than one with moves.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private Term _readInTerm;
    private TimeSpan _nextPlan;
    private bool _isBusy;

    public void OnTick(PlacementMap map, Replica? replica)
    {
        if (_isBusy || duties.IsStopping || replica?.State is not { Role: RaftRole.Leader, Term: var term } || peers.Now < _nextPlan)
        {
            return;
        }

        // The previous leader may have died after a commit, and before it told anybody.
        if (_readInTerm != term)
        {
            Begin(() => client.ReadAsync(map), term);
            return;
        }

        _nextPlan = map.Groups.Any(group => group.IsMoving) ? TimeSpan.Zero : peers.Now + IdleInterval;
        var facts = Facts();
        var settled = peers.All.SelectMany(peer => peer.Beat.Settled).Select(move => new SettledMove(move.Group, move.Newest));
        var next = new Planner(facts, setup.Options.ReplaceAfter, setup.Options.MaxMoves).Plan(map, settled.Concat(duties.Settled));
        if (!ReferenceEquals(next, map))
        {
            _nextPlan = TimeSpan.Zero;
            Begin(() => client.ChangeAsync(map, next), term);
        }
    }

    /// <summary>Returns the committed map, or null.</summary>
    public PlacementMap? OnEnded(PlanEnded ended)
    {
        _isBusy = false;
        _readInTerm = ended.Failure is null ? ended.Term : Term.Zero;
        if (ended.Failure is { } failure)
        {
            _nextPlan = peers.Now + IdleInterval;
            log.Warning("{Region}: the placement cannot be changed at the moment. {Why}", setup.Name, failure.Message);
        }

        return ended.Map;
    }

    private void Begin(Func<Task<PlacementMap>> request, Term term)
    {
        _isBusy = true;
        Task.Run(request).PipeTo(
            self, success: map => new PlanEnded(term, map, Failure: null), failure: cause => new PlanEnded(term, Map: null, cause));
    }

    private Dictionary<NodeId, NodeFacts> Facts()
    {
        var members = peers.Cluster.Others();
        var facts = peers.All.ToDictionary(peer => peer.Id, peer => new NodeFacts($"{peer.Address}", peer.IsUp)
        {
            DownFor = peer.IsUp ? TimeSpan.Zero : peers.Now - peer.Since,

            // A node that has accepted a map has the right number of groups.
            IsClusterMember = members.Contains(peer.Address) && peer.Beat.MapVersion > 0,
            IsStopping = peer.Beat.IsStopping,
            RulesVersion = peer.Beat.RulesVersion,
        });
        facts[setup.Self] = new NodeFacts($"{peers.Cluster.Self}", IsUp: true) { RulesVersion = setup.RulesVersion };
        return facts;
    }
}

internal sealed record PlanEnded(Term Term, PlacementMap? Map, Exception? Failure) : IDeadLetterSuppression;

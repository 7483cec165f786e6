using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Client;

/// <summary>
/// This node's client of one group: its session, its calls and the leader that it knows. It never probes. Without a leader it asks any
/// replica, and the rejection names the leader.
/// </summary>
internal sealed class GroupCalls : IServerView
{
    private readonly int _group;
    private readonly RegionClient _region;
    private readonly RaftClientSettings _settings;
    private readonly EntityShares _shares;
    private readonly int _maxSubscribers;

    /// <summary>The node that last got calls for the leader.</summary>
    private NodeId? _target;
    private int _guesses;
    private int _subscribers;

    public GroupCalls(int group, RegionClient region, LinkSetup setup)
    {
        _group = group;
        _region = region;
        _settings = setup.ClientSettings;
        _shares = new EntityShares(group, _settings.MaxPendingRequests);
        _maxSubscribers = setup.Settings.MaxWaitingQueries;

        // The shares limit the calls for entities. Each subscriber has a call too, which must not take their room.
        var limit = Math.Min((long)_settings.MaxPendingRequests + _maxSubscribers, int.MaxValue);
        var settings = _settings with { MaxPendingRequests = (int)limit };

        // An answer for this node's previous process must not match a call of this one.
        Calls = new PendingCalls(settings, this, () => region.Peers.Now) { LastId = Random.Shared.NextInt64(SessionLimits.HighestId / 2) };
    }

    public PendingCalls Calls { get; }

    public KnownLeader Leader { get; private set; } = NoLeader();

    public string? WhyNobody => _region.WaitReason();

    public bool AreAllForeign => false;

    private PeerNodes Peers => _region.Peers;

    private IEnumerable<NodeId> Nodes => _region.Map?[_group].Replicas.Select(replica => replica.Node) ?? [];

    private NodeId? LeaderNode =>
        Leader is { Path: not null, Id: { } leader } && NodeId.In(leader.Value) is var node && Peers.IsUp(node) ? node : null;

    public void Add(Call call)
    {
        if (EntityOf(call) is { } entity)
        {
            if (_shares.Admit(entity) is { } why)
            {
                Calls.Reject(call, why);
                return;
            }

            call.Flow = entity.GetHashCode(StringComparison.Ordinal);
            call.Ended = () => _shares.Release(entity);
        }
        else if (IsFromSubscriber(call))
        {
            if (_subscribers == _maxSubscribers)
            {
                var why = $"this node has {_subscribers} subscribers of group {_group}. Raise akka-raft.max-waiting-queries";
                Calls.Reject(call, why);
                return;
            }

            _subscribers++;
            call.Ended = () => _subscribers--;
        }

        Calls.Add(call);
    }

    public void SendWaiting(TimeSpan now)
    {
        Calls.StartQueued(now);
        if (Calls.Waiting.Count == 0 || _region.Map is null)
        {
            return;
        }

        Calls.ProbeFrameIfNeeded();
        Calls.OpenSessionIfNeeded();
        var target = LeaderNode ?? Guess();
        List<ClientRequest> forLeader = [];
        Calls.SendWaiting(call => TrySend(call, target, now, forLeader));
        if (forLeader.Count > 0)
        {
            _target = target;
            foreach (var message in ClientMessage.Split(forLeader, _settings.MaxBatchBytes, clusterId: "", history: 0))
            {
                _region.Outbox.Add(target!.Value, _group, message);
            }
        }
    }

    /// <summary>Fails the calls that have expired, and asks the servers about those that are overdue.</summary>
    public void OnTick(TimeSpan now)
    {
        Calls.Expire(now);
        Calls.StartQueued(now);
        foreach (var overdue in Calls.TakeOverdue(now).GroupBy(call => new NodeId(call.Node)))
        {
            foreach (var check in PendingCalls.ChecksOf(overdue))
            {
                _region.Outbox.Add(overdue.Key, _group, check);
            }
        }

        if (LeaderNode is { } leader && Calls.TakeShedReport() is { } report)
        {
            _region.Outbox.Add(leader, _group, report);
        }
    }

    public void OnAnswers(Answers answers, TimeSpan now)
    {
        foreach (var answer in answers.Items)
        {
            var isFromLeader = answer is ResultAnswer && Calls.IsForLeader(answer.Id);
            if (isFromLeader && (Leader.Path is null || Leader.Term < answers.Term))
            {
                Leader.Learn(answers.Server, answers.Term, answers.Server, answers.Server.Value, []);
            }

            Calls.OnAnswer(answers, answer, now);
        }
    }

    /// <summary>Learns the leader from the replica on this node. Calls that are backing off need not wait any longer.</summary>
    public void OnLeader(ServerId replica, Term term, ServerId leader)
    {
        Leader.Learn(replica, term, leader, leader.Value, []);
        Calls.EndBackoffs();
    }

    /// <summary>
    /// Gives up on the calls that were sent to a node that is now unreachable. Those that are safe to repeat wait again. The node need not
    /// be the last target: a subscriber goes on waiting at a former leader.
    /// </summary>
    public void OnLinksChanged()
    {
        if (_target is { } target && !Peers.IsUp(target))
        {
            _target = null;
        }

        Calls.Abandon(call => !Peers.IsUp(new NodeId(call.Node)));
    }

    /// <summary>
    /// Gives up on the queries that wait at a replica that the placement no longer has. A deleted replica never answers them.
    /// </summary>
    public void OnPlacement(GroupPlacement placement) =>
        Calls.Abandon(call => call.WaitsAtServer && placement.On(new NodeId(call.Node)) is null);

    /// <summary>Forgets the leader, and stops waiting for the calls that were sent to a leader.</summary>
    /// <remarks>The survivor of a recovery may have a lower term than the lost leader, and would never count as its successor.</remarks>
    public void OnNewHistory()
    {
        Calls.Abandon(call => call.NeedsLeader);
        Leader = NoLeader();
    }

    public void OnFailure(Answers answers, FailureAnswer answer) =>
        Leader.Learn(answers.Server, answer.Failure.Term, answer.Failure.Leader, answer.Failure.Leader?.Value, answer.UnresponsiveMembers);

    /// <summary>Puts a rejection into words that suit a region.</summary>
    /// <remarks>The callers of a region do not choose the server, so they cannot ask another one.</remarks>
    public Rejection Explain(Rejection rejected, ServerId server) => rejected.Reason switch
    {
        RejectionReason.NotAMember =>
            rejected.Explain($"{server} has no running replica of group {_group}. One may be starting or moving, so try again"),
        RejectionReason.Unhealthy =>
            rejected.Explain($"{server} is unhealthy, so it cannot serve group {_group}. Try again, and check the region's status"),
        RejectionReason.NotCaughtUp => rejected.Explain($"{server} has not applied the requested index yet. Try again"),
        _ => rejected.Explain(server),
    };

    public RequestDiagnostics Diagnostics(TimeSpan askedAt, TimeSpan now)
    {
        var silent = Nodes.Where(node => !Peers.IsUp(node)).ToList();
        return new RequestDiagnostics(Leader.LastAnswer, Leader.Term, Leader.Id, [.. silent.Select(node => $"{node}")], now - askedAt)
        {
            ConnectionFailures = Peers.Dials.Explain(silent.Select(Peers.AddressOf).OfType<Akka.Actor.Address>()),
        };
    }

    private static KnownLeader NoLeader() => new(new HistoryChoice(timeout: TimeSpan.Zero));

    private static bool IsFromSubscriber(Call call) => call.Request is QueryRequest
    {
        Query: { SerializerId: RaftMessageSerializer.Id, Manifest: RaftMessageSerializer.ReadEventsManifest },
    };

    private static string? EntityOf(Call call) =>
        call.Payload is { SerializerId: EntityPayload.SerializerId } payload ? EntityPayload.Unwrap(payload).Id : null;

    /// <summary>Sends a call, or adds it to the batch for the leader. Returns false if the call must keep waiting.</summary>
    private bool TrySend(Call call, NodeId? target, TimeSpan now, List<ClientRequest> forLeader)
    {
        if (call.IsCanceled)
        {
            call.Fail(cause: null);
            return true;
        }

        var node = call.NeedsLeader ? target : NodeToRead(call, target);
        if (node is null || call.Backoff.Until > now || !Calls.TryPrepare(call))
        {
            return false;
        }

        call.Node = node.Value.Value;
        if (call.NeedsLeader)
        {
            forLeader.Add(Calls.BeginAttempt(call, now, path: null));
            return true;
        }

        var request = Calls.BeginAttempt(call, now, $"{node}");
        _region.Outbox.Add(node.Value, _group, request is ServerRequest ? request : new ClientMessage(request));
        return true;
    }

    /// <summary>Chooses the node for a read. A read that needs no leader goes to the replica on this node first.</summary>
    private NodeId? NodeToRead(Call call, NodeId? leader)
    {
        if (call.ContactPath is { } contact)
        {
            return NodeId.In(contact);
        }

        return call.Attempt.Count == 0 && Nodes.Contains(_region.Self) ? _region.Self : leader;
    }

    /// <summary>Tries the reachable replicas in turn, beginning with the preferred leader.</summary>
    private NodeId? Guess()
    {
        var reachable = Nodes.Where(Peers.IsUp).ToList();
        if (reachable.Count == 0)
        {
            return null;
        }

        // The turn passes only once the previous guess has been used.
        if (_target == reachable[_guesses % reachable.Count])
        {
            _guesses = (_guesses + 1) % reachable.Count;
        }

        return reachable[_guesses % reachable.Count];
    }
}

using AkkaRaft.Client;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Client;

/// <summary>Sends the calls of a node or a proxy to all groups. It visits only the groups that have calls.</summary>
internal sealed class RegionClient(
    LinkSetup setup, PeerNodes peers, Outbox outbox, Func<int, LocalReplica?> replicaOf, Func<string?> waitReason)
{
    private readonly Dictionary<int, GroupCalls> _groups = [];
    private readonly HashSet<GroupCalls> _active = [];

    /// <summary>The groups that may have something to send now.</summary>
    private readonly HashSet<GroupCalls> _due = [];
    private readonly CommandBatcher _batcher = new(setup.Options.MaxCommandDelay);

    public PeerNodes Peers => peers;

    public Outbox Outbox => outbox;

    public NodeId Self => setup.Self;

    /// <summary>Null while the node is in no region, or in one that has stopped. Calls then wait until they time out.</summary>
    public PlacementMap? Map { get; private set; }

    /// <summary>Whether a call is backing off, or has no node to go to. Call <see cref="Retry"/> soon.</summary>
    public bool NeedsRetry { get; private set; }

    /// <summary>When to call <see cref="SendDue"/> at the latest, from now; null if no command is held back.</summary>
    public TimeSpan? NextBatchIn { get; private set; }

    public string? WaitReason() => waitReason();

    public void OnMap(PlacementMap? map)
    {
        foreach (var (_, group) in _groups.Where(pair => Map is not null && Map.HistoryOf(pair.Key) != map?.HistoryOf(pair.Key)))
        {
            group.OnNewHistory();
            _due.Add(group);
        }

        Map = map;
        if (map is null)
        {
            return;
        }

        foreach (var (number, group) in _groups.Where(pair => _active.Contains(pair.Value)))
        {
            group.OnPlacement(map[number]);
            _due.Add(group);
        }
    }

    public void Add(Call call)
    {
        // Queries write nothing, and the placement must not wait for the load that it may be about to move.
        if (call.IsCommand && call.Group != RegionGroup.Placement)
        {
            _batcher.Hold(call);
        }
        else
        {
            PassToGroup(call);
        }
    }

    public void OnAnswer(NodeId from, int number, object message)
    {
        if ((message as Answers)?.Confirm() is { } receipt)
        {
            Outbox.Add(from, number, receipt);
        }

        if (!_groups.TryGetValue(number, out var group))
        {
            return;
        }

        if (message is Answers answers)
        {
            group.OnAnswers(answers, peers.Now);
        }
        else
        {
            group.Calls.OnStatus((StatusAnswer)message);
        }

        _due.Add(group);
    }

    public void OnReplicaChanged(LocalReplica replica)
    {
        if (replica.State is { Leader: { } leader } state && _groups.TryGetValue(replica.Group, out var group))
        {
            group.OnLeader(replica.Id.Name, state.Term, leader);
            _due.Add(group);
        }
    }

    public void OnLinksChanged()
    {
        foreach (var group in _active)
        {
            group.OnLinksChanged();
            _due.Add(group);
        }
    }

    /// <inheritdoc cref="PendingCalls.OnHistoryLost" />
    public void OnHistoryLost(string why)
    {
        foreach (var group in _active)
        {
            group.Calls.OnHistoryLost(why);
        }
    }

    public void OnTick()
    {
        var now = peers.Now;
        _batcher.ForgetEnded();
        _active.RemoveWhere(group => group.Calls.Count == 0);
        foreach (var group in _active)
        {
            group.OnTick(now);
        }

        Retry();
    }

    public void Retry()
    {
        NeedsRetry = false;
        _due.UnionWith(_active.Where(group => group.Calls.Waiting.Count > 0));
    }

    /// <summary>
    /// Sends the batch that is due, and the calls that wait in the groups. Call this after each message of the node's actor.
    /// </summary>
    public void SendDue()
    {
        if (_due.Count == 0 && !_batcher.IsHolding)
        {
            return;
        }

        var now = peers.Now;
        if (_batcher.IsHolding)
        {
            PassToGroups(_batcher.TakeIfDue(now));
            NextBatchIn = _batcher.IsHolding ? _batcher.TimeLeft(now) : null;
        }

        foreach (var group in _due)
        {
            group.SendWaiting(now);
            NeedsRetry |= group.Calls.Waiting.Count > 0;
        }

        _due.Clear();
    }

    public void FailAll()
    {
        PassToGroups(_batcher.Take(peers.Now));
        foreach (var group in _active)
        {
            group.Calls.FailAll();
        }
    }

    private void PassToGroups(IReadOnlyList<Call> batch)
    {
        foreach (var call in batch)
        {
            PassToGroup(call);
        }
    }

    private void PassToGroup(Call call)
    {
        if (!_groups.TryGetValue(call.Group, out var group))
        {
            group = new GroupCalls(call.Group, this, setup);
            _groups.Add(call.Group, group);
            if (replicaOf(call.Group) is { } replica)
            {
                OnReplicaChanged(replica);
            }
        }

        group.Add(call);
        _active.Add(group);
        _due.Add(group);
    }
}

using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Requests;

namespace AkkaRaft.Server.Monitoring;

internal sealed record TimeEntryDue : IMonitorMessage;

/// <summary>
/// Advances the clock of an <see cref="ITimedStateMachine"/> by proposing a TimeEntry periodically while it needs one. The clock counts
/// only the time during which this server is the leader.
/// </summary>
internal sealed class ReplicatedTime(RaftSettings settings, ServerContext server, PendingRequests pending)
{
    private bool _isNeeded;
    private bool _timerIsSet;
    private TimeSpan? _proposedUpTo;
    private bool _isPending;

    public void OnRoleChanged() => _proposedUpTo = null;

    public void Update(bool isNeeded)
    {
        _isNeeded = isNeeded;
        if (!_isNeeded || server.Role != RaftRole.Leader)
        {
            _proposedUpTo = null;
            return;
        }

        _proposedUpTo ??= server.Now;
        if (!_timerIsSet)
        {
            _timerIsSet = true;
            server.StartTimer(nameof(TimeEntryDue), new TimeEntryDue(), settings.TimeEntryInterval);
        }
    }

    public IReadOnlyList<RaftInput> OnDue()
    {
        _timerIsSet = false;
        Update(_isNeeded);
        if (_proposedUpTo is not { } from || _isPending)
        {
            return [];
        }

        var now = server.Now;
        _isPending = true;
        _proposedUpTo = now;
        var id = pending.Add(new OwnRequest(failure => OnEnded(from, failure)));
        var entry = new TimeEntry(now - from) { Part = TimedPart.StateMachine };
        return [new Propose(now, [new Proposal(id, entry, Forwarded: true)])];
    }

    private void OnEnded(TimeSpan from, RequestFailure? failure)
    {
        _isPending = false;

        // A rejected entry never entered the log, so carry its elapsed time over to the next entry.
        if (failure is Rejection && _proposedUpTo is not null)
        {
            _proposedUpTo = from;
        }
    }
}

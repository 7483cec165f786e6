namespace AkkaRaft.Requests;

/// <summary>
/// Proposes time entries, one at a time, while sessions or the state machine need them. Only time that passes during this server's
/// leadership counts.
/// </summary>
internal sealed class ReplicatedTime(RaftSettings settings, ServerCore server, PendingRequests pending)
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
            server.StartTimer(TimeEntryDue.Instance, TimeEntryDue.Instance, settings.TimeEntryInterval);
        }
    }

    public void OnDue()
    {
        _timerIsSet = false;
        Update(_isNeeded);
        if (_proposedUpTo is not { } from || _isPending)
        {
            return;
        }

        var id = pending.Add(new OwnRequest(failure => OnEnded(from, failure)));
        var now = server.Now;
        (_isPending, _proposedUpTo) = (true, now);
        server.Step(new Propose(now, [new Proposal(id, new TimeEntry(now - from), Forwarded: true)]));
    }

    /// <summary>If the entry was never appended, the next one includes its time.</summary>
    private void OnEnded(TimeSpan from, RequestFailure? failure)
    {
        _isPending = false;
        if (failure is Rejected && _proposedUpTo is not null)
        {
            _proposedUpTo = from;
        }
    }
}

internal sealed class TimeEntryDue : IMonitorMessage
{
    public static readonly TimeEntryDue Instance = new();
}

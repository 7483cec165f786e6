namespace AkkaRaft.Requests;

/// <summary>
/// Proposes time entries, one at a time, while sessions or the state machine need them. Only time that passes during this server's
/// leadership counts.
/// </summary>
internal sealed class ReplicatedTime(RaftSettings settings, IServerPort server)
{
    private bool _isNeeded;
    private bool _timerIsSet;
    private TimeSpan? _proposedUpTo;
    private (RequestId Id, TimeSpan From)? _pending;

    public void OnRoleChanged() => _proposedUpTo = null;

    public void NoteNeed(bool isNeeded) => _isNeeded = isNeeded;

    public void Update()
    {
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
        Update();
        if (_proposedUpTo is not { } from || _pending is not null)
        {
            return;
        }

        var id = server.NextRequest();
        var now = server.Now;
        _pending = (id, from);
        _proposedUpTo = now;
        server.Step(new Propose(server.Now, [new Proposal(id, new TimeEntry(now - from), Forwarded: true)]));
    }

    /// <summary>Returns false for any other request. If the entry was never appended, the next one includes its time.</summary>
    public bool End(RequestId id, bool entered)
    {
        if (_pending is not { } pending || pending.Id != id)
        {
            return false;
        }

        if (!entered && _proposedUpTo is not null)
        {
            _proposedUpTo = pending.From;
        }

        _pending = null;
        return true;
    }
}

internal sealed class TimeEntryDue
{
    public static readonly TimeEntryDue Instance = new();
}

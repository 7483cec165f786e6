namespace AkkaRaft.Core.Engine;

/// <summary>
/// The election timeout. A heartbeat only moves the deadline. The underlying timer is set again only when it has fired early or would fire
/// late.
/// </summary>
internal sealed class ElectionTimer(ServerState state, SeededRandom random)
{
    private TimeSpan? _due;
    private TimeSpan? _hurriedUntil;

    public TimeSpan Deadline { get; private set; }

    public bool IsSet => _due is not null;

    /// <summary>True for one election timeout after the leader disconnects. Elections use shorter timeouts during that time.</summary>
    public bool IsHurried => state.Now < _hurriedUntil;

    public void Reset()
    {
        _hurriedUntil = null;
        AwaitWholeTimeout();
    }

    public void AwaitWholeTimeout() =>
        SetDeadline(state.Now + random.Between(state.Options.ElectionTimeoutMin, state.Options.ElectionTimeoutMax));

    public void Hurry(TimeSpan least, TimeSpan spread)
    {
        _hurriedUntil = state.Now + state.Options.ElectionTimeoutMin;
        var deadline = state.Now + random.Between(least, least + spread);
        if (deadline < Deadline)
        {
            SetDeadline(deadline);
        }
    }

    /// <summary>
    /// Sets the timeout for a campaign. Just after the leader disconnects, voters that have not noticed yet will refuse to vote, so a short
    /// timeout is used to retry sooner.
    /// </summary>
    public void AwaitOutcome()
    {
        if (IsHurried)
        {
            SetDeadline(state.Now + random.Between(2 * state.Options.HeartbeatInterval, 4 * state.Options.HeartbeatInterval));
        }
        else
        {
            Reset();
        }
    }

    public void SetDeadline(TimeSpan deadline)
    {
        Deadline = deadline;
        if (_due is null || _due > deadline)
        {
            _due = deadline;
            state.Emit(new SetTimer(RaftTimer.Election, deadline - state.Now));
        }
    }

    public void Postpone(TimeSpan deadline) => Deadline = deadline;

    public void Fired() => _due = null;
}

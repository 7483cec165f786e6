namespace AkkaRaft.Core.Roles;

/// <summary>A moving deadline. The shell's timer is set again only if it fires early or would fire late, not on each heartbeat.</summary>
internal sealed class ElectionTimer(StepContext step, RaftOptions options, SeededRandom random)
{
    private TimeSpan? _due;
    private TimeSpan? _hurriedUntil;

    public TimeSpan Deadline { get; private set; }

    /// <summary>Timeouts are shortened for one election timeout after the leader disconnects.</summary>
    public bool IsHurried => step.Now < _hurriedUntil;

    public void Reset()
    {
        _hurriedUntil = null;
        SetDeadline(step.Now + random.Between(options.ElectionTimeoutMin, options.ElectionTimeoutMax));
    }

    public void Hurry(TimeSpan least, TimeSpan spread)
    {
        _hurriedUntil = step.Now + options.ElectionTimeoutMin;
        var deadline = step.Now + random.Between(least, least + spread);
        if (deadline < Deadline)
        {
            SetDeadline(deadline);
        }
    }

    /// <summary>When hurried, retries soon: the vote may have split, or voters may not have noticed the disconnect yet.</summary>
    public void AwaitOutcome()
    {
        if (IsHurried)
        {
            SetDeadline(step.Now + random.Between(2 * options.HeartbeatInterval, 4 * options.HeartbeatInterval));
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
            step.Emit(new SetTimer(RaftTimer.Election, deadline - step.Now));
        }
    }

    public void Postpone(TimeSpan deadline) => Deadline = deadline;

    public void Fired() => _due = null;

    public bool CheckDeadline()
    {
        if (step.Now >= Deadline)
        {
            return true;
        }

        SetDeadline(Deadline);
        return false;
    }
}

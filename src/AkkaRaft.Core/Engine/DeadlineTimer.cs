namespace AkkaRaft.Core.Engine;

/// <summary>
/// One timer for all deadlines that concern the state machine. The server checks these deadlines after every input, so the timer only has
/// to cause an input. Each check asks for the deadline timer again.
/// </summary>
internal sealed class DeadlineTimer(ServerState state)
{
    /// <summary>
    /// Deadlines that are derived from two clocks move a little from input to input. That is no reason to set the timer again.
    /// </summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(1);

    private TimeSpan? _at;

    /// <summary>
    /// The longest delay of the timer. A deadline that is further away is approached in steps, which also follows a wall clock that is set
    /// forward.
    /// </summary>
    private TimeSpan LongestDelay => TimeSpan.FromSeconds(state.Options.Sleeps ? 30 : 1);

    /// <summary>Returns whether a time has come. If not, makes sure that the server gets an input by then.</summary>
    public bool IsDueElseSet(TimeSpan deadline) => HasElapsedElseSet(deadline - state.Now);

    /// <summary>Returns whether no time is left of a delay. If some is, makes sure that the server gets an input by its end.</summary>
    public bool HasElapsedElseSet(TimeSpan delay)
    {
        if (delay <= TimeSpan.Zero)
        {
            return true;
        }

        FireIn(delay);
        return false;
    }

    public void FireIn(TimeSpan delay)
    {
        var after = delay < LongestDelay ? delay : LongestDelay;
        if (_at is not { } pending || state.Now + after < pending - Tolerance)
        {
            _at = state.Now + after;
            state.Emit(new SetTimer(RaftTimer.Deadline, after));
        }
    }

    public void Fired() => _at = null;
}

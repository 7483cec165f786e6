using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>What a server needs to know about its replicated state, as of the last applied entry.</summary>
internal sealed record StateSummary
{
    /// <summary>
    /// How many timers the leader fires at once. It is below the limit on uncommitted entries, to leave room for commands.
    /// </summary>
    internal const int MaxDueTimers = 512;

    /// <summary>The state before the first entry.</summary>
    public static readonly StateSummary Initial = new();

    /// <summary>The active version of the state machine.</summary>
    public int StateMachineVersion { get; init; } = 1;

    /// <summary>The index of the last successful command or restored snapshot, or 0.</summary>
    public LogIndex LastCommand { get; init; }

    /// <summary>The last entry that has run the user's code, or the index of the restored snapshot, or 0.</summary>
    public LogIndex LastChange { get; init; }

    /// <summary>The index of the last <see cref="CompareStates"/> entry since the state was restored, or 0.</summary>
    public LogIndex LastCompared { get; init; }

    /// <summary>The last comparison since the state was restored whose <see cref="DigestEntry"/> is applied, or 0.</summary>
    public LogIndex LastRecorded { get; init; }

    /// <summary>The last entry since the state was restored with which an operator has vouched for the leader's state, or 0.</summary>
    public LogIndex LastAccepted { get; init; }

    /// <summary>The build of the leader whose entries were applied last, or 0.</summary>
    public long LeaderBuildId { get; init; }

    /// <summary>The last entry that was skipped, or 0.</summary>
    public LogIndex LastSkipped { get; init; }

    /// <summary>Whether the state machine has a deadline on its own clock (<see cref="Log.TimedPart.StateMachine"/>).</summary>
    public bool NeedsTime { get; init; }

    /// <summary>The number of open sessions.</summary>
    public int Sessions { get; init; }

    /// <summary>When sessions can expire.</summary>
    public SessionDeadlines SessionDeadlines { get; init; }

    /// <summary>The latest time in the applied entries, in UTC.</summary>
    public DateTime Now { get; init; }

    /// <summary>The number of pending timers.</summary>
    public int Timers { get; init; }

    /// <summary>When the first timer is due, in UTC; null if there is none.</summary>
    public DateTime? FirstDue { get; init; }

    /// <summary>The number of timers that are due at <see cref="Now"/>, up to the number that a leader fires at once.</summary>
    public int DueTimers { get; init; }

    /// <summary>The last entry whose timer was skipped, or 0.</summary>
    public LogIndex LastFailedTimer { get; init; }

    /// <summary>The timers whose commands keep failing, or null if there are none.</summary>
    public FailingTimers? FailingTimers { get; init; }

    /// <summary>The position of the last event, or 0.</summary>
    public long LastEvent { get; init; }

    /// <inheritdoc cref="EventLog.OldestHandledAt" />
    public DateTime? OldestHandledEventAt { get; init; }

    /// <summary>The registered event handlers, sorted by name.</summary>
    public IReadOnlyList<HandlerProgress> Handlers { get; init; } = [];

    /// <inheritdoc cref="CommandContext.IsHeld" />
    public bool IsHeld { get; init; }
}

/// <summary>When sessions can expire. Both values are null if there are none.</summary>
/// <param name="IdleExpiresIn">The replicated time that is left to the first idle session.</param>
/// <param name="ShortestActiveTimeout">The shortest timeout of the sessions that were used since time last advanced.</param>
internal readonly record struct SessionDeadlines(TimeSpan? IdleExpiresIn, TimeSpan? ShortestActiveTimeout)
{
    internal SessionDeadlines WithIdle(TimeSpan left) => IdleExpiresIn < left ? this : this with { IdleExpiresIn = left };

    internal SessionDeadlines WithActive(TimeSpan timeout) =>
        ShortestActiveTimeout < timeout ? this : this with { ShortestActiveTimeout = timeout };
}

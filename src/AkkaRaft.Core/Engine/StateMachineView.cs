using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Engine;

/// <summary>What the protocol knows about its state machine, which runs on another thread and reports with <see cref="Applied"/>.</summary>
internal sealed class StateMachineView(ServerState state, StateMachineProfile profile)
{
    private readonly LeaderClock _clock = new();

    public StateMachineProfile Profile => profile;

    /// <summary>The last applied entry. Unlike lastApplied, it moves back if a rebuild of the state fails before its end.</summary>
    public LogIndex UpTo { get; private set; }

    public StateSummary Summary { get; private set; } = StateSummary.Initial;

    /// <summary>The end of the log when the role or the leader last changed.</summary>
    public LogIndex InheritedUpTo { get; set; }

    /// <summary>Whether the entries of earlier leaders are applied.</summary>
    public bool IsCurrent => UpTo >= InheritedUpTo;

    /// <summary>Whether the user's code has run since the last digest, and since the snapshot that the state came from.</summary>
    public bool HasUncheckedChanges => Summary.LastChange > LogIndex.Max(Summary.LastRecorded, state.Commits.ApplyBase);

    /// <summary>The server's wall clock at the current input.</summary>
    public DateTime UtcNow { get; set; }

    /// <summary>Whether a majority's clocks disagree with this leader's.</summary>
    public bool DoubtsClock => profile.UsesTime && Clocks.Bound(UtcNow) != UtcNow;

    /// <summary>The time for a new entry.</summary>
    public DateTime EntryTime => _clock.Read(Clocks.Bound(UtcNow), state.Now);

    /// <summary>The first handler whose backlog has reached the limit, or null.</summary>
    public HandlerProgress? OverloadedHandler { get; private set; }

    /// <summary>
    /// The last entry that a leader is known to have applied or skipped. A follower may still lack those skips.
    /// </summary>
    public LogIndex LeaderApplied => LogIndex.Max(state.Commits.LastOutcome, LogIndex.Max(profile.Mark.Applied, state.LeaderApplied));

    /// <summary>When the state machine last reached a comparison; null if it has not since the start.</summary>
    public TimeSpan? ComparedAt { get; private set; }

    /// <summary>The last digest that it has computed, or null.</summary>
    public StateDigested? Digest { get; private set; }

    /// <summary>How long that digest took.</summary>
    public TimeSpan DigestTime { get; private set; }

    /// <summary>The wall clock for a message to a leader or a candidate.</summary>
    public DateTime ClockToSend => UtcNow;

    /// <summary>The wall clocks of the other members.</summary>
    public PeerClocks Clocks { get; } = new(state);

    public bool IsOtherBuild(long buildId) => buildId != profile.BuildId && buildId != 0;

    /// <summary>Adds what a leader records with a batch of new entries: the last known outcome, and the time.</summary>
    public void Stamp(List<LogEntry> batch)
    {
        // A new leader repeats the index, because the entry that had it may have been truncated.
        var applied = state.Commits.LastOutcome;
        if (profile.BuildId != 0 && (applied > state.LeaderApplied || batch[0].Payload is NoOp))
        {
            batch[0] = batch[0] with { LeaderApplied = applied };
        }

        if (!profile.UsesTime)
        {
            // This time is for those who read the log, so it may go back when a wrong clock is corrected. It is still bounded, because a
            // later version of the state machine may use the time, and would begin with the latest one in the log.
            batch[0] = batch[0] with { Time = Clocks.Bound(UtcNow) };
        }
        else if (batch.FindIndex(NeedsTime) is >= 0 and var first)
        {
            batch[first] = batch[first] with { Time = EntryTime };
        }
    }

    public void OnApplied(Applied applied)
    {
        UpTo = applied.UpTo;
        if (applied.State.LastCompared > Summary.LastCompared)
        {
            ComparedAt = state.Now;
        }

        Summary = applied.State;
        _clock.Observe(Summary.Now, state.Now);
        OverloadedHandler = Summary.Handlers.Count == 0
            ? null
            : Summary.Handlers.FirstOrDefault(handler => handler.BacklogBytes >= profile.MaxEventBacklogBytes);
    }

    public void OnDigested(StateDigested digest)
    {
        Digest = digest;
        DigestTime = state.Now - ComparedAt ?? TimeSpan.Zero;
    }

    /// <summary>Whether an entry can run code that needs the time. A migration may start timers.</summary>
    private static bool NeedsTime(LogEntry entry) => entry.Payload is Command or SessionCommand or FireTimer or ActivateVersion;
}

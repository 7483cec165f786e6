using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>Decides when a leader discards the handled events that have reached <see cref="StateMachineProfile.MaxEventAge"/>.</summary>
/// <remarks>
/// The decision is an entry, so it needs no command to advance the time, and no follower's clock matters. The leader's own clock is bounded
/// by the majority's.
/// </remarks>
internal sealed class EventExpiry(ServerState state, IOwnEntries log)
{
    /// <summary>
    /// The time between choosing the events and discarding them. The subscriber of one entity learns the latest position only when its read
    /// times out, which takes half as long. This also limits the entries to one per minute.
    /// </summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private (ExpireEvents Entry, TimeSpan At)? _planned;

    /// <summary>Until this entry is applied, the state still has its events.</summary>
    private LogIndex _lastEntry;

    private StateMachineView Machine => state.Machine;

    public void AppendDue()
    {
        _planned ??= Plan();
        if (_planned is var (entry, at) && state.DeadlineTimer.IsDueElseSet(at) && log.TryAppend(entry))
        {
            _planned = null;
            _lastEntry = state.Log.LastIndex;
        }
    }

    private (ExpireEvents Entry, TimeSpan At)? Plan()
    {
        var mayAppend = state.Configuration.Format >= ClusterFormat.EventExpiry && Machine.UpTo >= _lastEntry;
        if (!mayAppend || Machine.Summary.OldestHandledEventAt is not { } oldest)
        {
            return null;
        }

        var now = Machine.EntryTime;
        var maxAge = Machine.Profile.MaxEventAge;
        return state.DeadlineTimer.HasElapsedElseSet(TimerTable.Add(oldest, maxAge) - now)
            ? (new ExpireEvents(now - maxAge, Machine.Summary.LastEvent), state.Now + Grace)
            : null;
    }
}

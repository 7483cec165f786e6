using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// Puts the state from which a leader answers its clients into the log. It appends <see cref="CompareStates"/>, at which all servers
/// compute their digests, and then its own in a <see cref="DigestEntry"/>. Commands keep flowing in between.
/// </summary>
internal sealed class Comparisons(ServerState state, ProgressTracker followers, LogCompactor snapshots, Func<EntryPayload, bool> tryAppend)
    : IHandoverDigest
{
    /// <summary>How long after a snapshot the states are compared. The followers may still be writing theirs.</summary>
    private static readonly TimeSpan AfterSnapshot = TimeSpan.FromSeconds(1);

    private readonly LogIndex _inheritedUpTo = state.Log.LastIndex;

    /// <summary>The last comparison whose digest this leader has logged.</summary>
    private LogIndex _recorded;
    private LogIndex _digestEntry;

    /// <summary>The comparison that a handover is waiting for, or null.</summary>
    private Urgent? _urgent;
    private TimeSpan _nextRound;

    public bool IsUrgent => _urgent is not null;

    public bool IsQuick => Machine.DigestTime < state.Options.HeartbeatInterval;

    private StateMachineView Machine => state.Machine;

    private bool IsPossible => state.Checks.CanCompare;

    /// <summary>The last comparison of this term, or 0. A client may have asked for it.</summary>
    private LogIndex OwnComparison => state.Digests.LastComparison > _inheritedUpTo ? state.Digests.LastComparison : LogIndex.Zero;

    private bool IsOpen => OwnComparison > _recorded;

    private LogIndex LastCompared => LogIndex.Max(_recorded, Machine.Summary.LastRecorded);

    /// <summary>Whether the log may have commands that no digest covers. The entries that are not applied yet may be commands.</summary>
    private bool HasUnrecordedWork => Machine.Summary.LastChange > LastCompared
        || Machine.UpTo < (state.Log.LastIndex == _digestEntry ? _digestEntry.Previous : state.Log.LastIndex);

    public bool Hurry()
    {
        var fitsIn = Machine.DigestTime < state.Options.MaxWriteStall;
        if (_urgent is null && IsPossible && fitsIn && state.Health.IsHealthy && HasQuorum() && HasUnrecordedWork)
        {
            _urgent = new Urgent(state.Log.LastIndex, state.Now);
            AppendDue();
        }

        return IsUrgent;
    }

    /// <summary>Appends the entries that are due. Call this after each input.</summary>
    public void AppendDue()
    {
        AppendDigest();
        var isWanted = _urgent is { } urgent ? OwnComparison <= urgent.After : IsDue();
        if (isWanted && IsPossible && !IsOpen)
        {
            tryAppend(CompareStates.Instance);
        }

        if (_urgent is { } waiting && (IsDone(waiting) || IsHopeless(waiting)))
        {
            _urgent = null;
        }
    }

    private void AppendDigest()
    {
        // Servers keep only their last digest, so no other comparison may come between one and its entry.
        if (!IsOpen || Machine.Digest is not { } digest || digest.Index != OwnComparison)
        {
            return;
        }

        if (tryAppend(new DigestEntry(digest.Index, Machine.Profile.DigestVersion, digest.Digest ?? "")))
        {
            _recorded = digest.Index;
            _digestEntry = state.Log.LastIndex;
        }
    }

    /// <summary>States are compared after each snapshot and at intervals, provided that the user's code has run since.</summary>
    private bool IsDue()
    {
        if (!IsPossible || IsOpen || Machine.Summary.LastChange <= LastCompared || !Machine.IsCurrent || state.Stop.Phase != StopPhase.None)
        {
            return false;
        }

        // After a start, a follower may have replayed with new code what this server has from its snapshot.
        if (state.Commits.ApplyBase > LastCompared && Machine.ComparedAt is null)
        {
            return true;
        }

        // The cost of a command must not grow with the state.
        var last = Machine.ComparedAt ?? state.Term.StartedAt;
        var earliest = last + (Machine.Profile.HasCheapDigest ? TimeSpan.Zero : snapshots.StateScanInterval);
        var due = last + Machine.Profile.ComparisonInterval!.Value;
        if (snapshots.LastIndex > LastCompared && snapshots.RecordedAt + AfterSnapshot < due)
        {
            due = snapshots.RecordedAt + AfterSnapshot;
        }

        return state.DeadlineTimer.IsDueElseSet(due > earliest ? due : earliest);
    }

    /// <summary>A transfer waits until its target has the log. A slow digest must also be checked, or the next leader would pause.</summary>
    private bool IsDone(Urgent urgent)
    {
        if (_recorded <= urgent.After)
        {
            return false;
        }

        if (Machine.DigestTime < state.Options.HeartbeatInterval / 10)
        {
            return true;
        }

        var isChecked = followers.Peers.Where(IsResponding).All(peer => state.Reports.Of(peer.Id) is { } report
            && (report.LastApplied >= _digestEntry || report.FailedAt != LogIndex.Zero));
        if (!isChecked && state.DeadlineTimer.IsDueElseSet(_nextRound))
        {
            state.Reports.Exchange();
            _nextRound = state.Now + (state.Options.HeartbeatInterval / 2);
            state.DeadlineTimer.FireIn(state.Options.HeartbeatInterval / 2);
        }

        return isChecked;
    }

    /// <summary>The followers may be stopping too. They then take no entries, and the comparison is never committed.</summary>
    private bool IsHopeless(Urgent urgent)
    {
        var isCommitted = state.Commits.CommitIndex >= LogIndex.Max(OwnComparison, urgent.After);
        var timeout = isCommitted ? state.Options.MaxWriteStall : state.Options.ElectionTimeoutMin;

        // Once the digest is logged, the followers wait at it. A successor that is still waiting would hold up all clients.
        if (_recorded > urgent.After)
        {
            timeout += timeout / 2;
        }

        return !IsPossible || !HasQuorum() || state.DeadlineTimer.IsDueElseSet(urgent.Since + timeout);
    }

    private bool HasQuorum() =>
        Quorum.IsMajority(state.Configuration, [state.Id, .. followers.Peers.Where(IsResponding).Select(peer => peer.Id)]);

    private bool IsResponding(Progress peer) => state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMin;

    /// <summary>A comparison is wanted after the entry <c>After</c>, and has been since the time <c>Since</c>.</summary>
    private readonly record struct Urgent(LogIndex After, TimeSpan Since);
}

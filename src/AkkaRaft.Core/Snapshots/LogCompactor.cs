using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Snapshots;

/// <summary>
/// Decides when to take a snapshot and what to compact (Raft paper, section 7; dissertation, chapter 5). If a snapshot is damaged, it
/// takes a new one. Meanwhile, followers get the previous snapshot if the log still has the entries after it.
/// </summary>
internal sealed class LogCompactor(ServerState state, PersistentState persisted)
{
    // Replaying fewer entries takes less time than the syncs of a snapshot.
    private const int EntriesWorthASnapshot = 1000;

    /// <summary>The snapshots on disk, oldest first; at most two.</summary>
    private readonly List<SnapshotMetadata> _snapshots = [.. persisted.Snapshots];

    private readonly HashSet<SnapshotMetadata> _unreadable = [];
    private readonly LogIndex _lastIndexAtStart = state.Log.LastIndex;
    private bool _isInProgress;
    private bool _dropsPending;

    /// <summary>Whether a snapshot was asked for while the state waited for a digest.</summary>
    private bool _isWanted;
    private LogIndex _lastAttempt = state.Commits.CommitIndex;

    /// <summary>The sequence number of the pending write that records the last snapshot, or 0.</summary>
    private long _recordSequence;

    /// <summary>Whether the journal still names a snapshot that was unreadable at the start. The next record replaces it.</summary>
    private bool _hasFallenBack = persisted.HasFallenBack;

    private TimeSpan _replacementNotBefore;

    /// <summary>Null except on the leader. Compaction keeps the snapshots that followers are installing.</summary>
    public IFollowerNeeds? Followers { get; set; }

    public SnapshotMetadata? Last => _snapshots.Count == 0 ? null : _snapshots[^1];

    public SnapshotMetadata? LastReadable => _snapshots.FindLast(
        snapshot => snapshot.LastIncludedIndex >= state.Log.LastIncludedIndex && !_unreadable.Contains(snapshot));

    public bool LastIsUnreadable => Last is { } last && _unreadable.Contains(last);

    public bool IsRecordPending => _recordSequence > 0;

    /// <summary>When the last snapshot of this run was recorded.</summary>
    public TimeSpan RecordedAt { get; private set; }

    /// <summary>Whether a snapshot is being taken or recorded.</summary>
    public bool IsBusy => _isInProgress || IsRecordPending;

    /// <summary>
    /// The least time between two digests of the whole state: a second for each 2 MiB of the last snapshot. Their cost grows with the
    /// state, so this keeps their share of the CPU time constant.
    /// </summary>
    public TimeSpan StateScanInterval => TimeSpan.FromSeconds((Last?.OwnBytes ?? 0) / (2 * 1024 * 1024));

    public LogIndex LastIndex => Last?.LastIncludedIndex ?? LogIndex.Zero;

    /// <summary>The index of the second-newest snapshot, or 0. The server restarts from here if the newest one is lost.</summary>
    private LogIndex StartBase => _snapshots.Count < 2 ? LogIndex.Zero : _snapshots[0].LastIncludedIndex;

    /// <summary>Whether a snapshot can start now. Snapshots include a configuration, so a new server must apply one first.</summary>
    private bool MayTake => MayTakeUnchecked && !state.Checks.IsBeforeLastDigest && !state.Checks.IsComparing;

    private bool MayTakeUnchecked => !IsBusy && !state.Health.HasDiverged
        && !state.Configurations.At(LogIndex.Max(state.Commits.LastApplied, state.Log.LastIncludedIndex)).Voters.IsEmpty;

    private IEnumerable<SnapshotMetadata> Installing => Followers?.Installing(onlyResponsive: false) ?? [];

    /// <summary>
    /// The index at which compaction must stop, because a follower that is installing a snapshot needs the entries after it. Followers that
    /// are unresponsive or too far behind are ignored, unless they are getting a linked snapshot (<see cref="LinkedTransfer"/>).
    /// </summary>
    private LogIndex FirstIndexNeeded => (Followers?.Installing(onlyResponsive: true) ?? [])
        .Select(snapshot => snapshot.LastIncludedIndex)
        .Where(index => !IsEnoughFor(snapshotCount: 4, index, state.Log.LastIndex))
        .Concat(Followers?.HeldForTransfers() ?? [])
        .Aggregate(state.Log.LastIndex, LogIndex.Min);

    /// <summary>Returns the last entry that the log in memory does not need. Some entries before the snapshot stay for followers.</summary>
    public LogIndex MemoryBase()
    {
        var byCount = LogIndex.Max(StartBase, new LogIndex(Math.Max(0, LastIndex.Value - state.Options.SnapshotCatchUpEntries)));
        var maxBytes = Math.Max(state.Options.SnapshotCatchUpBytes, (Last?.SizeBytes ?? 0) / 4);

        // A follower that is behind the limit by count needs a snapshot anyway.
        var needed = (Followers?.ResponsiveMatches() ?? []).Where(match => match >= byCount).Aggregate(LastIndex, LogIndex.Min);
        var index = byCount;
        while (index < needed && state.Log.BytesBetween(index, LastIndex) > maxBytes)
        {
            index = index.Next;
        }

        return index;
    }

    public void OnWanted()
    {
        _isWanted = !IsBusy && !state.Health.HasDiverged && state.Commits.LastApplied > LastIndex;
        if (_isWanted && MayTake)
        {
            RequestSnapshot();
        }
    }

    /// <summary>Takes a snapshot for a follower. It keeps asking, so a snapshot that fails is not tried again at once.</summary>
    public void OnNeeded()
    {
        if (!IsBusy && state.Now >= _replacementNotBefore)
        {
            _replacementNotBefore = state.Now + state.Options.ElectionTimeoutMax;
            OnWanted();
        }
    }

    /// <summary>Takes the last snapshot of a graceful shutdown, if the next start would have to run the user's code on old entries.</summary>
    /// <remarks>No further digest arrives, so an open comparison does not hold it up.</remarks>
    public void TakeLast()
    {
        var isOn = state.Machine.Profile.TakesSnapshots && (state.Options.SnapshotEntries > 0 || state.Options.SnapshotBytes > 0);

        // Clients have their results from the leader's build. If this one differs, a replay with the next build is the better bet.
        var isSuspect = state.Machine.HasUncheckedChanges && state.Machine.IsOtherBuild(state.Machine.Summary.LeaderBuildId);
        if (isOn && !isSuspect && state.HasSoundState && MayTakeUnchecked && state.Machine.Summary.LastChange > LastIndex)
        {
            RequestSnapshot();
        }
    }

    /// <summary>
    /// Takes a snapshot early if a rebuild has more to replay than to restore. Otherwise each exception on a mutable state would cost more
    /// than the one before, until the next regular snapshot.
    /// </summary>
    public void ShortenNextRebuild()
    {
        var applied = state.Commits.LastApplied;
        var isLong = applied - LogIndex.Max(LastIndex, _lastAttempt) >= EntriesWorthASnapshot
            && state.Log.BytesBetween(LastIndex, applied) >= (Last?.OwnBytes ?? 0);
        if (isLong && MayTake && (state.Options.SnapshotEntries > 0 || state.Options.SnapshotBytes > 0))
        {
            RequestSnapshot();
        }
    }

    public void TakeIfDue()
    {
        if (!MayTake)
        {
            return;
        }

        if (LastIsUnreadable && state.Commits.LastApplied >= LastIndex && state.Now >= _replacementNotBefore)
        {
            _replacementNotBefore = state.Now + (10 * state.Options.ElectionTimeoutMax);
            RequestSnapshot();
            return;
        }

        var applied = state.Commits.LastApplied;
        var isDue = IsEnoughFor(snapshotCount: 1, LogIndex.Max(LastIndex, _lastAttempt), applied);
        if ((_isWanted && applied > LastIndex) || (isDue && IsWorthItsCost(applied)))
        {
            RequestSnapshot();
        }
    }

    public void OnTaken(SnapshotMetadata snapshot)
    {
        _isInProgress = false;
        var index = snapshot.LastIncludedIndex;
        state.Require(
            index <= state.Commits.LastApplied || index <= state.Commits.CommitIndex,
            $"a snapshot was taken at entry {index}, but the commit index is only {state.Commits.CommitIndex}");
        if (_dropsPending || (!IsReplacement(snapshot) && (index <= LastIndex || !state.Log.HasEntry(index))))
        {
            // A snapshot from the leader, a committed SkipEntry or a digest has made this one obsolete.
            Compact();
            return;
        }

        state.Require(state.Log.TermAt(index) == snapshot.LastIncludedTerm, $"{snapshot} should have term {state.Log.TermAt(index)}");
        state.Require(state.Configurations.At(index).Equals(snapshot.Configuration), $"{snapshot} disagrees with the log's configuration");
        if (_unreadable.Remove(snapshot))
        {
            // The file was rewritten with the same bytes, and the journal already refers to it.
            Compact();
            return;
        }

        Record(snapshot, installed: false);
    }

    /// <summary>Discards the snapshot in progress, which may include an entry that has since been skipped, or a diverged state.</summary>
    public void DropPending() => _dropsPending = _isInProgress;

    public void OnFailed() => _isInProgress = false;

    public void MarkUnreadable(SnapshotMetadata snapshot)
    {
        // Ignore a snapshot that is no longer in use: compaction may simply have deleted its file.
        if (_snapshots.Contains(snapshot) || Installing.Contains(snapshot))
        {
            _unreadable.Add(snapshot);
            TakeIfDue();
        }
    }

    public void Record(SnapshotMetadata snapshot, bool installed)
    {
        PersistentState.AddSnapshot(_snapshots, snapshot);
        _unreadable.RemoveWhere(each => !_snapshots.Contains(each) && !Installing.Contains(each));
        state.Writes.Write(new SnapshotRecorded(snapshot, installed) { ReplacesLast = _hasFallenBack });
        _hasFallenBack = false;
        RecordedAt = state.Now;
        state.History.IsNew = false;
        state.Writes.WriteTermAgain();
        _recordSequence = state.Writes.NextSequence;
    }

    public void CompactIfRecorded()
    {
        if (IsRecordPending && _recordSequence <= state.Writes.DurableSequence)
        {
            _recordSequence = 0;
            Compact();
        }
    }

    public void Compact()
    {
        if (_recordSequence > 0)
        {
            // Compaction runs again once the newer snapshot's record is durable.
            return;
        }

        var upTo = LogIndex.Min(StartBase, FirstIndexNeeded);
        state.TrimLogTo(LogIndex.Min(MemoryBase(), FirstIndexNeeded));
        var inUse = state.Commits.Restoring.Append(state.Commits.RebuildingFrom).OfType<SnapshotMetadata>().Concat(Installing);
        state.Emit(new Compact(upTo, [.. _snapshots.Concat(inUse).Distinct()]));
        TakeIfDue();
    }

    /// <summary>Limits how often a large state is rewritten (dissertation, section 5.1.2).</summary>
    private bool IsWorthItsCost(LogIndex applied)
    {
        if (Last is not { } last || state.Options.SnapshotGrowth == 0)
        {
            return true;
        }

        // Clients wait for the replay after a start. A snapshot in the middle of it would slow it down, and be out of date at once.
        if (applied < LogIndex.Min(_lastIndexAtStart, state.Commits.CommitIndex))
        {
            return false;
        }

        return state.Log.BytesBetween(last.LastIncludedIndex, applied) >= state.Options.SnapshotGrowth * last.OwnBytes;
    }

    private void RequestSnapshot()
    {
        _isInProgress = true;
        _isWanted = false;
        _dropsPending = false;
        _lastAttempt = state.Commits.LastApplied;
        state.Emit(new TakeSnapshot(state.Commits.LastApplied));
    }

    private bool IsEnoughFor(int snapshotCount, LogIndex after, LogIndex upTo) =>
        (state.Options.SnapshotEntries > 0 && upTo - after >= snapshotCount * state.Options.SnapshotEntries)
        || (state.Options.SnapshotBytes > 0 && state.Log.BytesBetween(after, upTo) >= snapshotCount * state.Options.SnapshotBytes);

    private bool IsReplacement(SnapshotMetadata snapshot) => LastIsUnreadable
        && snapshot.LastIncludedIndex == LastIndex && state.Log.Holds(snapshot.LastIncludedIndex, snapshot.LastIncludedTerm);
}

/// <summary>What a leader's followers still need of its snapshots and its log.</summary>
internal interface IFollowerNeeds
{
    /// <summary>The match index of each follower that responds.</summary>
    IEnumerable<LogIndex> ResponsiveMatches();

    IEnumerable<SnapshotMetadata> Installing(bool onlyResponsive);

    /// <summary>For each transfer of a linked snapshot that advances, the index after which its follower needs the log.</summary>
    IEnumerable<LogIndex> HeldForTransfers();
}

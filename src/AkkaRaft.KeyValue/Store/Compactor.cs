using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Compacts old versions by size and by age, in steps that are short enough not to delay other commands.</summary>
internal sealed class Compactor(StoreMetadata metadata, VersionedKeys keys, Func<int> clusterFormat)
{
    /// <summary>
    /// How many versions of its keys are checked to resume a watch. Commands wait during the check, and hundreds of watches may
    /// resume at once.
    /// </summary>
    public const int MaxVersionsPerResume = 10_000;

    /// <summary>The first format in which the state has <see cref="StoreMetadata.OwnCompaction"/>.</summary>
    private const int FormatWithOwnCompaction = 3;

    /// <summary>How many more bytes a command frees than it has added, so that a backlog shrinks under load.</summary>
    private const int TrimBytesPerCommand = 4096;
    private const int MinTrimBytesPerTimeEntry = 1 << 20;
    private const int MaxTrimBytesPerTimeEntry = 64 << 20;

    /// <summary>
    /// How many checkpoints are taken within the age limit. A revision is therefore compacted up to a tenth of that age late.
    /// </summary>
    private const int CheckpointsPerAge = 10;

    /// <summary>How long watchers have to read a delete that is so large that it would be compacted at once.</summary>
    private const long LargeDeleteLife = 5 * TimeSpan.TicksPerSecond;

    // Long enough to last from one compaction of Kubernetes to the next, which come every five minutes.
    private const long WarningLifeMilliseconds = 60 * 60 * 1000;

    // This only leads to a warning, so it is not replicated.
    private volatile Overtaken? _overtaken;

    /// <summary>
    /// Returns a warning for an hour after a client has tried to compact what the limits had removed already. Any thread can call this.
    /// </summary>
    public ServerProblem? WarningWith(OperatorCommands commands) =>
        _overtaken is { } last && Environment.TickCount64 < last.Until ? Describe(last, commands) : null;

    public bool NeedsTime =>
        keys.NeedsTrim(metadata.Limits.HistoryBytes)
        || metadata.LargeDeletes.Count > 0
        || (metadata.Limits.HistoryAge > 0 && keys.CompactedRevision < keys.Revision);

    /// <summary>The sizes of the keys and of their old versions. Take them before a change, and pass them in afterwards.</summary>
    public Sizes CurrentSizes => new(keys.LiveBytes, keys.OldVersionBytes);

    /// <summary>The limit on old versions, with room for recent large deletes.</summary>
    private long MaxOldVersionBytes => metadata.LargeDeletes.Count == 0
        ? metadata.Limits.HistoryBytes
        : long.CreateSaturating((Int128)metadata.Limits.HistoryBytes + metadata.LargeDeletes.Sum(delete => delete.Bytes));

    /// <summary>Compacts for a client, or because the history has a gap. Every watch from an earlier revision fails from now on.</summary>
    public void CompactTo(long revision)
    {
        keys.CompactedRevision = revision;
        metadata.OwnCompaction = null;
    }

    /// <summary>
    /// Whether a watcher can go on. If only the store's own compaction has overtaken it, and none of its keys changed in the compacted
    /// revisions, it moves to the first revision that is left. etcd would still have them all.
    /// </summary>
    public bool TryResume(Watcher watcher)
    {
        var from = watcher.NextRevision;
        if (from >= keys.CompactedRevision)
        {
            return true;
        }

        if (metadata.OwnCompaction is not { } own || from < own.From || MayHaveChanged(watcher.Range, from, own))
        {
            return false;
        }

        watcher.SkipTo(keys.CompactedRevision);
        return true;
    }

    /// <summary>
    /// Notes whether the limits have overtaken a client's compaction. Call this when a client asks for one, even if it is refused.
    /// </summary>
    public void OnRequested(long revision)
    {
        // A client that repeats its own compaction has missed nothing.
        if (revision <= (metadata.OwnCompaction?.From ?? keys.CompactedRevision))
        {
            return;
        }

        // The client expects earlier watches to fail, even if the store has been quicker.
        metadata.OwnCompaction?.From = revision;
        var compacted = keys.CompactedRevision;
        _overtaken = revision >= compacted ? null : new(revision, compacted, Environment.TickCount64 + WarningLifeMilliseconds);
    }

    public void OnLimitsChanged() => _overtaken = null;

    public void AfterCommand(Sizes before)
    {
        KeepIfLargeDelete(before);
        var addedBytes = keys.OldVersionBytes - before.OldVersionBytes;
        Trim(TrimBytesPerCommand + addedBytes);
    }

    public void AfterTimeEntry(Sizes before)
    {
        KeepIfLargeDelete(before);
        CompactByAge();
        while (metadata.LargeDeletes is [var oldest, ..] && oldest.Until <= metadata.Now)
        {
            metadata.LargeDeletes.RemoveAt(0);
        }

        // Without a limit, old versions count toward the quota. So a compaction must free them quickly.
        var isUnlimited = metadata.Limits.HistoryBytes == KeyValueLimits.UnlimitedHistory;
        var excessBytes = isUnlimited ? keys.OldVersionBytes : keys.OldVersionBytes - MaxOldVersionBytes;
        Trim(Math.Clamp(excessBytes, MinTrimBytesPerTimeEntry, MaxTrimBytesPerTimeEntry));
    }

    /// <summary>Call this before the store advances <see cref="VersionedKeys.CompactedRevision"/> by itself.</summary>
    private OwnCompaction BeginOwnCompaction()
    {
        var own = metadata.OwnCompaction ?? new() { From = keys.CompactedRevision };

        // The snapshots of an earlier format lack it. If a replay added it, the state would depend on the snapshot that it began with.
        metadata.OwnCompaction = clusterFormat() >= FormatWithOwnCompaction ? own : null;
        return own;
    }

    private void Trim(long budgetBytes)
    {
        if (keys.NeedsTrim(MaxOldVersionBytes))
        {
            keys.Trim(MaxOldVersionBytes, budgetBytes, new DeletedKeys(BeginOwnCompaction().Deleted));
        }
    }

    /// <summary>Whether a range may have changed between a revision and the start of the history.</summary>
    private bool MayHaveChanged(KeyRange range, long from, OwnCompaction own)
    {
        var seen = 0;
        foreach (var record in keys.VersionsIn(range))
        {
            seen++;
            if (seen > MaxVersionsPerResume)
            {
                return true;
            }

            // The watcher can still read this change.
            if (record.Head.ModRevision >= keys.CompactedRevision)
            {
                continue;
            }

            if (record.Head.ModRevision >= from)
            {
                return true;
            }

            // A single key that has kept its version was not deleted, whatever happened to its neighbors.
            if (range.End.IsEmpty && record.HasHead)
            {
                return false;
            }
        }

        return new DeletedKeys(own.Deleted).MayInclude(range, from);
    }

    private static ServerProblem Describe(Overtaken last, OperatorCommands commands) => new(
        ProblemKind.HistoryTooShort,
        $"a client wanted to keep the history from revision {last.Wanted}, but the store had already compacted up to {last.Compacted},"
        + " because of its limits. Kubernetes then fails to page and to resume watches."
        + $" Run {commands.Quote("limits --history-size unlimited --history-age 0")}. For a new cluster, set akka-raft.store-limits.history-size");

    /// <summary>
    /// Lets old versions exceed their limit for a few seconds after a large delete, because even watchers that are up to date need time to
    /// read it. The deleted values were already in memory, so this adds nothing.
    /// </summary>
    private void KeepIfLargeDelete(Sizes before)
    {
        var addedBytes = keys.OldVersionBytes - before.OldVersionBytes;
        if (keys.LiveBytes >= before.LiveBytes || addedBytes <= metadata.Limits.HistoryBytes / 2)
        {
            return;
        }

        var until = metadata.Now + LargeDeleteLife;
        if (metadata.LargeDeletes is [.., var last] && last.Until == until)
        {
            last.Bytes += addedBytes;
        }
        else
        {
            metadata.LargeDeletes.Add(new LargeDelete { Until = until, Bytes = addedBytes });
        }
    }

    /// <summary>Compacts the revisions that are older than the age limit.</summary>
    /// <remarks>Revisions have no time, so checkpoints record which revision was the newest at some moments.</remarks>
    private void CompactByAge()
    {
        var age = metadata.Limits.HistoryAge;
        var checkpoints = metadata.Checkpoints;
        var isDue = checkpoints.Count == 0 || metadata.Now - checkpoints[^1].Time > age / CheckpointsPerAge;
        if (age > 0 && isDue)
        {
            checkpoints.Add(new Checkpoint { Time = metadata.Now, Revision = keys.Revision });
        }

        while (checkpoints is [var oldest, ..] && metadata.Now - oldest.Time >= age)
        {
            BeginOwnCompaction();
            keys.CompactedRevision = Math.Max(keys.CompactedRevision, oldest.Revision);
            checkpoints.RemoveAt(0);
        }
    }

    public readonly record struct Sizes(long LiveBytes, long OldVersionBytes);

    private sealed record Overtaken(long Wanted, long Compacted, long Until);
}

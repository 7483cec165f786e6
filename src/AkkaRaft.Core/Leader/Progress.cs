using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Leader;

/// <summary>The leader's view of one follower (Raft paper, figure 2, "volatile state on leaders").</summary>
internal sealed class Progress(
    ServerId id, long incarnation, LogIndex nextIndex, long firstSequence, SendWindow window, LinkWindow link, TimeSpan now)
{
    private long _probeSinceSequence = firstSequence;

    public ServerId Id { get; } = id;

    public long Incarnation { get; } = incarnation;

    public FollowerContact Contact { get; } = new(now);

    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>The last matching entry on the follower's disk. It never decreases, and stays below <see cref="NextIndex"/>.</summary>
    public LogIndex MatchIndex { get; private set; }

    public LogIndex NextIndex { get; private set; } = nextIndex;

    /// <summary>How many bytes of the entry at <see cref="NextIndex"/> have been sent in parts.</summary>
    public int NextOffset { get; private set; }

    public LinkWindow Link => link;

    /// <summary>Whether the follower takes parts and sends receipts. An older build would take a part for a plain heartbeat.</summary>
    public bool ReadsParts => Contact.LatestFormat >= ClusterFormat.Parts;

    /// <summary>How far the follower has been allowed to apply.</summary>
    public LogIndex SentApplied { get; private set; }

    /// <summary>The last read index that the follower was given.</summary>
    public LogIndex ReadIndex { get; set; }

    public bool HasWaitingReads => State == ProgressState.Replicate && SentApplied < ReadIndex;

    public SnapshotInstall? Install { get; private set; }

    public SnapshotMetadata? Installing => Install?.Snapshot;

    /// <summary>The snapshot that replaces the follower's diverged state, or null.</summary>
    public SnapshotInstall? Resync { get; set; }

    /// <summary>Null unless the follower is getting a linked snapshot, or the entries that were written meanwhile.</summary>
    public LinkedTransfer? Transfer { get; set; }

    public CatchUpRound CatchUp { get; set; }

    public bool IsIdle => State == ProgressState.Replicate && window.Count == 0;

    /// <summary>The limit on requests makes small entries share a batch. A full batch gains nothing by waiting.</summary>
    public bool MaySendEntries(int maxInFlight, bool isBatchFull) => State switch
    {
        ProgressState.Probe => window.Count == 0,
        ProgressState.Replicate => window.HasRoom && (link.HasRoom || !ReadsParts) && (window.Count < maxInFlight || isBatchFull),
        _ => false,
    };

    public void Sent(int count, long bytes, LogIndex leaderApplied, TimeSpan time)
    {
        var last = NextIndex.Previous + count;
        SentApplied = leaderApplied;
        if (count > 0)
        {
            window.OnSent(last.Value, bytes, time);

            // A probe may be rejected, so only its reply moves the next index.
            if (State != ProgressState.Probe)
            {
                NextIndex = last.Next;
                NextOffset = 0;
            }
        }
    }

    public void SentPart(EntryPart part, TimeSpan time)
    {
        NextOffset = part.End;
        link.OnPartSent(part.Data.Length, time);
    }

    /// <summary>Records a successful reply, which may start pipelining. Returns whether the match index advanced.</summary>
    public bool Accepted(long sequence, LogIndex matchIndex, TimeSpan time)
    {
        var risen = matchIndex > MatchIndex;
        MatchIndex = LogIndex.Max(MatchIndex, matchIndex);
        if (NextIndex <= MatchIndex)
        {
            NextIndex = MatchIndex.Next;
            NextOffset = 0;
        }

        if (State == ProgressState.Replicate)
        {
            window.OnAcknowledged(MatchIndex.Value, time);
        }

        if ((State == ProgressState.Probe && sequence >= _probeSinceSequence) || MatchIndex >= Installing?.LastIncludedIndex)
        {
            Enter(ProgressState.Replicate);
        }

        return risen;
    }

    public bool IsStaleReply(long sequence, LogIndex rejectedIndex) =>
        State == ProgressState.Snapshot
        || rejectedIndex <= MatchIndex
        || sequence < _probeSinceSequence
        || (State == ProgressState.Probe && rejectedIndex != NextIndex.Previous);

    public void Probe(LogIndex prevIndex, long newSequence)
    {
        Enter(ProgressState.Probe);
        NextIndex = LogIndex.Max(prevIndex, MatchIndex).Next;
        _probeSinceSequence = newSequence;
    }

    public void BeginInstall(SnapshotInstall install) => Enter(ProgressState.Snapshot, install);

    private void Enter(ProgressState next, SnapshotInstall? install = null)
    {
        State = next;
        Install = install;
        NextOffset = 0;
        window.Reset();
        link.Reset();
    }
}

/// <summary>How the leader sends entries to a follower. The names are those of etcd.</summary>
internal enum ProgressState
{
    /// <summary>The match point is unknown, so the leader sends one request at a time.</summary>
    Probe,

    /// <summary>The logs match, so the leader pipelines requests.</summary>
    Replicate,

    /// <summary>The follower needs discarded entries, so the leader sends a snapshot.</summary>
    Snapshot,
}

/// <summary>The target index and start time of a learner's catch-up round (dissertation, section 4.2.1).</summary>
internal readonly record struct CatchUpRound(LogIndex UpTo, TimeSpan Since);

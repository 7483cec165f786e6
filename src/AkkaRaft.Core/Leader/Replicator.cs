namespace AkkaRaft.Core.Leader;

/// <summary>
/// Sends entries and heartbeats (Raft paper, section 5.3). A heartbeat checks the entry before nextIndex, so it also detects lost requests,
/// lost replies and restarted followers.
/// </summary>
internal sealed class Replicator(ServerState state, ProgressTracker progress, HeartbeatSequence sequence, SnapshotSender snapshots)
{
    private static readonly IReadOnlyList<LogEntry> NoEntries = [];

    private bool _isNoticeDue;

    public void SendHeartbeats()
    {
        foreach (var peer in progress.Peers)
        {
            Send(peer, NoEntries);
            snapshots.Resend(peer);
            if (peer.NextIndex <= state.Log.LastIncludedIndex)
            {
                SendEntries(peer);
            }
        }
    }

    public void SendEntries()
    {
        foreach (var peer in progress.Peers)
        {
            SendEntries(peer);
        }
    }

    public void SendEntries(Progress peer)
    {
        if (peer.State != ProgressState.Snapshot && snapshots.Needs(peer))
        {
            snapshots.Begin(peer);
        }

        while (peer.NextIndex <= state.Log.LastIndex
            && peer.NextIndex > state.Log.LastIncludedIndex
            && peer.MaySendEntries(state.Options.MaxInFlight, state.Options.MaxInFlightBytes))
        {
            Send(peer, state.Log.Batch(peer.NextIndex, state.Options.MaxBatchEntries, state.Options.MaxBatchBytes));
        }
    }

    /// <summary>Uses the conflict hint to back up by whole terms instead of single entries (section 5.3).</summary>
    public void OnAppendRejected(Progress peer, AppendEntriesReply reply)
    {
        var upTo = LogIndex.Min(reply.ConflictIndex, reply.RejectedIndex.Previous);
        peer.Probe(state.Log.LastIndexWithTermAtMost(reply.ConflictTerm, upTo) ?? LogIndex.Zero, sequence.Next());
        SendEntries(peer);
    }

    public void CancelInstalls(SnapshotMetadata snapshot)
    {
        foreach (var peer in progress.Peers.Where(peer => peer.Installing == snapshot))
        {
            peer.CancelInstall(sequence.Next());
            SendEntries(peer);
        }
    }

    /// <summary>The notice is delayed because, under load, the next AppendEntries carries the commit index anyway.</summary>
    public void SendCommitIfIdle(Progress peer)
    {
        if (state.Options.CommitNoticeDelay == TimeSpan.Zero)
        {
            SendCommitNow(peer);
        }
        else if (!_isNoticeDue && LacksCommit(peer))
        {
            _isNoticeDue = true;
            state.Step.Emit(new SetTimer(RaftTimer.CommitNotice, state.Options.CommitNoticeDelay));
        }
    }

    public void SendCommitNow(Progress peer)
    {
        if (LacksCommit(peer))
        {
            Send(peer, NoEntries);
        }
    }

    public void OnCommitNoticeTimer()
    {
        _isNoticeDue = false;
        foreach (var peer in progress.Peers)
        {
            SendCommitNow(peer);
        }
    }

    public void SendCommit()
    {
        foreach (var peer in progress.Peers)
        {
            SendCommitIfIdle(peer);
        }
    }

    public void DismissFormerMembers()
    {
        if (!Array.Exists(progress.Peers, peer => !state.Configuration.IsMember(peer.Id)))
        {
            return;
        }

        foreach (var leaving in progress.Peers.Where(peer => !state.Configuration.IsMember(peer.Id)))
        {
            Send(leaving, NoEntries);
        }

        progress.RemoveFormerMembers();
    }

    private bool LacksCommit(Progress peer) => peer.IsIdle && peer.SentCommit < LogIndex.Min(CommitFor(peer.MatchIndex), peer.MatchIndex);

    /// <summary>A follower must not commit a skipped entry before it has the decision to skip it.</summary>
    private LogIndex CommitFor(LogIndex held) => state.Rules.LastToApply(state.Skips, state.Commits.CommitIndex, held);

    private void Send(Progress peer, IReadOnlyList<LogEntry> entries)
    {
        var (previous, term) = peer.Installing is { } installing
            ? (installing.LastIncludedIndex, installing.LastIncludedTerm)
            : peer.NextIndex <= state.Log.LastIncludedIndex
                ? (state.Log.LastIncludedIndex, state.Log.LastIncludedTerm)
                : (peer.NextIndex.Previous, state.Log.TermAt(peer.NextIndex.Previous));
        var commit = CommitFor(previous + entries.Count);
        state.Outbox.Post(new AppendEntries(state.Id, peer.Id, state.Term.CurrentTerm, previous, term, entries, commit, sequence.Current)
        {
            Initial = previous == LogIndex.Zero ? state.Configurations.At(LogIndex.Zero) : null,
        });
        if (peer.Installing is null)
        {
            var bytes = entries.Count == 0 ? 0 : state.Log.BytesBetween(previous, previous + entries.Count);
            peer.Sent(entries.Count, bytes, commit);
        }
    }
}

/// <summary>Numbers a leader's requests. It is not reset between terms, so replies from an earlier term never count.</summary>
internal sealed class HeartbeatSequence
{
    public long Current { get; private set; }

    public long Next() => ++Current;
}

namespace AkkaRaft.Core;

/// <summary>
/// Sends entries and heartbeats (Raft paper, section 5.3). A lost request, a lost reply and a restarted follower all show in the next
/// heartbeat: it asks for the entry ahead of nextIndex, so its reply either acknowledges what is durable or makes the leader probe again.
/// </summary>
internal sealed class Replicator(ServerState state, ProgressTracker progress, HeartbeatSequence sequence, SnapshotSender snapshots)
{
    private static readonly IReadOnlyList<LogEntry> NoEntries = [];

    private bool _isNoticeDue;

    /// <summary>Sends a heartbeat to each member, and what it lacks.</summary>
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

    /// <summary>Sends each member what its window allows.</summary>
    public void SendEntries()
    {
        foreach (var peer in progress.Peers)
        {
            SendEntries(peer);
        }
    }

    /// <summary>Sends as much as the follower's window allows: entries, or a snapshot where they are gone or cost more.</summary>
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

    /// <summary>
    /// The logs disagree at the request's previous entry. They cannot agree behind the conflict index, nor where the leader's term is later
    /// than the conflict's: a rejection skips a whole term at least (section 5.3).
    /// </summary>
    public void OnAppendRejected(Progress peer, AppendEntriesReply reply)
    {
        var upTo = LogIndex.Min(reply.ConflictIndex, reply.RejectedIndex.Previous);
        peer.Probe(state.Log.LastIndexWithTermAtMost(reply.ConflictTerm, upTo) ?? LogIndex.Zero, sequence.Next());
        SendEntries(peer);
    }

    /// <summary>Gives up a snapshot that cannot be read, and probes again.</summary>
    public void CancelInstalls(SnapshotMetadata snapshot)
    {
        foreach (var peer in progress.Peers.Where(peer => peer.Installing == snapshot))
        {
            peer.CancelInstall(sequence.Next());
            SendEntries(peer);
        }
    }

    /// <summary>
    /// A follower that has answered everything hears of a new commit index when nothing else was sent to it for a while. Another one hears
    /// of it with what follows. So the extra messages are bounded in time, and under load there are none.
    /// </summary>
    public void TellCommitIfIdle(Progress peer)
    {
        if (state.Options.CommitNoticeDelay == TimeSpan.Zero)
        {
            TellCommitNow(peer);
        }
        else if (!_isNoticeDue && LacksCommit(peer))
        {
            _isNoticeDue = true;
            state.Step.Emit(new SetTimer(RaftTimer.CommitNotice, state.Options.CommitNoticeDelay));
        }
    }

    /// <summary>Tells a follower that has answered everything of a new commit index.</summary>
    public void TellCommitNow(Progress peer)
    {
        if (LacksCommit(peer))
        {
            Send(peer, NoEntries);
        }
    }

    /// <summary>Tells the followers to which nothing else was sent.</summary>
    public void OnCommitNoticeTimer()
    {
        _isNoticeDue = false;
        foreach (var peer in progress.Peers)
        {
            TellCommitNow(peer);
        }
    }

    /// <summary>Tells all idle followers of a new commit index.</summary>
    public void TellCommit()
    {
        foreach (var peer in progress.Peers)
        {
            TellCommitIfIdle(peer);
        }
    }

    /// <summary>Tells those who are no members any more, and forgets them.</summary>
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

    /// <summary>
    /// The commit index for a follower whose log reaches up to an index. It must not apply an entry before it has the decision to leave that out.
    /// </summary>
    private LogIndex CommitFor(LogIndex held) => state.Rules.LastToApply(state.Skips, state.Commits.CommitIndex, held);

    /// <summary>
    /// Sends entries behind the follower's next index, or none of them as a heartbeat. While a snapshot is on its way to it, or the log
    /// begins behind that index, a heartbeat asks for the place where entries would go on.
    /// </summary>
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

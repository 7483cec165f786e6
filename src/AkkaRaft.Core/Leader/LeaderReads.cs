namespace AkkaRaft.Core.Leader;

/// <summary>
/// Linearizable reads with ReadIndex (dissertation, section 6.4). A quorum must acknowledge a heartbeat sent after the read arrived, which
/// proves that no newer leader had committed anything. A lease (section 6.4.1) avoids this round trip.
/// </summary>
internal sealed class LeaderReads(
    ServerState state,
    ProgressTracker progress,
    Replicator replicator,
    ProposalTracker proposals,
    SnapshotKeeper keeper,
    HeartbeatSequence sequence)
{
    private readonly ReadQueue _queue = new();
    private readonly Queue<(long Sequence, TimeSpan SentAt)> _leaseHeartbeats = new();
    private TimeSpan _leaseUntil;

    private bool HasLease => state.Options.LeaseReads && state.Rules.IsLeaseValid(state.Now, _leaseUntil);

    public void OnRead(PendingRead read, bool mayUseLease)
    {
        if (state.Rules.MayAnswerAtOnce(mayUseLease && HasLease))
        {
            Answer(read, state.Commits.CommitIndex);
        }
        else if (_queue.Count < state.Options.MaxPendingReads)
        {
            _queue.Add(read);
            SendHeartbeatsIfReadsWait();
        }
        else if (read.Request is { } request)
        {
            state.Reject(request, RejectionReason.Overloaded);
        }
    }

    public void OnHeartbeatTimer()
    {
        if (_queue.AnyWaiting && proposals.HasCommittedInItsTerm)
        {
            SendHeartbeatsForReads();
        }
        else
        {
            SendHeartbeats();
            ServeConfirmed();
        }
    }

    /// <summary>A read cannot share an outstanding heartbeat, because that was sent before the read arrived.</summary>
    public void SendHeartbeatsIfReadsWait()
    {
        if (_queue.AnyWaiting && !_queue.AnyOutstanding && proposals.HasCommittedInItsTerm)
        {
            SendHeartbeatsForReads();
        }
    }

    public void ServeConfirmed()
    {
        if (!_queue.AnyOutstanding && _leaseHeartbeats.Count == 0)
        {
            return;
        }

        var answered = progress.QuorumSequence;
        ExtendLease(answered);
        while (_queue.TryDequeue(answered, out var batch))
        {
            foreach (var read in batch.Reads)
            {
                Answer(read, batch.ReadIndex);
            }
        }

        SendHeartbeatsIfReadsWait();
    }

    public void Abandon()
    {
        foreach (var read in _queue.Drain())
        {
            if (read.Request is { } request)
            {
                state.Reject(request, state.Term.Leader is null ? RejectionReason.NoLeaderKnown : RejectionReason.NotLeader);
            }
        }
    }

    private void SendHeartbeatsForReads()
    {
        _queue.Begin(sequence.Next(), state.Commits.CommitIndex);
        SendHeartbeats();
        ServeConfirmed();
    }

    private void SendHeartbeats()
    {
        if (state.Options.LeaseReads)
        {
            _leaseHeartbeats.Enqueue((sequence.Next(), state.Now));
        }

        keeper.ReplaceUnreadable();
        replicator.SendHeartbeats();
    }

    private void Answer(PendingRead read, LogIndex readIndex)
    {
        if (read.Request is { } early && readIndex > state.Commits.LastIssued)
        {
            state.Reject(early, RejectionReason.NotCaughtUp, "a decision to skip an entry is not committed yet");
        }
        else if (read.Request is { } request)
        {
            state.Step.Emit(new Serve(request, readIndex));
        }
        else if (read.From is { } from)
        {
            if (progress.Of(from) is { } peer)
            {
                replicator.SendCommitNow(peer);
            }

            state.Outbox.Post(new ReadIndexReply(state.Id, from, state.Term.CurrentTerm, read.ReadContext, readIndex));
        }
    }

    /// <summary>
    /// After a heartbeat, voters refuse other candidates for one election timeout. Their clocks may run faster than ours.
    /// </summary>
    private void ExtendLease(long answeredSequence)
    {
        while (_leaseHeartbeats.TryPeek(out var heartbeat) && heartbeat.Sequence <= answeredSequence)
        {
            _leaseHeartbeats.Dequeue();
            var drift = state.Options.MaxClockDrift;
            _leaseUntil = heartbeat.SentAt + (state.Options.ElectionTimeoutMin * ((1 - drift) / (1 + drift)));
        }
    }
}

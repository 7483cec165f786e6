using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Leader;

/// <summary>
/// Serves linearizable reads with ReadIndex (dissertation, section 6.4). After a read arrives, the leader confirms its leadership by
/// sending a heartbeat and waiting for a quorum to reply. A lease (dissertation, section 6.4.1) avoids this round trip.
/// </summary>
internal sealed class LeaderReads(ServerState state, ProgressTracker progress, Replicator replicator, ProposalTracker proposals)
{
    private readonly Queue<PendingRead> _waiting = new();
    private readonly Queue<OutstandingRead> _outstanding = new();
    private readonly Queue<Heartbeat> _leaseHeartbeats = new();
    private TimeSpan _leaseUntil;

    public bool ArePending => _waiting.Count + _outstanding.Count > 0;

    private bool HasLease => state.Options.LeaseReads && state.Now < _leaseUntil;

    public void OnRead(PendingRead read, bool mayUseLease)
    {
        if (mayUseLease && HasLease)
        {
            Answer(read, state.Commits.CommitIndex);
        }
        else if (_waiting.Count + _outstanding.Count < state.Options.MaxPendingReads)
        {
            _waiting.Enqueue(read);
            SendHeartbeatsIfReadsWait();
        }
        else
        {
            state.Reject(read.Request, RejectionReason.Overloaded);
        }
    }

    /// <summary>Sends one round of heartbeats to confirm all waiting reads. The current commit index becomes their read index.</summary>
    public void SendHeartbeats()
    {
        if (_waiting.Count > 0 && proposals.HasCommittedInItsTerm)
        {
            var sequence = progress.NextSequence();
            while (_waiting.TryDequeue(out var read))
            {
                _outstanding.Enqueue(new OutstandingRead(read, state.Commits.CommitIndex, sequence));
            }
        }

        if (state.Options.LeaseReads)
        {
            _leaseHeartbeats.Enqueue(new Heartbeat(progress.NextSequence(), state.Now));
        }

        replicator.SendHeartbeats();
        ServeConfirmed();
    }

    public void SendHeartbeatsIfReadsWait()
    {
        if (_waiting.Count > 0 && _outstanding.Count == 0 && proposals.HasCommittedInItsTerm)
        {
            SendHeartbeats();
        }
    }

    public void ServeConfirmed()
    {
        if (_outstanding.Count == 0 && _leaseHeartbeats.Count == 0)
        {
            return;
        }

        var answered = progress.QuorumSequence;
        ExtendLease(answered);
        while (_outstanding.TryPeek(out var oldest) && oldest.Sequence <= answered)
        {
            Answer(_outstanding.Dequeue().Read, oldest.ReadIndex);
        }

        SendHeartbeatsIfReadsWait();
    }

    public void Abandon()
    {
        foreach (var read in _outstanding.Select(each => each.Read).Concat(_waiting))
        {
            state.Reject(read.Request, state.Term.Leader is null ? RejectionReason.NoLeaderKnown : RejectionReason.NotLeader);
        }
    }

    private void Answer(PendingRead read, LogIndex readIndex)
    {
        if (read.Request is { } early && readIndex > state.Commits.LastIssued)
        {
            state.Reject(early, RejectionReason.NotCaughtUp, "reads are paused until a skip request is committed");
        }
        else if (read.Request is { } request)
        {
            state.Emit(new Serve(request, readIndex));
        }
        else if (read.From is { } from)
        {
            if (progress.Of(from) is { } peer)
            {
                peer.ReadIndex = readIndex;
                replicator.SendNotice(peer);
            }

            state.Post(new ReadIndexReply(state.Id, from, state.CurrentTerm, read.ReadContext, readIndex));
        }
    }

    /// <summary>
    /// Extends the lease from the latest heartbeat that a quorum has acknowledged. Those voters refuse other candidates for one election
    /// timeout. The lease is slightly shorter, to allow for clock drift.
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

    /// <summary>A read that is confirmed once a quorum has answered the heartbeat with the given sequence number.</summary>
    private readonly record struct OutstandingRead(PendingRead Read, LogIndex ReadIndex, long Sequence);

    private readonly record struct Heartbeat(long Sequence, TimeSpan SentAt);
}

/// <summary>A read on the leader, from either a local client (Request) or a peer (From, ReadContext).</summary>
internal readonly record struct PendingRead(IRequest? Request, ServerId? From = null, long ReadContext = 0);

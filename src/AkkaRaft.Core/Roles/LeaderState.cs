namespace AkkaRaft.Core.Roles;

/// <summary>Accepts, replicates and commits commands (Raft paper, sections 5.3 and 5.4).</summary>
/// <remarks>
/// Calls go one way: from an input to the collaborators, which emit effects or return entries. Only this class appends and commits. It
/// does not end its own role: <see cref="RaftServer"/> checks <see cref="HasExpired"/> before an input and <see cref="IsRemoved"/> after.
/// </remarks>
internal sealed class LeaderState : RoleState
{
    private readonly SnapshotKeeper _keeper;
    private readonly ProgressTracker _progress;
    private readonly SnapshotSender _snapshots;
    private readonly Replicator _replicator;
    private readonly ProposalTracker _proposals;
    private readonly LeaderReads _reads;
    private readonly LeadershipTransfers _transfers;
    private readonly MembershipChanges _membership;

    public LeaderState(ServerState state, ITransitions transitions, SnapshotKeeper keeper, HeartbeatSequence sequence)
        : base(state, transitions)
    {
        _keeper = keeper;
        _progress = new ProgressTracker(state, sequence);
        _snapshots = new SnapshotSender(state, keeper, _progress, sequence);
        _replicator = new Replicator(state, _progress, sequence, _snapshots);
        _proposals = new ProposalTracker(state);
        _transfers = new LeadershipTransfers(state, _progress, _replicator, _proposals);
        _reads = new LeaderReads(state, _progress, _replicator, _proposals, keeper, sequence);
        _membership = new MembershipChanges(state, _progress, _transfers, _proposals);
    }

    public override RaftRole Role => RaftRole.Leader;

    public override bool HasLiveLeader => State.Now - _progress.LastQuorumContact < State.Options.ElectionTimeoutMin;

    public override IEnumerable<SnapshotMetadata> Installing => _snapshots.Installing;

    public override LogIndex FirstIndexNeeded => _snapshots.FirstIndexNeeded;

    /// <summary>A leader that is not in C-new leads until C-new commits (dissertation, section 4.2.2).</summary>
    public bool IsRemoved => _proposals.HasCommittedInItsTerm && !State.IsChangingMembers && !State.Configuration.IsVoter(State.Id);

    /// <summary>Appends a no-op to learn which entries are committed (sections 5.4.2 and 8).</summary>
    public void Begin()
    {
        State.Timer.SetDeadline(State.Now + State.Options.ElectionTimeoutMax);
        State.Step.Emit(new SetTimer(RaftTimer.Heartbeat, State.Options.HeartbeatInterval));
        Append([new LogEntry(State.Log.LastIndex.Next, State.Term.CurrentTerm, NoOp.Instance)]);
        AppendConfiguration(_membership.WithCurrentHistory(), null);
    }

    public override LeadershipTransfer? Leave()
    {
        var transfer = _transfers.Current;
        if (State.Term.Leader is not null || State.Term.CurrentTerm == transfer?.Term)
        {
            transfer?.Answer(State);
            transfer?.ForwardHeldBack(State);
            transfer = null;
        }

        _membership.Abandon();
        _proposals.Abandon();
        _reads.Abandon();
        return transfer;
    }

    /// <summary>Check-quorum: true if no quorum has replied for an election timeout (dissertation, section 6.2).</summary>
    public bool HasExpired()
    {
        if (!State.Rules.StepsDownWithoutQuorum(State.Options) || State.Now < State.Timer.Deadline)
        {
            return false;
        }

        State.Timer.Postpone(_progress.LastQuorumContact + State.Options.ElectionTimeoutMax);
        return State.Now >= State.Timer.Deadline;
    }

    public void HandOver() => _transfers.AskToCampaign(_transfers.Successor());

    public override void OnMessage(MessageReceived received)
    {
        switch (received.Message)
        {
            case AppendEntriesReply reply:
                OnAppendEntriesReply(reply);
                break;
            case InstallSnapshotReply reply:
                OnInstallSnapshotReply(reply);
                break;
            case ReadIndexRequest request:
                if (_progress.Of(request.From) is not null)
                {
                    EnqueueRead(new PendingRead(null, request.From, request.ReadContext));
                }

                break;
            case TimeoutNow or ReadIndexReply:
                // Only followers handle these.
                break;
            case PreVoteReply or RequestVoteReply:
                // Late replies from the election that this server won.
                break;
            case AppendEntries or InstallSnapshot:
                State.Require(false, $"{received.Message.From} leads in the same term");
                break;
            default:
                base.OnMessage(received);
                break;
        }
    }

    public override void OnElectionTimer() => State.Timer.SetDeadline(
        State.Timer.Deadline > State.Now ? State.Timer.Deadline : State.Now + State.Options.ElectionTimeoutMax);

    public override void OnHeartbeatTimer()
    {
        State.Step.Emit(new SetTimer(RaftTimer.Heartbeat, State.Options.HeartbeatInterval));
        if (_transfers.GiveUpIfLate() is { Proposals.Count: > 0 } heldBack)
        {
            OnPropose(heldBack);
        }

        AppendConfiguration(_membership.Readmission(), null);
        _transfers.BeginIfAnotherShouldLead();
        _reads.OnHeartbeatTimer();
    }

    public override void OnCommitNoticeTimer() => _replicator.OnCommitNoticeTimer();

    public override void OnPersisted() => CommitAndAnnounce();

    public override void OnPropose(Propose propose)
    {
        if (_transfers.Current is { } transfer)
        {
            transfer.HoldBack(propose, State);
            return;
        }

        var entries = _proposals.EntriesOf(propose);
        if (entries.Count > 0)
        {
            Append(entries);
        }
    }

    public override void OnRead(Read read) => TryRead(read.Request);

    public override bool TryRead(RequestId request)
    {
        EnqueueRead(new PendingRead(request, null, 0));
        return true;
    }

    public override void OnTransferLeadership(TransferLeadership transfer) => _transfers.OnRequest(transfer);

    public override void OnChangeMembers(ChangeMembers change) => AppendConfiguration(_membership.Accept(change), change.Request);

    public override void OnDiskFull() => _transfers.TransferBecauseDiskIsFull();

    public override void OnSnapshotUnreadable(SnapshotMetadata snapshot) => _replicator.CancelInstalls(snapshot);

    public override void OnSnapshotFailed()
    {
        if (_keeper.LastIsUnreadable && _keeper.LastReadable is null)
        {
            _transfers.TransferBecauseSnapshotIsDamaged(_keeper.ReplacementPause);
        }
    }

    public override IReadOnlyList<MemberStatus> MemberStatuses() => _progress.Statuses();

    public override void AssertInvariants() => _progress.AssertInvariants();

    private void OnAppendEntriesReply(AppendEntriesReply reply)
    {
        if (_progress.RecordContact(reply.From, reply.HeartbeatSequence) is not { } peer)
        {
            return;
        }

        if (reply.Success)
        {
            peer.Contact.Priority = reply.Priority;
            State.Require(reply.MatchIndex <= State.Log.LastIndex, $"{peer.Id} acknowledges {reply.MatchIndex}");
            var match = LogIndex.Min(reply.MatchIndex, State.Log.LastIndex);
            OnMatch(peer, reply.HeartbeatSequence, match);
            State.Rules.AfterMatch(peer, match);
            return;
        }

        if (!peer.IsStaleReply(reply.HeartbeatSequence, reply.RejectedIndex))
        {
            _replicator.OnAppendRejected(peer, reply);
        }

        _reads.ServeConfirmed();
    }

    private void OnInstallSnapshotReply(InstallSnapshotReply reply)
    {
        if (_progress.RecordContact(reply.From, reply.HeartbeatSequence) is not { } peer)
        {
            return;
        }

        if (reply.Installed)
        {
            OnMatch(peer, reply.HeartbeatSequence, reply.SnapshotIndex);
            return;
        }

        if (peer.Installing?.LastIncludedIndex == reply.SnapshotIndex)
        {
            _snapshots.OnStored(peer, reply.NextOffset);
        }

        _reads.ServeConfirmed();
    }

    private void OnMatch(Progress peer, long sequence, LogIndex match)
    {
        var hasRisen = peer.Accepted(sequence, match);
        var hasCommitted = hasRisen && AdvanceCommit();
        if (hasCommitted && IsRemoved)
        {
            CoverageMark.Hit(
                "MembershipTests.A_leader_that_is_removed_leads_until_it_is_committed_without_counting_itself_then_hands_over_and_leaves");
            return;
        }

        AppendConfiguration(_membership.PromoteIfCaughtUp(peer), null);
        _replicator.SendEntries(peer);
        _transfers.AskTargetIfCaughtUp(peer);
        if (hasCommitted)
        {
            AnnounceCommit();
        }
        else
        {
            _replicator.SendCommitIfIdle(peer);
        }

        _reads.ServeConfirmed();
    }

    private void EnqueueRead(PendingRead read)
    {
        // TimeoutNow can arrive late and overrides leases, so leases stay off for the rest of the term.
        var mayUseLease = _proposals.HasCommittedInItsTerm && !(_transfers.HasSentTimeoutNow && State.Rules.LeaseEndsWithTransfer);
        _reads.OnRead(read, mayUseLease);
    }

    private void Append(IReadOnlyList<LogEntry> entries)
    {
        State.Append(entries);
        _progress.Update();
        _replicator.SendEntries();
    }

    private void AppendConfiguration(ClusterConfiguration? next, RequestId? request)
    {
        if (next is not null)
        {
            Append([_membership.EntryOf(next, request)]);
        }
    }

    private void CommitAndAnnounce()
    {
        if (AdvanceCommit() && !IsRemoved)
        {
            AnnounceCommit();
        }
    }

    /// <summary>
    /// The commit rule (sections 5.3 and 5.4.2, figure 8): commits up to the last entry that a quorum has on disk, if it is from the
    /// current term.
    /// </summary>
    private bool AdvanceCommit()
    {
        var reached = _progress.QuorumMatch;
        if (reached <= State.Commits.CommitIndex || !State.Rules.MayCommit(State.Log.TermAt(reached), State.Term.CurrentTerm))
        {
            return false;
        }

        State.Commits.CommitTo(reached, _proposals);
        ContinueMembershipChange();
        return true;
    }

    private void AnnounceCommit()
    {
        _reads.SendHeartbeatsIfReadsWait();
        _replicator.SendCommit();
    }

    /// <summary>Appends C-new once C-old,new commits, and drops the former members once C-new commits.</summary>
    private void ContinueMembershipChange()
    {
        if (State.Configurations.LatestIndex > State.Commits.CommitIndex)
        {
            return;
        }

        if (_membership.EntryAfterJoint() is { } entry)
        {
            Append([entry]);
            return;
        }

        _replicator.DismissFormerMembers();
    }
}

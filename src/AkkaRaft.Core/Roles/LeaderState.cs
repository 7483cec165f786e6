namespace AkkaRaft.Core.Roles;

/// <summary>Accepts, replicates and commits commands (Raft paper, sections 5.3 and 5.4).</summary>
internal sealed class LeaderState : RoleState
{
    private readonly SnapshotKeeper _keeper;
    private readonly ProgressTracker _progress;
    private readonly SnapshotSender _snapshots;
    private readonly Replicator _replicator;
    private readonly ProposalTracker _proposals;
    private readonly LogLease _lease;
    private readonly LeaderCommits _commits;
    private readonly LeaderReads _reads;
    private readonly LeadershipTransfers _transfers;
    private readonly MembershipChanges _membership;
    private bool _isOver;

    public LeaderState(ServerState state, ITransitions transitions, SnapshotKeeper keeper, HeartbeatSequence sequence, bool isTransfer)
        : base(state, transitions)
    {
        _keeper = keeper;
        _progress = new ProgressTracker(state, sequence);
        _snapshots = new SnapshotSender(state, keeper, _progress, sequence);
        _replicator = new Replicator(state, _progress, sequence, _snapshots);
        _proposals = new ProposalTracker(state);
        _lease = new LogLease(state, isTransfer);
        _commits = new LeaderCommits(state, _progress, _proposals, _lease);
        _reads = new LeaderReads(state, _progress, _replicator, _proposals, keeper, sequence, _lease);
        _transfers = new LeadershipTransfers(state, _progress, _replicator, _reads);
        _membership = new MembershipChanges(state, _progress, _transfers, _proposals);
    }

    public override RaftRole Role => RaftRole.Leader;

    public override bool HasLiveLeader => State.Now - _progress.LastQuorumContact < State.Options.ElectionTimeoutMin;

    public override IEnumerable<SnapshotMetadata> Installing => _snapshots.Installing;

    public override LogIndex FirstIndexNeeded => _snapshots.FirstIndexNeeded;

    /// <summary>Appends a no-op to learn which entries are committed (sections 5.4.2 and 8).</summary>
    public void Begin()
    {
        State.Timer.SetDeadline(State.Now + State.Options.ElectionTimeoutMax);
        State.Step.Emit(new SetTimer(RaftTimer.Heartbeat, _lease.NextHeartbeat));
        Append([new LogEntry(State.Log.LastIndex.Next, State.Term.CurrentTerm, NoOp.Instance)]);
        AppendConfiguration(_membership.NamingHistory(), null);
    }

    public override LeadershipTransfer? Leave()
    {
        _isOver = true;
        _progress.Clear();
        var transfer = _transfers.Remove();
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

    /// <summary>Runs before every input, so that a paused leader does not count the replies that queued up during the pause.</summary>
    public override void CheckExpiry()
    {
        if (HasExpired() || State.Writes.HasStalled)
        {
            _transfers.AskToCampaign(State.Writes.HasStalled ? _transfers.Successor() : null);
            Transitions.BecomeFollower(State.Term.CurrentTerm, null);
        }
    }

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
        State.Step.Emit(new SetTimer(RaftTimer.Heartbeat, _lease.NextHeartbeat));
        Govern();
        _reads.OnHeartbeatTimer();
        if (_lease.IsUsed)
        {
            CommitWhatIsWritten();
        }
    }

    public override void OnCommitNoticeTimer() => _replicator.OnCommitNoticeTimer();

    public override void OnPersisted() => CommitWhatIsWritten();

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
            _transfers.TransferBecauseSnapshotIsDamaged(_proposals.HasCommittedInItsTerm, _keeper.ReplacementPause);
        }
    }

    public override IReadOnlyList<MemberStatus> MemberStatuses() => _progress.Statuses();

    public override void AssertInvariants() => _progress.AssertInvariants();

    /// <summary>Check-quorum: true if no quorum has replied for an election timeout (dissertation, section 6.2).</summary>
    private bool HasExpired()
    {
        if (!State.Rules.StepsDownWithoutQuorum(State.Options) || State.Now < State.Timer.Deadline)
        {
            return false;
        }

        State.Timer.Postpone(_progress.LastQuorumContact + State.Options.ElectionTimeoutMax);
        return State.Now >= State.Timer.Deadline;
    }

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
        }
        else if (!peer.IsStaleReply(reply.HeartbeatSequence, reply.RejectedIndex))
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
        }
        else if (peer.Installing?.LastIncludedIndex == reply.SnapshotIndex)
        {
            _snapshots.OnStored(peer, reply.NextOffset);
        }

        _reads.ServeConfirmed();
    }

    private void OnMatch(Progress peer, long sequence, LogIndex match)
    {
        var hasRisen = peer.Accepted(sequence, match);
        var hasCommitted = hasRisen && AdvanceCommit();
        if (_isOver)
        {
            // The commit removed this server from the cluster.
            CoverageMark.Hit(
                "MembershipTests.A_leader_that_is_removed_leads_until_it_is_committed_without_counting_itself_then_hands_over_and_leaves");
            return;
        }

        AppendConfiguration(_membership.NoteCatchingUp(peer), null);

        _replicator.SendEntries(peer);
        _transfers.AskTargetIfCaughtUp(peer);
        if (hasCommitted)
        {
            AnnounceCommit();
        }
        else
        {
            _replicator.TellCommitIfIdle(peer);
        }
    }

    private void EnqueueRead(PendingRead read)
    {
        _reads.OnRead(read);
        if (_transfers.Current is null && _reads.NeedEntry())
        {
            Append([_proposals.EmptyEntry()]);
        }
    }

    private void Append(IReadOnlyList<LogEntry> entries)
    {
        _lease.NoteAppended(entries[0].Index);
        State.Append(entries);
        _progress.Update();
        _replicator.SendEntries();
        if (State.Rules.CommitsBeforeDurable)
        {
            CommitWhatIsWritten();
        }
    }

    private void AppendConfiguration(ClusterConfiguration? next, RequestId? request)
    {
        if (next is not null)
        {
            Append([_membership.EntryOf(next, request)]);
        }
    }

    private void CommitWhatIsWritten()
    {
        if (AdvanceCommit())
        {
            AnnounceCommit();
        }
    }

    private bool AdvanceCommit()
    {
        if (!_commits.Advance())
        {
            return false;
        }

        MoveChangeOn();
        return true;
    }

    private void AnnounceCommit()
    {
        _reads.SendHeartbeatsIfReadsWait();
        _replicator.TellCommit();
    }

    /// <summary>
    /// Appends C-new once C-old,new commits. A removed leader steps down once C-new commits (dissertation, section 4.2.2).
    /// </summary>
    private void MoveChangeOn()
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
        if (!State.Configuration.IsVoter(State.Id))
        {
            _transfers.AskToCampaign(_transfers.Successor());
            Transitions.BecomeFollower(State.Term.CurrentTerm, null);
        }
    }

    private void Govern()
    {
        if (_transfers.GiveUpIfLate() is { Proposals.Count: > 0 } heldBack)
        {
            OnPropose(heldBack);
        }

        AppendConfiguration(_membership.Readmission(), null);

        _transfers.BeginIfAnotherShouldLead(_proposals.HasCommittedInItsTerm);
    }
}

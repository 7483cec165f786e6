using AkkaRaft.Core.Decisions;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Links;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Roles;

/// <summary>Accepts, replicates and commits commands (Raft paper, sections 5.3 and 5.4).</summary>
/// <remarks>
/// This class passes each input to its components, which emit effects, return entries or call <see cref="TryAppend"/>. Only this class
/// appends and commits. It never steps down by itself: <see cref="RaftServer"/> checks <see cref="HasExpired"/> and
/// <see cref="MustYieldToStall"/> before each input, and <see cref="IsRemoved"/> after it.
/// </remarks>
internal sealed class LeaderState : RoleState, IOwnEntries
{
    private readonly LogCompactor _keeper;
    private readonly SnapshotSender _snapshots;
    private readonly Replicator _replicator;
    private readonly ProposalTracker _proposals;
    private readonly LeaderReads _reads;
    private readonly TransferTargets _targets;
    private readonly LeadershipTransfers _transfers;
    private readonly AutomaticTransfers _automaticTransfers;
    private readonly MembershipChanges _membership;
    private readonly LeaderSleep _sleep;
    private readonly FailedCommands _failedCommands;
    private readonly FailureStreak _streak;
    private readonly StateMachineDecisions _decisions;
    private readonly DueEntries _due;
    private readonly Comparisons _comparisons;
    private readonly Resyncs _resyncs;

    public LeaderState(ServerState state, RaftServer server, LogCompactor keeper, long lastSequence) : base(state, server)
    {
        _keeper = keeper;
        Followers = new ProgressTracker(state, lastSequence);
        _snapshots = new SnapshotSender(state, keeper, Followers);
        _replicator = new Replicator(state, Followers, keeper, _snapshots);
        _proposals = new ProposalTracker(state, Followers);
        _streak = new FailureStreak(state);
        _comparisons = new Comparisons(state, Followers, keeper, TryAppendForComparison);
        _resyncs = new Resyncs(state, keeper, Followers, _snapshots);
        _targets = new TransferTargets(state, Followers);
        _transfers = new LeadershipTransfers(state, Followers, _replicator, _targets, _streak, _comparisons);
        _automaticTransfers = new AutomaticTransfers(state, Followers, _proposals, _streak, _targets, _transfers);
        _reads = new LeaderReads(state, Followers, _replicator, _proposals);
        _membership = new MembershipChanges(state, Followers, _transfers, _proposals);
        _sleep = new LeaderSleep(state, Followers, _replicator, _transfers, _reads);
        _failedCommands = new FailedCommands(state, Followers, this);
        _decisions = new StateMachineDecisions(state, Followers, this);
        _due = new DueEntries(state, this);
    }

    public ProgressTracker Followers { get; }

    public override bool HasLiveLeader => IsAsleep || State.Now - Followers.LastQuorumContact < State.Options.ElectionTimeoutMin;

    public override bool IsAsleep => _sleep.IsAsleep;

    public bool IsTransferring => _transfers.IsInProgress;

    /// <summary>Whether this leader is putting its digest into the log before a handover.</summary>
    public bool IsRecording => _comparisons.IsUrgent;

    public bool IsActivatingVersion => _decisions.IsActivating;

    /// <summary>
    /// Whether this leader's removal is committed. It keeps leading until then (dissertation, section 4.2.2). In one rare case, a
    /// learner must be elected (<c>NoteBlockedCandidate</c>). It leaves in the same way, once it has committed its no-op.
    /// </summary>
    public bool IsRemoved => _proposals.HasCommittedInItsTerm && !State.IsChangingMembers && !State.Configuration.IsVoter(State.Id);

    /// <summary>
    /// Whether this leader must step down because its journal has stalled. It stays if all followers are in trouble too: the next leader
    /// would stall in the same way, and the elections would leave no time to commit anything.
    /// </summary>
    public bool MustYieldToStall => State.Writes.HasStalled && !_targets.AreAllFollowersWorse;

    /// <summary>
    /// Whether this leader is being removed. Before its successor skips an inherited command that throws, it must ask this leader whether
    /// that command succeeded here. It cannot ask a former member. So this leader takes no further commands, and applies its log first.
    /// </summary>
    private bool IsLeaving => State.Machine.Profile.FailsCommands && !State.Configuration.Voters.Contains(State.Id);

    /// <summary>
    /// Appends a no-op to learn which entries are committed (Raft paper, sections 5.4.2 and 8). Sending it is the term's first heartbeat.
    /// </summary>
    public void Begin()
    {
        State.Timer.SetDeadline(State.Now + State.Options.ElectionTimeoutMax);
        State.Emit(new SetTimer(RaftTimer.Heartbeat, State.Options.HeartbeatInterval));
        var profile = State.Machine.Profile;
        var noOp = new NoOp { LeaderBuildId = profile.BuildId, LeaderMark = profile.Mark.Id, Defaults = profile.Defaults };
        Append([new LogEntry(State.Log.LastIndex.Next, State.CurrentTerm, noOp)]);
        AppendConfiguration(_membership.WithCurrentHistory(), null);
    }

    public override void Handle(RaftInput input)
    {
        switch (input)
        {
            case var _ when _sleep.TryHandle(input):  // Only in a region.
                break;
            case Propose propose when IsLeaving:
                foreach (var proposal in propose.Proposals)
                {
                    State.Reject(proposal.Request, RejectionReason.LeaderNotReady);
                }

                break;
            case Propose propose:
                OnPropose(propose);
                break;
            case Persisted:
                if (AdvanceCommitIndex() && !IsRemoved)
                {
                    AnnounceCommit();
                }

                break;
            case MessageReceived { Message: AppendEntriesReply reply } received when Followers.Of(reply.From) is { } peer:
                peer.Contact.LatestFormat = received.LatestFormat;
                OnAppendEntriesReply(peer, reply);
                break;
            case MessageReceived { Message: InstallSnapshotReply reply } when Followers.Of(reply.From) is { } peer:
                OnInstallSnapshotReply(peer, reply);
                break;
            case MessageReceived { Message: ReadIndexRequest request } when Followers.Of(request.From) is not null:
                OnRead(new PendingRead(null, request.From, request.ReadContext));
                break;
            case MessageReceived { Message: PreVote { LeadershipTransfer: true } syncing }:
                _transfers.Current?.OnSyncing(syncing.From, syncing.Term);
                break;
            case MessageReceived { Message: AppendEntries or InstallSnapshot } received when received.Message.Term == State.CurrentTerm:
                State.Require(false, $"{received.Message.From} also claims to lead this term");
                break;
            case Read read:
                OnRead(new PendingRead(read.Request));
                break;
            case TimerElapsed { Timer: RaftTimer.Election }:
                var deadline = State.Timer.Deadline;
                State.Timer.SetDeadline(deadline > State.Now ? deadline : State.Now + State.Options.ElectionTimeoutMax);
                break;
            case TimerElapsed { Timer: RaftTimer.Heartbeat }:
                OnHeartbeatTimer();
                break;
            case TimerElapsed { Timer: RaftTimer.CommitNotice }:
                _replicator.OnCommitNoticeTimer();
                break;
            case TransferLeadership transfer:
                _transfers.OnRequest(transfer);
                break;
            case ChangeMembers change:
                AppendConfiguration(_membership.Accept(change), change.Request);
                break;
            case SubmitAdminEntry submit:
                _decisions.OnRequest(submit);
                break;
            case Stopping when !IsTransferring:
            case ReportReceived { Report.WantsDigest: true } when !IsTransferring && State.Stop.Phase == StopPhase.None:
                _comparisons.Hurry();
                break;
            case Applied:
                _replicator.SendNotices();
                break;
            case ApplyThrew:
                _streak.OnFailed();
                break;
            case DiskSpaceChanged:
                _automaticTransfers.BeginIfUnhealthy();
                break;
            case SnapshotUnreadable unreadable:
                _replicator.CancelInstalls(unreadable.Snapshot);
                break;
            case SnapshotFailed when _keeper.LastIsUnreadable && _keeper.LastReadable is null:
                _automaticTransfers.BeginBecauseSnapshotIsDamaged();
                break;
            default:
                base.Handle(input);
                break;
        }
    }

    /// <summary>Appends commands to the log, and sends them to the followers (Raft paper, figure 2).</summary>
    private void OnPropose(Propose propose)
    {
        if (_transfers.Current is { } transfer)
        {
            transfer.HoldBack(propose);
            return;
        }

        _due.BeforeProposals();
        if (_proposals.EntriesOf(propose) is { Count: > 0 } entries)
        {
            Append(entries);
        }
    }

    /// <summary>Advances a follower's nextIndex and matchIndex, or backs up and tries again (Raft paper, figure 2).</summary>
    /// <remarks>The indexes are set in <see cref="Progress.Accepted"/> and <see cref="Progress.Probe"/>.</remarks>
    private void OnAppendEntriesReply(Progress peer, AppendEntriesReply reply)
    {
        peer.Contact.Record(reply.HeartbeatSequence, State.Now);
        peer.Contact.HealthLevel = reply.HealthLevel;
        if (reply.Success)
        {
            State.Machine.Clocks.Note(peer.Id, reply.Clock);
            peer.Contact.Priority = reply.Priority;
            peer.Contact.HasOtherBuild = State.Machine.IsOtherBuild(reply.BuildId);
            State.Require(reply.MatchIndex <= State.Log.LastIndex, $"{peer.Id} acknowledged entry {reply.MatchIndex}, beyond the log");
            peer.Link.OnReply(reply.MatchIndex, reply.Position, State.Now);
            OnMatch(peer, reply.HeartbeatSequence, reply.MatchIndex);
            return;
        }

        if (!peer.IsStaleReply(reply.HeartbeatSequence, reply.RejectedIndex))
        {
            _replicator.OnAppendRejected(peer, reply);
        }

        _reads.ServeConfirmed();
    }

    /// <summary>The commit rule (Raft paper, figure 2 and section 5.4.2). Returns whether the commit index has advanced.</summary>
    /// <remarks>
    /// A majority is not enough for an entry of an earlier term, because a later leader could still overwrite it. In figure 8, s1 copies
    /// its entry of term 2 to a majority in term 4, and dies. s5 has an entry of term 3 at that index, so it can win the next election,
    /// and replace the entry everywhere. So a leader counts replicas only for an entry of its own term. Once a majority has that one, s5
    /// cannot win, and all earlier entries are committed with it.
    /// </remarks>
    private bool AdvanceCommitIndex()
    {
        // The paper's N: the highest index that a majority has on disk.
        var reached = Followers.QuorumMatch;
        if (reached <= State.Commits.CommitIndex || State.Log.TermAt(reached) != State.CurrentTerm)
        {
            return false;
        }

        State.Commits.CommitTo(reached);
        State.Commits.Issue(_proposals);
        ContinueMembershipChange();  // Section 6
        return true;
    }

    /// <summary>Fails pending requests when the leader steps down. Returns any unfinished transfer; FollowerState completes it.</summary>
    public LeadershipTransfer? Leave()
    {
        var transfer = _transfers.Current;
        if (State.Term.Leader is not null || State.CurrentTerm == transfer?.Term)
        {
            transfer?.AnswerAndForward();
            transfer = null;
        }

        _transfers.Abandon();
        _membership.Abandon();
        _decisions.Abandon();
        _proposals.Abandon();
        _reads.Abandon();
        return transfer;
    }

    /// <summary>Check-quorum: true if no quorum has replied for an election timeout (dissertation, section 6.2).</summary>
    public bool HasExpired()
    {
        if (IsAsleep || !State.Options.CheckQuorum || State.Now < State.Timer.Deadline)
        {
            return false;
        }

        State.Timer.Postpone(Followers.LastQuorumContact + State.Options.ElectionTimeoutMax);
        return State.Now >= State.Timer.Deadline;
    }

    /// <inheritdoc cref="LeaderSleep.WakeFor" />
    public void WakeFor(RaftInput input) => _sleep.WakeFor(input);

    /// <summary>Appends the entries that no client asks for. Call this after each input, so that none of them can be missed.</summary>
    public void AppendOwnEntries()
    {
        _failedCommands.AppendDue();
        _decisions.SkipIfCovered();
        if (_decisions.TakeAgreed() is { } agreed)
        {
            _sleep.Wake();
            OnPropose(new Propose(State.Now, [agreed]));
        }

        LeaveJointConsensusIfDue();
        _comparisons.AppendDue();
        _transfers.ContinueIfRecorded();
        if (IsLeaving)
        {
            return;
        }

        RaiseFormatIfReadByAll();
        _due.AppendDue();
        _decisions.ActivateIfSupported();
    }

    /// <remarks>The target of a transfer must catch up with the log. If it takes over, it appends these entries itself.</remarks>
    public bool TryAppend(EntryPayload payload, int count = 1) => _transfers.Current is null && TryAppendOwn(payload, count);

    private bool TryAppendForComparison(EntryPayload payload) =>
        _transfers.Current is null or { AwaitsDigest: true } && TryAppendOwn(payload, count: 1);

    private bool TryAppendOwn(EntryPayload payload, int count)
    {
        if (_proposals.OwnEntries(payload, count) is not { Count: > 0 } entries)
        {
            return false;
        }

        _sleep.Wake();
        Append(entries);
        return true;
    }

    public void TransferForStop() =>
        _transfers.OnRequest(new TransferLeadership(State.Now, Request: null, Target: null, Forwarded: true), isRecorded: true);

    public void HandOver() => _transfers.AskToCampaign(_targets.Successor());

    /// <summary>
    /// Handles a read. Once this leader has sent TimeoutNow, it stops using its lease for the rest of the term, because that message could
    /// arrive late and start an election while the lease is valid.
    /// </summary>
    public void OnRead(PendingRead read) =>
        _reads.OnRead(read, mayUseLease: _proposals.HasCommittedInItsTerm && !_transfers.HasSentTimeoutNow);

    /// <summary>Sends an empty AppendEntries to each follower, so that none starts an election (Raft paper, figure 2).</summary>
    private void OnHeartbeatTimer()
    {
        State.Emit(new SetTimer(RaftTimer.Heartbeat, State.Options.HeartbeatInterval));
        ReviewTransfersAndMembers();  // Not in figure 2.

        // Each round of heartbeats also confirms the reads that wait, so LeaderReads begins it.
        _reads.SendHeartbeats();
    }

    private void ReviewTransfersAndMembers()
    {
        if (_transfers.GiveUpIfDue() is { Proposals.Count: > 0 } heldBack)
        {
            OnPropose(heldBack);
        }

        AppendConfiguration(_membership.Readmission(), null);
        _automaticTransfers.BeginIfUnhealthy();
        _automaticTransfers.BeginIfAnotherIsPreferred();
        _resyncs.Review();
    }

    private void OnInstallSnapshotReply(Progress peer, InstallSnapshotReply reply)
    {
        peer.Contact.Record(reply.HeartbeatSequence, State.Now);
        _resyncs.OnReply(peer, reply);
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
        var hasRisen = peer.Accepted(sequence, match, State.Now);
        _snapshots.OnMatch(peer);
        var hasCommitted = hasRisen && AdvanceCommitIndex();
        if (hasCommitted && IsRemoved)
        {
            // This reply has committed the leader's own removal, so it no longer leads.
            return;
        }

        if (State.Configuration.Promotable.Contains(peer.Id))
        {
            AppendConfiguration(_membership.PromoteIfCaughtUp(peer), null);
        }

        _replicator.SendEntries(peer);
        if (_transfers.Current is { } transfer)
        {
            _transfers.AskTargetIfCaughtUp(transfer, peer);
        }

        if (hasCommitted)
        {
            AnnounceCommit();
        }
        else
        {
            _replicator.SendNotice(peer);
        }

        _reads.ServeConfirmed();
    }

    private void Append(List<LogEntry> entries)
    {
        State.Machine.Stamp(entries);
        State.Append(entries);
        Followers.Update();
        _replicator.SendEntries();
    }

    private void AppendConfiguration(ClusterConfiguration? next, IRequest? request)
    {
        if (next is not null)
        {
            Append([_membership.EntryOf(next, request)]);
        }
    }

    private void RaiseFormatIfReadByAll()
    {
        if (_membership.WithLaterFormat() is { } raised)
        {
            _sleep.Wake();
            AppendConfiguration(raised, null);
        }
    }

    private void AnnounceCommit()
    {
        _reads.SendHeartbeatsIfReadsWait();
        _replicator.SendNotices();
    }

    /// <summary>Joint consensus: appends C-new once C-old,new commits, and drops the former members once C-new commits.</summary>
    private void ContinueMembershipChange()
    {
        if (!State.IsChangingMembers)
        {
            _replicator.DismissFormerMembers();
        }
        else
        {
            LeaveJointConsensusIfDue();
        }
    }

    private void LeaveJointConsensusIfDue()
    {
        var isDue = State.Configurations.Latest.IsJoint && State.Configurations.LatestIndex <= State.Commits.CommitIndex
            && _proposals.HasCommittedInItsTerm;
        if (!isDue)
        {
            return;
        }

        var mustApplyFirst = IsLeaving && State.Commits.LastApplied < State.Log.LastIndex && State.Health.IsHealthy;
        if (!mustApplyFirst)
        {
            Append([_membership.EntryAfterJoint()]);
        }
    }
}

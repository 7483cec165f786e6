using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Roles;

/// <summary>Responds to leaders and candidates (Raft paper, section 5.2).</summary>
internal sealed class FollowerState(
    ServerState state, RaftServer server, SnapshotReceiver receiver, LocalReads localReads, ClusterFormation formation)
    : RoleState(state, server)
{
    private bool _hasLetOthersCampaign;

    /// <summary>A transfer that this server began as leader, and whose outcome is still unknown.</summary>
    public LeadershipTransfer? Transfer { get; set; }

    public override bool IsAsleep => !State.Timer.IsSet;

    private bool MayTakeOver =>
        State.Configuration.IsVoter(State.Id) && !State.HasStaleIncarnation && State.Health.Level != HealthLevel.Unhealthy;

    public override void Handle(RaftInput input)
    {
        switch (input)
        {
            case MessageReceived { Message: AppendEntries append }:
                OnAppendEntries(append);
                break;
            case MessageReceived { Message: InstallSnapshot install }:
                OnInstallSnapshot(install);
                break;
            case MessageReceived { Message: TimeoutNow } when MayTakeOver:
                EndTransfer();
                Server.BecomeCandidate(isTransfer: true);
                break;
            case MessageReceived { Message: ReadIndexReply reply }:
                localReads.OnReadIndexReply(reply, this);
                break;
            case MessageReceived { Message: PreVote request } when request.Term >= State.CurrentTerm:
                // If this comes from the leader, it has stepped down or restarted. An older term would mean a delayed message.
                TryDoubtLeader(request.From);
                base.Handle(input);
                break;
            case PeerDisconnected disconnected:
                OnPeerDisconnected(disconnected.Peer);
                break;
            case TimerElapsed { Timer: RaftTimer.Election } when State.Links.VouchForLeader:
                // The follower falls asleep, and the leader's next message sets the timer again. But its time passes only with inputs, so
                // it must stay awake to notice a state machine that hangs.
                if (State.Commits.LastApplied < State.Commits.LastIssued)
                {
                    State.Timer.Reset();
                }

                break;
            case LeaderGone gone when gone.Term == State.CurrentTerm && State.Term.Leader is { } leader:
                OnPeerDisconnected(leader);
                break;
            default:
                base.Handle(input);
                break;
        }
    }

    protected override void Campaign()
    {
        EndTransfer();
        State.History.LeaveIfNew();
        if (formation.Continue())
        {
            return;
        }

        if (State.Health.IsHealthy || _hasLetOthersCampaign)
        {
            base.Campaign();
            return;
        }

        // Wait for one more timeout, so that a healthy server wins. An unhealthy one must campaign in the end: it may be the only one that
        // can win.
        _hasLetOthersCampaign = true;
        Server.BecomeFollower(State.CurrentTerm, null);
        State.Timer.Reset();
    }

    /// <summary>
    /// Schedules an early pre-vote when the leader's connection closes. If the leader is still alive, the other voters refuse
    /// (dissertation, section 9.6). Delays follow the order of succession, to avoid split votes.
    /// </summary>
    private void OnPeerDisconnected(ServerId peer)
    {
        if (TryDoubtLeader(peer) && MayCampaign)
        {
            var before = State.OtherVoters.Count(voter => voter != peer && State.Precedes(voter, State.Id));
            State.Timer.Hurry(before * State.Options.HeartbeatInterval, State.Options.HeartbeatInterval / 2);
        }
    }

    /// <summary>If the peer is the live leader, stops refusing votes for its sake and returns true.</summary>
    private bool TryDoubtLeader(ServerId peer)
    {
        if (State.Term.Leader != peer || State.Term.LastLeaderContact is null || !State.Rules.MayDoubtLeader(State.Options))
        {
            return false;
        }

        State.Term.LastLeaderContact = null;
        if (IsAsleep)
        {
            State.Timer.Reset();
        }

        return true;
    }

    protected override void OnPreVoteGranted(ServerId asking)
    {
        if (State.Timer.IsHurried)
        {
            State.Timer.AwaitOutcome();
        }
    }

    /// <summary>Log matching (Raft paper, section 5.3, and the "receiver implementation" of AppendEntries in figure 2).</summary>
    private void OnAppendEntries(AppendEntries request)
    {
        FollowLeader(request.From);
        LostWriteCheck.Check(State, request);
        State.Health.LeaderCommit = request.LeaderCommit;
        State.Health.IsLeaderCommitRecent = true;
        if (State.History.IsNew && request.Initial is { } initial)
        {
            State.History.BeginLog(initial, State.History.Id);
        }

        if (!State.Rules.HasPrevious(State.Log, request.PrevLogIndex, request.PrevLogTerm))
        {
            RejectAppend(request);
            return;
        }

        if (State.Writes.DiskIsFull && !LetsANewLeaderServe(request))
        {
            // Drop the request. The leader resends it until there is space.
            return;
        }

        // A halted follower keeps accepting entries while one of them may skip its failed entry.
        var mayNeedSkip = State.Failures.FailedAt > request.LeaderApplied;
        if (State.Commits.Backlog.IsFull && !mayNeedSkip && !LetsANewLeaderServe(request))
        {
            // Drop the request, or the entries that wait for a slow state machine would fill the memory.
            return;
        }

        AppendNewEntries(request.Entries);
        var lastCovered = request.PrevLogIndex + request.Entries.Count;
        State.Commits.CommitTo(LogIndex.Min(request.LeaderCommit, lastCovered));
        State.Commits.LearnOutcomes(request.LeaderApplied);
        State.Commits.Issue();
        Acknowledge(request, lastCovered);
    }

    private void OnInstallSnapshot(InstallSnapshot install)
    {
        FollowLeader(install.From);
        LostWriteCheck.Check(State, install);

        // A snapshot would be restored only after the backlog, so it would not help. But it takes a state machine past a failed entry.
        if (!State.Commits.Backlog.IsFull || State.Failures.Current is not null)
        {
            receiver.OnInstallSnapshot(install);
        }
    }

    /// <summary>
    /// Whether the request holds only entries that a new leader must commit before it can serve reads. A follower accepts these few entries
    /// even when its disk is full.
    /// </summary>
    private bool LetsANewLeaderServe(AppendEntries request) => request.Entries.All(
        entry => entry.Index > request.LeaderCommit && (entry.Term < request.Term || entry.Payload is NoOp));

    private void FollowLeader(ServerId leader)
    {
        State.Require(State.Term.Leader is null || State.Term.Leader == leader, $"{leader} and {State.Term.Leader} both lead this term");
        State.Term.Leader = leader;
        State.Term.LastLeaderContact = State.Now;
        State.Health.WasToldOfRemoval = false;
        State.BlocksCandidate = false;
        _hasLetOthersCampaign = false;
        State.Timer.Reset();
        EndTransfer();
    }

    /// <summary>
    /// Appends the entries that the log lacks. It truncates the log only on a conflict, because a delayed request must not remove newer
    /// entries (Raft paper, section 5.3).
    /// </summary>
    private void AppendNewEntries(IReadOnlyList<LogEntry> entries)
    {
        // Entries covered by a snapshot are committed, so they always match.
        var held = 0;
        while (held < entries.Count && State.Rules.AlreadyHas(State.Log, entries[held]))
        {
            held++;
        }

        if (held == entries.Count)
        {
            return;
        }

        if (entries[held].Index <= State.Log.LastIndex)
        {
            State.CutFrom(entries[held].Index);
        }

        State.Append(held == 0 ? entries : [.. entries.Skip(held)]);
    }

    /// <summary>
    /// Acknowledges entries once they are durable. Heartbeat replies do not wait for pending entries, so that a slow disk does not look
    /// like a failed server.
    /// </summary>
    private void Acknowledge(AppendEntries request, LogIndex lastCovered)
    {
        var isHeartbeat = request.Entries.Count == 0;
        var match = isHeartbeat ? LogIndex.Min(lastCovered, State.Writes.DurableIndex) : lastCovered;
        var reply = new AppendEntriesReply(
            State.Id, request.From, State.CurrentTerm, request.HeartbeatSequence, true, match, LogIndex.Zero, LogIndex.Zero, Term.Zero)
        {
            Priority = State.Options.Priority,
            BuildId = State.Machine.Profile.BuildId,
        };
        State.Post(reply, acknowledged: match);
    }

    private void RejectAppend(AppendEntries request)
    {
        var conflict = State.Log.LastIndexWithTermAtMost(request.PrevLogTerm, request.PrevLogIndex) ?? State.Log.LastIncludedIndex;
        State.Post(new AppendEntriesReply(
            State.Id, request.From, State.CurrentTerm, request.HeartbeatSequence, Success: false, MatchIndex: LogIndex.Zero,
            RejectedIndex: request.PrevLogIndex, ConflictIndex: conflict, ConflictTerm: State.Log.TermAt(conflict)));
    }

    private void EndTransfer()
    {
        Transfer?.AnswerAndForward();
        Transfer = null;
    }
}

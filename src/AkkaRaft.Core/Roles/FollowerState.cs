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
    private readonly EntryAssembler _parts = new();
    private bool _hasLetOthersCampaign;

    /// <summary>A transfer that this server began as leader, and whose outcome is still unknown.</summary>
    public LeadershipTransfer? Transfer { get; set; }

    public override bool IsAsleep => !State.Timer.IsSet;

    private bool MayTakeOver =>
        State.Configuration.IsVoter(State.Id) && !State.HasStaleIncarnation && State.Health.Level != HealthLevel.Unhealthy
        && State.Stop.Phase == StopPhase.None && State.Guard.AllowsCampaign;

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
                State.Links.LetFollowerSleep();  // Only in a region.
                break;
            default:
                base.Handle(input);
                break;
        }
    }

    /// <summary>The receiver of AppendEntries (Raft paper, figure 2 and section 5.3).</summary>
    private void OnAppendEntries(AppendEntries request)
    {
        // Rule 1: reject a leader of an earlier term.
        if (request.Term < State.CurrentTerm)
        {
            RejectFormerLeader(request);
            return;
        }

        FollowLeader(request.From);
        request = _parts.Add(request);                          // Not in figure 2: a large entry comes in parts.
        LostWriteCheck.Check(State, request);                   // Not in figure 2: a leader from an old copy of a disk.
        State.Commits.NoteLeaderCommit(request.LeaderCommit);   // Not in figure 2: how far this server lags.
        State.Checks.LaterDigest = request.LaterDigest;         // Not in figure 2: the digest to check first.
        BeginLogIfNew(request);                                 // Not in figure 2: a new member's first configuration.

        // Rule 2: reject the request unless the log has the entry before the new ones.
        if (!State.Log.Matches(request.PrevLogIndex, request.PrevLogTerm))
        {
            RejectAppend(request);
            return;
        }

        // Not in figure 2: backpressure. The leader sends the request again.
        if (!HasRoomFor(request))
        {
            State.Narrator?.DropsEntries(request, State.Writes.DiskIsFull ? "its own disk is full" : "its own state machine lags too far");
            return;
        }

        // Not in figure 2: a server that stops only applies what it has.
        if (IsStoppingBefore(request))
        {
            State.Narrator?.DropsEntries(request, $"{State.Id} is stopping");
            AdvanceCommitIndex(request with { Entries = [] });
            return;
        }

        AppendNewEntries(request.Entries);                      // Rules 3 and 4
        AdvanceCommitIndex(request);                            // Rule 5
        AcknowledgeWhenDurable(request);
    }

    /// <summary>Deletes a conflicting entry and all that follow it (rule 3), and appends the entries that the log lacks (rule 4).</summary>
    /// <remarks>
    /// Requests can arrive late or twice. Suppose that this server has acknowledged the entries 4 to 6, and then gets an old request with
    /// only entry 4. If it replaced everything after entry 3, it would delete two entries that the leader may have committed. So it
    /// truncates its log only where a term differs.
    /// </remarks>
    private void AppendNewEntries(IReadOnlyList<LogEntry> entries)
    {
        var held = 0;
        while (held < entries.Count && State.Log.Matches(entries[held].Index, entries[held].Term))
        {
            held++;
        }

        if (held == entries.Count)
        {
            return;
        }

        if (entries[held].Index <= State.Log.LastIndex)
        {
            State.Narrator?.Truncates(entries[held]);
            State.CutFrom(entries[held].Index);
        }

        State.Append(held == 0 ? entries : [.. entries.Skip(held)]);
    }

    /// <summary>Adopts the leader's commit index (rule 5), and applies the committed entries.</summary>
    /// <remarks>
    /// The log is known to match the leader's only up to the end of the request. Suppose that it has entry 5 from a former leader, and a
    /// heartbeat after entry 4 says that the commit index is 5. That may be another entry 5. So the commit index stops at entry 4.
    /// </remarks>
    private void AdvanceCommitIndex(AppendEntries request)
    {
        State.Commits.CommitTo(LogIndex.Min(request.LeaderCommit, LastCoveredBy(request)));

        // Not in figure 2: a follower applies only what its leader has applied, because a command that throws there is skipped.
        State.Commits.LearnOutcomes(request.LeaderApplied);
        State.Commits.Issue();
    }

    private static LogIndex LastCoveredBy(AppendEntries request) => request.PrevLogIndex + request.Entries.Count;

    /// <summary>
    /// Acknowledges entries once they are durable. Heartbeat replies do not wait for pending entries, so that a slow disk does not look
    /// like a failed server.
    /// </summary>
    private void AcknowledgeWhenDurable(AppendEntries request)
    {
        var lastCovered = LastCoveredBy(request);
        var isHeartbeat = request.Entries.Count == 0;
        var match = isHeartbeat ? LogIndex.Min(lastCovered, State.Writes.DurableIndex) : lastCovered;
        var reply = new AppendEntriesReply(
            State.Id, request.From, State.CurrentTerm, request.HeartbeatSequence, true, match, LogIndex.Zero, LogIndex.Zero, Term.Zero)
        {
            Priority = State.Options.Priority,
            BuildId = State.Machine.Profile.BuildId,
            Position = request.Position,
            Clock = State.Machine.ClockToSend,
        };
        State.Post(reply, acknowledged: match);
    }

    private void RejectAppend(AppendEntries request)
    {
        State.Narrator?.RejectsAppend(request);
        var conflict = State.Log.LastIndexWithTermAtMost(request.PrevLogTerm, request.PrevLogIndex) ?? State.Log.LastIncludedIndex;
        State.Post(new AppendEntriesReply(
            State.Id, request.From, State.CurrentTerm, request.HeartbeatSequence, Success: false, MatchIndex: LogIndex.Zero,
            RejectedIndex: request.PrevLogIndex, ConflictIndex: conflict, ConflictTerm: State.Log.TermAt(conflict)));
    }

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

    private void BeginLogIfNew(AppendEntries request)
    {
        if (State.History.IsNew && request.Initial is { } initial)
        {
            State.History.BeginLog(initial, State.History.Id);
        }
    }

    /// <summary>
    /// Whether this server is stopping, and leaves the entries to the others. Its last snapshot then covers every entry that it has helped
    /// to commit. So the next leader need not replay them, perhaps with other code. It still needs decisions and digests.
    /// </summary>
    private bool IsStoppingBefore(AppendEntries request) => State.Stop.Phase >= StopPhase.HandingOver && request.Entries.Count > 0
        && !State.Failures.AwaitsDecision && !State.Checks.IsComparing && !request.Entries.Any(entry => entry.Payload is SkipEntry);

    /// <summary>Whether the disk has space, and the entries that wait for a slow state machine leave enough memory.</summary>
    private bool HasRoomFor(AppendEntries request)
    {
        // If a command has thrown here, one of the next entries may be the decision to skip it. Only that would shorten the backlog.
        var mayNeedSkip = State.Failures.FailedAt > request.LeaderApplied;
        var isFull = State.Writes.DiskIsFull || (State.Commits.Backlog.IsFull && !mayNeedSkip);
        return !isFull || LetsANewLeaderServe(request);
    }

    /// <summary>
    /// Whether the request holds only entries that a new leader must commit before it can serve reads. A follower accepts these few entries
    /// even when its disk is full.
    /// </summary>
    private static bool LetsANewLeaderServe(AppendEntries request) => request.Entries.All(
        entry => entry.Index > request.LeaderCommit && (entry.Term < request.Term || entry.Payload is NoOp));

    /// <summary>The receiver of InstallSnapshot (Raft paper, figure 13). <see cref="SnapshotReceiver"/> has its other rules.</summary>
    private void OnInstallSnapshot(InstallSnapshot install)
    {
        if (install.Term < State.CurrentTerm)
        {
            RejectFormerLeader(install);
            return;
        }

        FollowLeader(install.From);
        LostWriteCheck.Check(State, install);

        // A snapshot would be restored only after the backlog, so it would not help. But it replaces a state machine that has halted.
        if (!State.Commits.Backlog.IsFull || State.Failures.Current is not null)
        {
            receiver.OnInstallSnapshot(install);
        }
    }

    /// <summary>Not in figure 2: a cluster forms before its first election, and an unhealthy server lets the others go first.</summary>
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
    /// (dissertation, section 9.6). All followers agree on an order (<c>Precedes</c>), and take turns to avoid split votes.
    /// </summary>
    private void OnPeerDisconnected(ServerId peer)
    {
        if (TryDoubtLeader(peer) && MayCampaign)
        {
            var before = State.OtherVoters.Count(voter => voter != peer && State.Precedes(voter, State.Id));
            State.Timer.Hurry(before * State.Options.HeartbeatInterval, State.Options.HeartbeatInterval / 2);
        }
    }

    /// <summary>If the peer is the live leader, stops treating it as live, so that this server may vote, and returns true.</summary>
    /// <remarks>
    /// This needs pre-vote, so that a false alarm does not disrupt a live leader. Lease reads must be off, because they rely on every
    /// server waiting for the whole election timeout (dissertation, section 6.4.1).
    /// </remarks>
    private bool TryDoubtLeader(ServerId peer)
    {
        var mayDoubt = State.Options.PreVote && !State.Options.LeaseReads;
        if (!mayDoubt || State.Term.Leader != peer || State.Term.LastLeaderContact is null)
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

    private void EndTransfer()
    {
        Transfer?.AnswerAndForward();
        Transfer = null;
    }
}

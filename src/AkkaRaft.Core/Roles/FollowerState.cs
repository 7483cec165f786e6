namespace AkkaRaft.Core.Roles;

/// <summary>Responds to leaders and candidates (Raft paper, section 5.2).</summary>
internal sealed class FollowerState(
    ServerState state,
    ITransitions transitions,
    SnapshotReceiver receiver,
    LocalReads localReads,
    ClusterFormation formation,
    LeadershipTransfer? transfer)
    : RoleState(state, transitions)
{
    private LeadershipTransfer? _transfer = transfer;

    public override RaftRole Role => RaftRole.Follower;

    public override void OnMessage(MessageReceived received)
    {
        switch (received.Message)
        {
            case AppendEntries append:
                OnAppendEntries(append);
                break;
            case InstallSnapshot install:
                FollowLeader(install.From);
                receiver.OnInstallSnapshot(install);
                break;
            case TimeoutNow:
                OnTimeoutNow();
                break;
            case ReadIndexReply reply:
                localReads.OnReadIndexReply(reply, this);
                break;
            case PreVoteReply or RequestVoteReply or AppendEntriesReply or InstallSnapshotReply:
                // Late replies to requests sent in an earlier role.
                break;
            case ReadIndexRequest:
                // This server is no longer the leader. The sender will retry.
                break;
            default:
                base.OnMessage(received);
                break;
        }
    }

    public override void OnElectionTimer()
    {
        if (State.Timer.CheckDeadline())
        {
            EndTransfer();
            State.LeaveHistoryIfNew();
            if (!formation.Continue())
            {
                Campaign();
            }
        }
    }

    /// <summary>
    /// The leader may have crashed, so start a pre-vote early. If it is alive, the other voters refuse (dissertation, section 9.6). Delays
    /// are staggered by name to avoid split votes.
    /// </summary>
    public override void OnPeerDisconnected(ServerId peer)
    {
        if (State.Term.Leader != peer || State.Term.LastLeaderContact is null || !State.Rules.MayDoubtLeader(State.Options))
        {
            return;
        }

        State.Term.ForgetLeaderContact();
        if (MayCampaign)
        {
            var before = State.OtherVoters.Count(voter => voter != peer && voter.CompareTo(State.Id) < 0);
            State.Timer.Hurry(before * State.Options.HeartbeatInterval, State.Options.HeartbeatInterval / 2);
        }
    }

    protected override void OnPreVoteGranted(ServerId asking)
    {
        if (State.Timer.IsHurried)
        {
            State.Timer.AwaitOutcome();
        }
    }

    /// <summary>Raft paper, figure 2, AppendEntries "receiver implementation".</summary>
    private void OnAppendEntries(AppendEntries request)
    {
        FollowLeader(request.From);
        if (State.IsNew && request.Initial is { } initial)
        {
            State.BeginLog(initial, State.History);
        }

        if (!State.Rules.HoldsPrevious(State.Log, request.PrevLogIndex, request.PrevLogTerm))
        {
            RejectAppend(request);
            return;
        }

        if (State.Writes.DiskIsFull && !LetsANewLeaderServe(request))
        {
            // Drop the request. The leader resends it until there is space.
            CoverageMark.Hit("DiskFullTests.A_follower_takes_no_entries_and_answers_heartbeats");
            return;
        }

        AppendNewEntries(request.Entries);
        var lastCovered = request.PrevLogIndex + request.Entries.Count;
        State.Commits.CommitTo(LogIndex.Min(request.LeaderCommit, lastCovered));
        Acknowledge(request, lastCovered);
    }

    /// <summary>A full disk still accepts the few entries that a new leader must commit before it can serve reads.</summary>
    private bool LetsANewLeaderServe(AppendEntries request) => request.Entries.All(
        entry => entry.Index > request.LeaderCommit && (entry.Term < request.Term || entry.Payload is NoOp));

    private void FollowLeader(ServerId leader)
    {
        State.Require(
            State.Term.Leader is null || State.Term.Leader == leader, $"{leader} leads in the same term as {State.Term.Leader}");
        State.Term.RecordLeaderContact(leader, State.Now);
        State.Timer.Reset();
        EndTransfer();
    }

    /// <summary>Truncates only on a real conflict, because a delayed request must not remove newer entries (section 5.3).</summary>
    private void AppendNewEntries(IReadOnlyList<LogEntry> entries)
    {
        // Entries covered by a snapshot are committed, so they always match.
        var held = 0;
        while (held < entries.Count && State.Rules.Keeps(State.Log, entries[held]))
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

    /// <summary>Entries are acknowledged once durable. Heartbeats do not wait, so that a slow disk does not look like a failure.</summary>
    private void Acknowledge(AppendEntries request, LogIndex lastCovered)
    {
        var isHeartbeat = request.Entries.Count == 0;
        var covered = isHeartbeat ? LogIndex.Min(lastCovered, State.Writes.DurableIndex) : lastCovered;
        var match = State.Rules.Acknowledged(covered, State.Writes.DurableIndex);
        State.Outbox.Post(
            new AppendEntriesReply(
                State.Id,
                request.From,
                State.Term.CurrentTerm,
                request.HeartbeatSequence,
                true,
                match,
                LogIndex.Zero,
                LogIndex.Zero,
                Term.Zero)
            {
                Priority = State.Options.Priority,
            },
            State.Writes.SequenceThatWrites(match));
    }

    private void RejectAppend(AppendEntries request)
    {
        var conflict = State.Log.LastIndexWithTermAtMost(request.PrevLogTerm, request.PrevLogIndex) ?? State.Log.LastIncludedIndex;
        State.Outbox.Post(new AppendEntriesReply(
            State.Id,
            request.From,
            State.Term.CurrentTerm,
            request.HeartbeatSequence,
            false,
            LogIndex.Zero,
            request.PrevLogIndex,
            conflict,
            State.Log.TermAt(conflict)));
    }

    private void OnTimeoutNow()
    {
        if (State.Configuration.IsVoter(State.Id)
            && !State.Writes.HasStalled
            && !State.Writes.DiskIsFull
            && !State.HasStaleIncarnation)
        {
            EndTransfer();
            Transitions.BecomeCandidate(isTransfer: true);
        }
    }

    private void EndTransfer()
    {
        var transfer = _transfer;
        _transfer = null;
        transfer?.Answer(State);
        transfer?.ForwardHeldBack(State);
    }
}

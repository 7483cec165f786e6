using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>The changes to the core's source that make each deliberate bug.</summary>
internal static class MutationTable
{
    /// <summary>Turns the core's own assertions off, so that the simulator's invariants have to find the bug.</summary>
    private static readonly SourceEdit[] WithoutAssertions =
    [
        new("Engine/ServerState.cs", "throw Broken(facts.ToString());", "return;"),
        new("Roles/LeaderState.cs", "HeartbeatSequence, reply.MatchIndex);",
            "HeartbeatSequence, LogIndex.Min(reply.MatchIndex, State.Log.LastIndex));"),
    ];

    public static IEnumerable<SourceEdit> EditsOf(CoreMutation fault) => WithoutAssertions.Concat(BugOf(fault));

    private static SourceEdit[] BugOf(CoreMutation fault) => fault switch
    {
        // The simulated disk has this bug, and not the core.
        CoreMutation.None or CoreMutation.ForgetVoteAtRestart => [],

        // Votes and quorums
        CoreMutation.SkipUpToDateCheck => [new("Roles/RoleState.cs", "lastLogTerm > State.Log.LastTerm ||", "true ||")],
        CoreMutation.AnswerBeforeWrite => [new("Engine/DurableWrites.cs", "if (needed <= DurableSequence)", "if (true)")],
        CoreMutation.KeepLeadingWithoutQuorum => [new("Roles/LeaderState.cs", "!State.Options.CheckQuorum", "true")],
        CoreMutation.ChangeAtCommit =>
            [new("Engine/ServerState.cs", "Configuration => Configurations.Latest;", "Configuration => Configurations.At(SettledIndex);")],
        CoreMutation.CountVoteTwice => [CountAsAnotherVoter(when: "granted && votes.ContainsKey(from)")],
        CoreMutation.LearnerCountsOwnVote => [CountAsAnotherVoter(when: "State.Configuration.Learners.Contains(from)")],
        CoreMutation.DecideByOneMajority => [new("Membership/Quorum.cs", "return configuration.IsJoint ?", "return false ?")],
        CoreMutation.CountLearners =>
        [
            new("Membership/Quorum.cs", "ReachedByMajority(configuration.Voters,",
                "ReachedByMajority([.. configuration.Voters, .. configuration.Learners],"),
        ],

        // Replication and reads
        CoreMutation.CommitEarlierTerm => [new("Roles/LeaderState.cs", " || State.Log.TermAt(reached) != State.CurrentTerm", "")],
        CoreMutation.SkipLogCheck =>
        [
            new("Roles/FollowerState.cs", "!State.Log.Matches(request.PrevLogIndex, request.PrevLogTerm)",
                "request.PrevLogIndex > State.Log.LastIndex"),
        ],
        CoreMutation.CutOnPrefix =>
        [
            new("Roles/FollowerState.cs", "State.Log.Matches(entries[held].Index, entries[held].Term)",
                "entries[held].Index <= State.Log.LastIncludedIndex"),
        ],
        CoreMutation.LeaderCountsUnwrittenEntries =>
            [new("Leader/ProgressTracker.cs", "? _state.Writes.DurableIndex :", "? _state.Log.LastIndex :")],
        CoreMutation.ApplyTwice =>
            [new("Engine/CommitState.cs", "next = LastIssued.Next;", "next = LogIndex.Max(LastIssued, new LogIndex(1));")],
        CoreMutation.LetMatchFall => [new("Leader/Progress.cs", "return risen;", "MatchIndex = matchIndex; return risen;")],
        CoreMutation.AcknowledgeBeyondRequest =>
        [
            new("Roles/FollowerState.cs", "isHeartbeat ? LogIndex.Min(lastCovered, State.Writes.DurableIndex) : lastCovered",
                "State.Writes.DurableIndex"),
        ],
        CoreMutation.ReadWithoutQuorum => [new("Leader/LeaderReads.cs", "mayUseLease && HasLease", "true")],
        CoreMutation.LeaseWithoutBound => [new("Leader/LeaderReads.cs", "state.Now < _leaseUntil", "_leaseUntil > TimeSpan.Zero")],
        CoreMutation.DoubtLeaderDespiteLease => [new("Roles/FollowerState.cs", " && !State.Options.LeaseReads", "")],
        CoreMutation.LeaseOutlivesTransfer => [new("Roles/LeaderState.cs", " && !_transfers.HasSentTimeoutNow", "")],

        // Identity
        CoreMutation.FormWithMajority =>
            [new("Identity/ClusterFormation.cs", "confirmed != participants.Count", "2 * confirmed <= participants.Count")],
        CoreMutation.IgnoreIncarnations =>
        [
            new("Engine/RaftServer.cs", "_state.IncarnationOf(received.Message.From) == received.Incarnation", "true"),
            new("Engine/ServerState.cs", "IncarnationOf(Id) != History.Identity.Incarnation", "false"),
            new("Engine/ServerState.cs", "!Configuration.Voters.IsEmpty && incarnation == History.Identity.Incarnation", "true"),
        ],
        CoreMutation.IgnoreHistories => [new("Identity/HistoryState.cs", "history != Id && history != 0 && Id != 0", "false")],
        CoreMutation.ReadmitAsVoter =>
            [new("Leader/MembershipChanges.cs", "ConfigurationChanger.Readmit(", "ConfigurationChanger.WithIncarnation(")],
        CoreMutation.FormWithoutListening =>
        [
            new("Identity/ClusterFormation.cs", "_found.Count == 0 && state.Now >= ListensUntil", "_found.Count == 0"),
            new("Identity/ClusterFormation.cs", "IsWaiting && history != 0 && _found.Count < MaxFound", "false"),
        ],
        CoreMutation.SecondClusterContinues => [new("Identity/HistoryState.cs", "OlderHistory ??= other;", "")],
        CoreMutation.ClientFollowsNewestHistory =>
        [
            new("Identity/HistoryChoice.cs", "if (!ShouldLeaveFor(report, now))", "if (report.History < Current)"),
        ],

        CoreMutation.HoldOwnRunAgainstDisk =>
            [new("Identity/PeerPromises.cs", "run == record.Run ? record.OfOtherRuns : record.Highest", "record.Highest")],
        CoreMutation.VoteAtColdStart => [new("Identity/RestartGuard.cs", "HasCutWrite || state.Now < _coldUntil", "HasCutWrite")],
        CoreMutation.VoteAfterCut => [new("Identity/RestartGuard.cs", "HasCutWrite = started.HasCutWrite;", "")],

        // Health
        CoreMutation.HandOverAfterOneCall => [new("Leader/AutomaticTransfers.cs", "backlog.IsExplainedByOneCall || ", "")],
        CoreMutation.DiscardLateVotes => [new("Engine/RaftServer.cs", "? last.Votes : []", "? [] : []")],
        CoreMutation.UnhealthyLeaderStays =>
            [new("Leader/AutomaticTransfers.cs", "state.Health.IsHealthy || transfers.Current is not null", "true")],
        CoreMutation.UnhealthyFollowerTakesOver =>
            [new("Engine/HealthMonitor.cs", "if (!IsHealthy && !OnlyWaitsForDecision)", "if (false)")],
        CoreMutation.HandOverToEquallySlow => [new("Engine/HealthMonitor.cs", "IsDraining || wasSlow", "IsDraining")],

        // Snapshots
        CoreMutation.InstallOverNewerCommit =>
            [new("Snapshots/SnapshotReceiver.cs", "(index <= state.Commits.CommitIndex && !ReplacesDivergedState(index)) || ", "")],
        CoreMutation.AnswerFormerLeadersRound =>
            [new("Snapshots/SnapshotReceiver.cs", " && incoming.Asked.Term == state.CurrentTerm", "")],
        CoreMutation.SnapshotWithoutSessions =>
            [new("Replicated/ReplicatedState.cs", "_sessions.Capture()", "new SessionTable<TAnswer>().Capture()")],
        CoreMutation.SnapshotWithoutVersion =>
            [new("Replicated/ReplicatedState.cs", "UseVersion(capture.StateMachineVersion);", "UseVersion(1);")],
        CoreMutation.SnapshotWithoutLeaderBuildId => [new("Replicated/ReplicatedState.cs", "Leader = Leader,", "Leader = NoOp.Instance,")],
        CoreMutation.SnapshotWithoutTimers => [new("Replicated/CommandContext.cs", "Timers.Capture()", "[]")],

        // Rules, time and timers
        CoreMutation.ActivateWithoutAll =>
            [new("Decisions/StateMachineDecisions.cs", "?.LatestVersion ?? 0", "?.LatestVersion ?? int.MaxValue")],
        CoreMutation.TimeGoesBack => [new("Replicated/CommandContext.cs", "if (time > Now)", "if (time != default)")],
        CoreMutation.FireTimerEarly => [new("Replicated/CommandContext.cs", "Timers.FirstDue(Now)", "Timers.First")],
        CoreMutation.PeriodicTimerCatchesUp => [new("Replicated/CommandContext.cs", "OnFired(fired, Now)", "OnFired(fired, fired.Due)")],

        // Digests
        CoreMutation.IgnoreDigests => [new("Replicated/DigestCheck.cs", "own != logged.Value", "false")],
        CoreMutation.PassDigestUncomputed => [new("Replicated/Applier.cs", "&& _check.Awaits(digest)", "&& false")],
        CoreMutation.SnapshotWhileComparing => [new("Snapshots/LogCompactor.cs", " && !state.Checks.IsComparing", "")],
        CoreMutation.CheckNoReplay => [new("Replicated/Applier.cs", "index == _lastDigest.Compared", "false")],

        // Failed commands
        CoreMutation.ApplyBeforeSkip =>
        [
            new("Engine/CommitState.cs", "state.Skips.LastToApply(mayTry ? CommitIndex : LastOutcome, known: CommitIndex)",
                "mayTry ? CommitIndex : LastOutcome"),
            new("Leader/Replicator.cs", "state.Skips.LastToApply(LogIndex.Min(state.Machine.LeaderApplied, committed), known: committed)",
                "LogIndex.Min(state.Machine.LeaderApplied, committed)"),
        ],
        CoreMutation.FailedCommandActs => [new("Replicated/ReplicatedState.cs", "Context.Discard();", "")],
        CoreMutation.KeepChangedState => [new("Replicated/ReplicatedState.cs", "isOfCommand && _code.ApplyIsAtomic", "isOfCommand")],
        CoreMutation.StopAtRepeatedDecision => [new("Replicated/ReplicatedState.cs", "decision.Skipped <= _lastDecided", "false")],
        CoreMutation.IgnoreFormerLeaders => [new("Decisions/FailedCommands.cs", "unheard.Count == 0", "true")],
        CoreMutation.IgnoreKnownSuccess => [new("Decisions/FailedCommands.cs", "report.LeaderApplied >= failure.Index", "false")],
        CoreMutation.ForgetMarkAtRestart => [new("Replicated/Applier.cs", "shell.Store(advanced);", "")],
        CoreMutation.ApplyBeforeTheLeader => [new("Roles/FollowerState.cs", "(request.LeaderApplied)", "(request.LeaderCommit)")],
        _ => throw new ArgumentException($"Add {fault} to {nameof(MutationTable)}."),
    };

    private static SourceEdit CountAsAnotherVoter(string when) => new(
        "Roles/CandidateState.cs",
        "votes[from] =",
        $"if ({when}) from = State.Configuration.Voters.FirstOrDefault(other => !votes.ContainsKey(other), from); votes[from] =");
}

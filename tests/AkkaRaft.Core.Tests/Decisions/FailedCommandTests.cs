using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Decisions;

/// <summary>
/// The decision about a command that throws. Entry 2 is the command, from s2 in term 1. Entry 3 starts s3's term 2, and s1 leads term 3
/// from entry 4.
/// </summary>
public class FailedCommandTests
{
    private const long Ours = 7;
    private const long Other = 8;

    private static readonly StateMachineProfile Profile =
        new() { BuildId = Ours, FailsCommands = true, Mark = new(MarkOf(S1), I(0)) };
    private static readonly SessionCommand Bad = new(new SessionId(5), Sequence: 1, Acknowledged: 0, Put("bad"));
    private static readonly SkipEntry Decision = new(I(2)) { Error = "it threw" };

    [Theory]
    [InlineData(Ours)]
    [InlineData(Other)]
    [InlineData(0)]
    public void It_is_skipped_once_each_leader_since_the_entry_has_said_that_it_has_not_applied_it(long formerBuild)
    {
        var scene = FailedLeader(formerBuild, formerBuild);

        Assert.Empty(Decisions(Report(scene, S4)));
        Assert.Empty(Decisions(Report(scene, S2)));
        Assert.Equal([Decision], Decisions(Report(scene, S3)));
    }

    [Fact]
    public void Former_leaders_that_never_got_to_the_entry_need_not_try_it()
    {
        var scene = FailedLeader();
        Send(scene, Held(S2));

        Assert.Equal([Decision], Decisions(Send(scene, Held(S3))));
    }

    [Theory]
    [InlineData(1, 0, 0)]
    [InlineData(3, 2, 0)]
    [InlineData(3, 0, 99)]
    public void A_former_leader_proves_nothing_while_it_may_still_answer_or_after_it_has_forgotten(long term, long issued, long mark)
    {
        var scene = FailedLeader(first: Other);
        Report(scene, S3);

        var report = Held(S2) with { Term = T(term), LastIssued = I(issued), MarkId = MarkOf(S2) + mark };

        Assert.Empty(Decisions([.. Send(scene, report), .. Wait(scene, seconds: 10)]));
    }

    [Fact]
    public void A_leader_skips_a_command_of_its_own_term_at_once_and_asks_nobody()
    {
        var scene = LeaderOfMixedBuilds();
        scene.Propose(1);
        scene.DiskCatchesUp();
        Accept(scene, S3, Ours);

        var effects = Throw(scene, 5);

        Assert.Equal([Decision with { Skipped = I(5) }], Decisions(effects));
        Assert.Empty(effects.OfType<SendReport>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_former_leader_that_has_halted_at_an_earlier_entry_counts_unless_it_is_retrying(bool isBlocked)
    {
        var scene = FailedLeader();
        Report(scene, S3);

        var effects = Send(scene, Failed(S2) with { FailedAt = I(1), IsBlocked = isBlocked });

        Assert.Equal(isBlocked, Decisions(effects).Any());
    }

    [Fact]
    public void An_operator_can_skip_an_entry_whose_outcome_a_halted_former_leader_awaits_for_its_retry()
    {
        var scene = FailedLeader();
        scene.Step(new ApplyThrew(scene.Now, Failure(2)));
        scene.Step(new SubmitAdminEntry(scene.Now, R(1), new SkipEntry(I(2))));
        Send(scene, Held(S3));

        Assert.Equal([new SkipEntry(I(2))], Decisions(Send(scene, Failed(S2) with { FailedAt = I(1) })));
    }

    [Fact]
    public void A_failure_from_before_a_term_says_nothing_about_the_leader_of_that_term()
    {
        var scene = FailedLeader(second: Other);
        Report(scene, S2);

        Assert.Empty(Decisions([.. Send(scene, Failed(S3) with { Term = T(1) }), .. Wait(scene, seconds: 10)]));
    }

    [Theory]
    [InlineData(Ours)]
    [InlineData(Other)]
    [InlineData(0)]
    public void A_silent_leader_with_any_code_halts_the_state_machine_until_it_reports(long buildId)
    {
        var scene = FailedLeader(first: buildId);

        Assert.Empty(Decisions([.. Report(scene, S3), .. Wait(scene, seconds: 11, silent: S2)]));
        Assert.Equal(HaltReason.LeaderUnheard, scene.Server.Halt!.Reason);

        Assert.Equal([Decision], Decisions(Report(scene, S2)));
    }

    /// <summary>A leader that has diverged never reaches the entry, so no operator could skip it there.</summary>
    [Fact]
    public void A_server_that_has_halted_only_for_a_former_leader_may_still_take_over()
    {
        var scene = FailedLeader();
        Report(scene, S3);
        Wait(scene, seconds: 11, silent: S2);
        Assert.Equal(HaltReason.LeaderUnheard, scene.Server.Halt!.Reason);
        scene.Receive(scene.Append(S3, 4, 3, [], commit: 4, term: 4) with { LeaderApplied = I(1) });

        scene.Receive(new TimeoutNow(S3, S1, T(4)));

        Assert.Equal(RaftRole.Candidate, scene.Server.Role);
    }

    [Fact]
    public void Nothing_is_skipped_while_a_member_answers_heartbeats_and_has_not_reported()
    {
        var scene = FailedLeader();

        Assert.Empty(Decisions([.. Report(scene, S3), .. Wait(scene, seconds: 20)]));
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(0, 2)]
    public void An_entry_that_the_log_or_a_mark_shows_as_applied_is_never_skipped(long inLog, long inMark)
    {
        var scene = FailedLeader(leaderApplied: inLog);
        Report(scene, S2);

        Assert.Empty(Decisions([.. Send(scene, Failed(S3) with { LeaderApplied = I(inMark) }), .. Wait(scene, seconds: 4)]));
        Assert.Equal(HaltReason.WasApplied, scene.Server.Halt!.Reason);
    }

    [Fact]
    public void The_entry_that_removes_a_member_records_what_only_that_member_has_applied()
    {
        var scene = FailedLeader();
        Send(scene, Failed(S2) with { LeaderApplied = I(2) });

        var entries = scene.Change(1, new RemoveMember(S2)).Written<EntriesAppended>().SelectMany(written => written.Entries);

        Assert.Equal(I(2), Assert.Single(entries).LeaderApplied);
    }

    [Fact]
    public void A_report_from_before_a_new_history_no_longer_counts()
    {
        var scene = new Scene(new PersistentState(), Settings, stateMachine: Profile);
        scene.Step(new Bootstrap(scene.Now, Members(3)));
        Send(scene, PastTheEntry(S2));
        Assert.NotNull(scene.Server.ReportOf(S2));

        scene.Receive(scene.Append(S3, 0, 0, []) with { Term = T(1) }, incarnation: 0, history: 9);

        Assert.Equal(9, scene.Server.History);
        Assert.Null(scene.Server.ReportOf(S2));
    }

    [Fact]
    public void The_leader_waits_for_a_former_leader_that_responds_until_its_state_machine_counts_as_hung()
    {
        var scene = FailedLeader();
        Send(scene, Held(S3) with { LastIssued = I(3) });

        Assert.Empty(Decisions([.. Report(scene, S2), .. Wait(scene, seconds: 29)]));
        Assert.Null(scene.Server.Halt);
        Assert.Empty(Decisions(Wait(scene, seconds: 2)));
        Assert.Equal(HaltReason.LeaderUnheard, scene.Server.Halt?.Reason);
    }

    [Fact]
    public void Reports_during_a_transfer_cause_only_one_decision()
    {
        var scene = FailedLeader();
        scene.Transfer(1, S2);
        List<RaftEffect> effects = [];

        for (var i = 0; i < 3; i++)
        {
            effects.AddRange([.. Report(scene, S2), .. Report(scene, S3)]);
        }

        Assert.Equal([Decision], Decisions([.. effects, .. Wait(scene, seconds: 1), .. Report(scene, S2)]));
    }

    [Fact]
    public void A_follower_applies_only_what_a_leader_has_applied()
    {
        var scene = new Scene(Disk(Members(3), term: 1), Settings, stateMachine: Profile);
        var append = scene.Append(S2, 0, 0, [new(I(1), T(1), NoOp.Instance), new(I(2), T(1), Bad)], commit: 2);

        Assert.Equal([I(1)], scene.Receive(append with { LeaderApplied = I(1) }).Applied());
        Assert.Equal(I(2), scene.Server.CommitIndex);
        Assert.Equal([I(2)], scene.Receive(append).Applied());
    }

    [Fact]
    public void A_former_leader_carries_out_a_skip_before_the_leader_has_applied_it()
    {
        var scene = FailedLeader();

        var effects = scene.Receive(scene.Append(S3, 4, 3, [new(I(5), T(4), Decision)], commit: 5, term: 4) with { LeaderApplied = I(1) });

        Assert.Equal([new ApplySkip(I(2), Decision.Error)], effects.OfType<ApplySkip>());
    }

    [Fact]
    public void A_heartbeat_tells_a_follower_what_is_committed_and_what_is_applied()
    {
        var scene = LeaderOfMixedBuilds();
        scene.Propose(1);
        scene.DiskCatchesUp();
        Accept(scene, S2, Other);

        var heartbeat = scene.HeartbeatTimeout().Sent<AppendEntries>().Single(append => append.To == S2);

        Assert.Equal((I(5), I(4)), (heartbeat.LeaderCommit, heartbeat.LeaderApplied));
    }

    /// <summary>
    /// The follower has the command, but its replies are lost. Regression: it assumed that the command had succeeded, and halted.
    /// </summary>
    [Fact]
    public void A_follower_learns_no_outcome_from_a_leader_that_has_compacted_a_skip_that_it_lacks()
    {
        var scene = FailedLeader(options: Settings with { SnapshotCatchUpEntries = 0 });
        scene.Propose(1);
        Report(scene, S2);
        Assert.Equal([Decision], Decisions(Report(scene, S3)));
        scene.DiskCatchesUp();
        scene.Accept(S2, match: 6);
        scene.Apply();
        CompactUpTo(5);
        scene.Refuse(S3, rejected: 5, hint: 4, conflictTerm: 3);
        Wait(scene, seconds: 1, silent: S3, last: 6);

        CompactUpTo(6);

        Assert.Equal([(S2, I(6)), (S3, I(0))], Notices(scene.HeartbeatTimeout()));

        void CompactUpTo(long index)
        {
            scene.Step(new SnapshotTaken(scene.Now, Snapshot(index, term: 3, Members(3))));
            scene.DiskCatchesUp();
            Assert.Equal(I(index), scene.Server.LastIncludedIndex);
        }
    }

    [Fact]
    public void Followers_get_one_notice_of_an_entry_once_the_leader_has_applied_it()
    {
        var scene = LeaderOfMixedBuilds();
        scene.Propose(1);
        scene.DiskCatchesUp();

        Assert.Empty(Notices([.. Accept(scene, S2, Other), .. Accept(scene, S3, Ours), .. scene.CommitNoticeTimeout()]));
        Assert.Equal([(S2, I(5)), (S3, I(5))], Notices([.. scene.Apply(), .. scene.CommitNoticeTimeout()]));
    }

    [Fact]
    public void A_follower_whose_read_waits_gets_its_notice_without_a_timer_even_with_entries_in_flight()
    {
        var scene = LeaderOfMixedBuilds();
        scene.Propose(1);
        scene.DiskCatchesUp();
        Accept(scene, S3, Ours);
        var round = scene.Receive(new ReadIndexRequest(S2, S1, T(3), 1)).Sent<AppendEntries>().First().HeartbeatSequence;
        Assert.Single(scene.Accept(S3, 5, round).Sent<ReadIndexReply>());

        Assert.Equal([(S2, I(5))], Notices(scene.Apply()));
    }

    [Fact]
    public void Leadership_stays_with_the_code_of_the_leader_unless_an_operator_moves_it()
    {
        var scene = LeaderOfMixedBuilds(priorityOfOther: 5);
        List<RaftEffect> effects = [];
        for (var end = scene.Now + TimeSpan.FromSeconds(10); scene.Now < end;)
        {
            effects.AddRange([.. scene.HeartbeatTimeout(), .. Accept(scene, S2, Other, priority: 5), .. Accept(scene, S3, Ours)]);
        }

        effects.AddRange(scene.Step(new TransferLeadership(scene.Now, R(1), S2, Forwarded: false) { IsOptional = true }));
        effects.AddRange(scene.Step(new Stopping(scene.Now)));

        Assert.Equal([S3], effects.OfType<Send>().Select(send => send.Message).OfType<TimeoutNow>().Select(message => message.To));
        Assert.Contains(LeaderOfMixedBuilds().Transfer(1, S2), effect => effect is Send { Message: TimeoutNow });
    }

    [Theory]
    [InlineData(Ours, true)]
    [InlineData(Other, false)]
    public void A_new_leader_that_spreads_the_load_first_learns_the_code_of_its_target(long buildId, bool handsOver)
    {
        var scene = new Scene(Disk(Members(3), term: 2), Settings with { PreVote = false }, stateMachine: Profile);
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S3, S1, T(3), Granted: true));
        scene.DiskCatchesUp();
        Accept(scene, S3, Ours);
        scene.Step(new TransferLeadership(scene.Now, R(1), S2, Forwarded: false) { IsOptional = true });
        scene.Propose(2);

        List<RaftEffect> effects = [.. Accept(scene, S2, buildId), .. scene.HeartbeatTimeout()];

        Assert.Equal(handsOver, effects.Any(effect => effect is Send { Message: TimeoutNow }));

        // A leader that stays in office appends the command that it held back.
        Assert.Equal(handsOver ? I(1) : I(2), scene.Server.LastLogIndex);
    }

    [Fact]
    public void A_decision_may_be_larger_than_a_command()
    {
        var scene = FailedLeader(options: Settings with { MaxCommandBytes = 1 });
        Report(scene, S2);

        Assert.Equal([Decision], Decisions(Report(scene, S3)));
    }

    [Fact]
    public void Time_alone_never_halts_the_state_machine_but_reads_do_not_pile_up()
    {
        var scene = FailedLeader();

        Wait(scene, seconds: 120);

        Assert.True(scene.Server.AwaitsDecision);
        scene.Read(1).ShouldBe("reject #1: Unhealthy, leader s1");
    }

    [Fact]
    public void A_server_that_throws_at_a_known_success_halts_and_retries_with_a_bounded_backoff()
    {
        var scene = FailedLeader();
        var failedAt = scene.Now;
        List<int> seconds = [];

        for (var second = 0; second < 100; second++)
        {
            if (FollowForASecond(scene, applied: 4).Contains(new RetryEntry(I(2))))
            {
                seconds.Add((int)(scene.Now - failedAt).TotalSeconds);
                Throw(scene, 2);
            }
        }

        Assert.Equal([1, 3, 7, 15, 31, 61, 91], seconds);
        Assert.Equal(HaltReason.WasApplied, scene.Server.Halt!.Reason);
        scene.Step(new Applied(scene.Now, I(4)));
        Assert.Equal(UnhealthyReasons.None, scene.Server.UnhealthyReasons);
    }

    [Fact]
    public void A_former_leader_retries_only_once_all_entries_in_its_state_machine_have_an_outcome()
    {
        var scene = FailedLeader();

        Assert.Empty(FollowForASecond(scene, applied: 3).OfType<RetryEntry>());
        Assert.Single(FollowForASecond(scene, applied: 4).OfType<RetryEntry>());
    }

    [Theory]
    [InlineData(1, RaftRole.Candidate)]
    [InlineData(2, RaftRole.Follower)]
    [InlineData(0, RaftRole.Follower)]
    public void A_halted_follower_takes_over_only_from_a_leader_that_has_failed_earlier(long leaderFailedAt, RaftRole role)
    {
        var scene = FailedLeader();
        FollowForASecond(scene, applied: 4);
        Send(scene, Held(S2) with { LastApplied = I(0), FailedAt = I(leaderFailedAt) });

        scene.Receive(new TimeoutNow(S2, S1, T(4)));

        Assert.Equal(role, scene.Server.Role);
    }

    [Fact]
    public void A_halt_no_longer_names_a_member_that_has_applied_the_entry_once_it_has_lost_its_disk()
    {
        var scene = FailedLeader();
        FollowForASecond(scene, applied: 4);
        Send(scene, PastTheEntry(S3));
        Assert.Equal([S3], scene.Server.Halt!.AppliedBy);

        var readmitted = new ClusterConfiguration([S1, S2], [], [S3], [], [S3], [KeyValuePair.Create(S3, 7L)]);
        scene.Receive(scene.Append(S2, 4, 3, [new LogEntry(I(5), T(4), new ConfigurationChange(readmitted))], commit: 4, term: 4));
        Send(scene, Failed(S2));

        Assert.Empty(scene.Server.Halt!.AppliedBy);
    }

    [Fact]
    public void A_halted_follower_sends_its_clients_to_the_members_that_have_applied_the_entry()
    {
        var scene = FailedLeader();
        FollowForASecond(scene, applied: 4);
        Assert.True(scene.Server.Serves);

        Send(scene, PastTheEntry(S2));

        Assert.False(scene.Server.Serves);
        scene.Step(new Stopping(scene.Now));
        Assert.Equal(StopPhase.Finished, scene.Server.StopPhase);
    }

    [Fact]
    public void A_leader_that_throws_at_a_known_success_hands_over()
    {
        var scene = FailedLeader(leaderApplied: 2);

        Assert.Single(Wait(scene, seconds: 0.3).Sent<TimeoutNow>());
    }

    [Theory]
    [InlineData(false, 9)]
    [InlineData(true, 29)]
    public void A_leader_does_not_hand_over_for_a_slow_rebuild_unless_it_hangs(bool needsRebuild, int staysForSeconds)
    {
        var scene = LeaderOfMixedBuilds();
        scene.Propose(1);
        scene.DiskCatchesUp();
        Accept(scene, S3, Ours);
        scene.Step(new ApplyThrew(scene.Now, Failure(5) with { IsOfCommand = true, NeedsRebuild = needsRebuild }));
        scene.DiskCatchesUp();

        Assert.Empty(Wait(scene, staysForSeconds, last: 6).Sent<TimeoutNow>());
        Assert.NotEmpty(Wait(scene, seconds: 2, last: 6).Sent<TimeoutNow>());
    }

    [Fact]
    public void A_leader_records_its_code_once_and_its_progress_with_the_next_batch()
    {
        var scene = FailedLeader();
        scene.Step(new Applied(scene.Now, I(4)));

        var entries = scene.Propose(1, 2).Concat(scene.Propose(3)).Written<EntriesAppended>().SelectMany(written => written.Entries);

        Assert.Equal(new NoOp { LeaderBuildId = Ours, LeaderMark = MarkOf(S1) }, scene.Server.EntryAt(I(4))!.Payload);
        Assert.Equal([I(4), I(0), I(0)], entries.Select(entry => entry.LeaderApplied));
    }

    /// <summary>The server has received the log since it started, and both followers have all of it.</summary>
    private static Scene FailedLeader(long first = Ours, long second = Ours, long leaderApplied = 0, ProtocolOptions? options = null)
    {
        var scene = Leader(first, second, leaderApplied, options);
        scene.Step(new Applied(scene.Now, I(1)));
        Throw(scene, 2);
        return scene;
    }

    /// <summary>Here s2 runs a different build, and all entries are applied.</summary>
    private static Scene LeaderOfMixedBuilds(int priorityOfOther = 0)
    {
        var scene = Leader(Ours, Ours, leaderApplied: 0, Settings with { CommitNoticeDelay = TimeSpan.FromMilliseconds(10) });
        Accept(scene, S2, Other, priorityOfOther);
        scene.Apply();
        scene.CommitNoticeTimeout();
        return scene;
    }

    private static Scene Leader(long first, long second, long leaderApplied, ProtocolOptions? options)
    {
        var scene = new Scene(Disk(Members(3), term: 2), (options ?? Settings) with { PreVote = false }, stateMachine: Profile);
        LogEntry[] log =
        [
            new(I(1), T(1), new NoOp { LeaderBuildId = first, LeaderMark = MarkOf(S2) }),
            new(I(2), T(1), Bad),
            new(I(3), T(2), new NoOp { LeaderBuildId = second, LeaderMark = MarkOf(S3) }) { LeaderApplied = I(leaderApplied) },
        ];
        scene.Receive(scene.Append(S2, 0, 0, log));
        Elect(scene, last: 4);
        return scene;
    }

    private static void Elect(Scene scene, long last)
    {
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(3), Granted: true));
        scene.DiskCatchesUp();
        scene.Accept(S2, last);
        scene.Accept(S3, last);
    }

    private static IReadOnlyList<RaftEffect> Throw(Scene scene, long index) => scene.Step(
        new ApplyThrew(scene.Now, Failure(index) with { IsOfCommand = true, Leader = (NoOp)scene.Server.EntryAt(I(1))!.Payload }));

    private static IReadOnlyList<RaftEffect> FollowForASecond(Scene scene, long applied)
    {
        scene.Pass(1000);
        var heartbeat = scene.Append(S2, 4, 3, [], commit: 4, term: 4) with { LeaderApplied = I(applied) };
        return [.. scene.Receive(heartbeat), .. scene.DiskCatchesUp()];
    }

    private static IEnumerable<(ServerId, LogIndex)> Notices(IReadOnlyList<RaftEffect> effects) =>
        effects.Sent<AppendEntries>().Select(append => (append.To, append.LeaderApplied));

    private static long MarkOf(ServerId server) => server.Value[^1];

    private static StateReport Held(ServerId member) =>
        new(member, S1, 0, I(1), I(0), 1, WantsReply: false) { Term = T(3), MarkId = MarkOf(member), CommitIndex = I(1) };

    private static StateReport PastTheEntry(ServerId member) => Held(member) with { LastApplied = I(4) };

    private static StateReport Failed(ServerId member) =>
        Held(member) with { FailedAt = I(2), IsBlocked = true, CommitIndex = I(4), LastIssued = I(4) };

    private static IReadOnlyList<RaftEffect> Send(Scene scene, StateReport report) => scene.Step(new ReportReceived(scene.Now, report));

    private static IReadOnlyList<RaftEffect> Report(Scene scene, ServerId member) => Send(scene, Failed(member));

    private static IReadOnlyList<RaftEffect> Accept(Scene scene, ServerId follower, long buildId, int priority = 0) => scene.Receive(
        new AppendEntriesReply(follower, S1, T(3), 1, Success: true, scene.Server.LastLogIndex, I(0), I(0), T(0))
        {
            BuildId = buildId,
            Priority = priority,
        });

    /// <summary>The followers answer each heartbeat, and the alarm fires at least as often as it is set.</summary>
    private static List<RaftEffect> Wait(Scene scene, double seconds, ServerId? silent = null, long last = 4)
    {
        List<RaftEffect> effects = [];
        for (var end = scene.Now + TimeSpan.FromSeconds(seconds); scene.Now < end;)
        {
            effects.AddRange(scene.HeartbeatTimeout());
            effects.AddRange(new[] { S2, S3 }.Where(member => member != silent).SelectMany(member => scene.Accept(member, last)));
            effects.AddRange(scene.Step(new TimerElapsed(scene.Now, RaftTimer.Deadline)));
        }

        return effects;
    }

    private static IEnumerable<SkipEntry> Decisions(IEnumerable<RaftEffect> effects) =>
        effects.Written<EntriesAppended>().SelectMany(written => written.Entries).Select(entry => entry.Payload).OfType<SkipEntry>();
}

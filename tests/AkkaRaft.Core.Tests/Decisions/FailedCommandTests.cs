using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Decisions;

/// <summary>
/// The agreement about a command that throws. Entry 2 is the command, from term 1. Entry 3 begins term 2, and s1 leads term 3 from entry 4.
/// </summary>
public class FailedCommandTests
{
    private const long Ours = 7;
    private const long Other = 8;

    private static readonly StateMachineProfile Profile = new() { Code = Ours, FailsCommands = true };
    private static readonly SessionCommand Bad = new(new SessionId(5), Sequence: 1, Acknowledged: 0, Put("bad"));
    private static readonly SkipEntry Decision = new(I(2)) { Error = "it threw" };

    [Fact]
    public void A_majority_with_the_code_of_all_leaders_since_the_entry_leaves_it_out_even_after_restarts()
    {
        var scene = FailedLeader();

        Assert.Empty(Decisions(Report(scene, S4, Ours)));
        Assert.Empty(Decisions(Report(scene, S2, Ours)));
        Assert.Equal([Decision], Decisions(Report(scene, S3, Ours)));
    }

    [Theory]
    [InlineData(Other, Ours)]
    [InlineData(Ours, Other)]
    [InlineData(0, Ours)]
    [InlineData(Ours, 0)]
    public void A_leader_with_other_or_unknown_code_may_have_answered_so_the_state_machine_halts(long first, long second)
    {
        var scene = FailedLeader(first, second);

        Assert.Empty(Decisions([.. Report(scene, S2, Ours), .. Report(scene, S3, Ours), .. Wait(scene, seconds: 4)]));

        Assert.True(scene.Server.Halt!.MayHaveSucceeded);
    }

    [Fact]
    public void A_member_with_the_former_code_vouches_for_it_even_after_the_halt()
    {
        var scene = FailedLeader(first: Other);
        Report(scene, S2, Ours);
        Wait(scene, seconds: 4);

        Assert.Equal([Decision], Decisions([.. Report(scene, S3, Other), .. Wait(scene, seconds: 1)]));
    }

    [Fact]
    public void An_entry_that_a_leader_has_recorded_as_applied_is_never_left_out()
    {
        var scene = FailedLeader(leaderApplied: 2);
        scene.Step(new CommandRetried(scene.Now, Bad.SessionId, Bad.Sequence, T(3)));

        Assert.Empty(Decisions([.. Report(scene, S2, Ours, isFirst: true), .. Report(scene, S3, Ours, isFirst: true)]));
    }

    [Theory]
    [InlineData(3, true, true)]
    [InlineData(2, true, false)]
    [InlineData(3, false, false)]
    public void A_retry_in_this_term_replaces_the_former_code_unless_a_majority_may_have_applied_it(long term, bool isFirst, bool isLeftOut)
    {
        var scene = FailedLeader(first: Other);
        Report(scene, S2, Ours, isFirst);
        Report(scene, S3, Ours, isFirst);

        var effects = scene.Step(new CommandRetried(scene.Now, Bad.SessionId, Bad.Sequence, T(term)));

        Assert.Equal(isLeftOut, Decisions(effects).Any());
    }

    [Fact]
    public void A_timer_needs_no_retry()
    {
        var scene = FailedLeader(first: Other, command: FireTimer.Instance);
        Report(scene, S2, Ours, isFirst: true);

        Assert.Equal([Decision], Decisions(Report(scene, S3, Ours, isFirst: true)));
    }

    [Fact]
    public void The_leader_waits_only_briefly_for_a_member_that_has_the_entry_but_has_not_failed()
    {
        var scene = FailedLeader();

        Assert.Empty(Decisions(Report(scene, S2, Ours)));
        Assert.Equal([Decision], Decisions(Wait(scene, seconds: 0.3)));
    }

    [Fact]
    public void Retries_and_reports_during_a_transfer_cause_only_one_decision()
    {
        var scene = FailedLeader();
        scene.Transfer(1, S2);
        List<RaftEffect> effects = [];

        for (var i = 0; i < 3; i++)
        {
            effects.AddRange([.. Report(scene, S2, Ours), .. Report(scene, S3, Ours)]);
            effects.AddRange(scene.Step(new CommandRetried(scene.Now, Bad.SessionId, Bad.Sequence + i, T(3))));
        }

        Assert.Equal([Decision], Decisions([.. effects, .. Wait(scene, seconds: 1), .. Report(scene, S2, Ours)]));
    }

    [Fact]
    public void A_decision_may_be_larger_than_a_command()
    {
        var scene = FailedLeader(options: Settings with { MaxCommandBytes = 1 });
        Report(scene, S2, Ours);

        Assert.Equal([Decision], Decisions(Report(scene, S3, Ours)));
    }

    [Fact]
    public void Time_alone_never_halts_the_state_machine_but_reads_do_not_pile_up()
    {
        var scene = FailedLeader();

        Wait(scene, seconds: 120);

        Assert.True(scene.Server.AwaitsDecision);
        scene.Read(1).ShouldBe("reject #1: Unfit, leader s1");
    }

    [Theory]
    [InlineData(0, 4, true)]
    [InlineData(2, 4, false)]
    [InlineData(0, 5, false)]
    public void The_fault_is_local_if_a_majority_has_applied_the_entry_and_cannot_have_left_it_out(long leftOut, long commit, bool isLocal)
    {
        var scene = FailedLeader();
        var report = new StateReport(S2, S1, 0, I(4), I(0), 1, WantsReply: false) { FirstLeftOut = I(leftOut), CommitIndex = I(commit) };
        scene.Step(new ReportReceived(scene.Now, report));

        var effects = scene.Step(new ReportReceived(scene.Now, report with { From = S3 }));

        Assert.Equal(isLocal, effects.OfType<FaultIsLocal>().Any());
    }

    [Fact]
    public void The_last_report_of_a_member_that_once_halted_and_is_now_down_halts_nothing()
    {
        var scene = FailedLeader();
        scene.Step(new ReportReceived(scene.Now, new StateReport(S2, S1, 0, I(0), I(1), 1, WantsReply: false) { HasHalted = true }));

        Assert.Empty(Wait(scene, seconds: 10).OfType<StateMachineHalted>());
    }

    [Fact]
    public void A_leader_records_its_code_once_and_its_progress_with_the_next_batch()
    {
        var scene = FailedLeader();
        scene.Step(new Applied(scene.Now, I(4)));

        var entries = scene.Propose(1, 2).Concat(scene.Propose(3)).Written<EntriesAppended>().SelectMany(written => written.Entries);

        Assert.Equal(new NoOp { LeaderCode = Ours }, scene.Server.EntryAt(I(4))!.Payload);
        Assert.Equal([I(4), I(0), I(0)], entries.Select(entry => entry.LeaderApplied));
    }

    /// <summary>The server has received the log since it started, and both followers have all of it.</summary>
    private static Scene FailedLeader(
        long first = Ours, long second = Ours, long leaderApplied = 0, EntryPayload? command = null, RaftOptions? options = null)
    {
        var scene = new Scene(Disk(Members(3), term: 2), (options ?? Settings) with { PreVote = false }, stateMachine: Profile);
        LogEntry[] log =
        [
            new(I(1), T(1), new NoOp { LeaderCode = first }),
            new(I(2), T(1), command ?? Bad),
            new(I(3), T(2), new NoOp { LeaderCode = second }) { LeaderApplied = I(leaderApplied) },
        ];
        scene.Receive(scene.Append(S2, 0, 0, log));
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(3), Granted: true));
        scene.DiskCatchesUp();
        scene.Accept(S2, 4);
        scene.Accept(S3, 4);
        scene.Step(new Applied(scene.Now, I(1)));
        scene.Step(new EntryFailed(scene.Now, Failure(2) with { IsOfCommand = true, LeaderCode = first }));
        return scene;
    }

    private static IReadOnlyList<RaftEffect> Report(Scene scene, ServerId member, long code, bool isFirst = false)
    {
        var report = new StateReport(member, S1, 0, I(1), I(2), 1, WantsReply: false) { Witness = new(member, isFirst, code) };
        return scene.Step(new ReportReceived(scene.Now, report));
    }

    /// <summary>The followers answer each heartbeat, and the alarm rings at least as often as it is set.</summary>
    private static List<RaftEffect> Wait(Scene scene, double seconds)
    {
        List<RaftEffect> effects = [];
        for (var end = scene.Now + TimeSpan.FromSeconds(seconds); scene.Now < end;)
        {
            effects.AddRange([.. scene.HeartbeatTimeout(), .. scene.Accept(S2, 4), .. scene.Accept(S3, 4)]);
            effects.AddRange(scene.Step(new TimerElapsed(scene.Now, RaftTimer.Alarm)));
        }

        return effects;
    }

    private static IEnumerable<SkipEntry> Decisions(IEnumerable<RaftEffect> effects) =>
        effects.Written<EntriesAppended>().SelectMany(written => written.Entries).Select(entry => entry.Payload).OfType<SkipEntry>();
}

namespace AkkaRaft.Simulation;

/// <summary>Seeds in the suite: enough to notice, at every build, that something broke. Long campaigns are run with the program.</summary>
public class SeedTests
{
    private const int SeedsInAGroup = 50;

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    public void A_short_run_is_clean(ulong seed, bool acts) =>
        AssertClean(new RunSettings { Seed = seed, Acts = acts, SafetyTime = 10 * Duration.Second });

    [Fact]
    [Trait("Lane", "ci")]
    public void The_first_fifty_seeds_are_clean() => Fifty_seeds_are_clean(group: 1, servers: null);

    [Theory]
    [Trait("Lane", "nightly-simulator")]
    [InlineData(2, null)]
    [InlineData(3, 3)]
    [InlineData(4, 4)]
    [InlineData(5, 5)]
    [InlineData(6, 7)]
    public void Fifty_seeds_are_clean(int group, int? servers)
    {
        for (var seed = group * 1000; seed < (group * 1000) + SeedsInAGroup; seed++)
        {
            AssertClean(new RunSettings { Seed = (ulong)seed, Servers = servers, SafetyTime = 30 * Duration.Second });
        }
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void A_history_that_is_restored_without_a_decision_may_apply_its_entry() =>
        Assert.Null(Run.Of(new RunSettings { Seed = 20261229401026 }).Broken);

    [Fact]
    [Trait("Lane", "ci")]
    public void A_member_that_is_added_after_the_healing_is_slowed_like_the_others() =>
        Assert.Null(Run.Of(new RunSettings { Seed = 20261229400932 }).Broken);

    [Fact]
    [Trait("Lane", "ci")]
    public void A_reply_that_a_stopping_leader_ignores_is_no_acknowledgement() =>
        Assert.Null(Run.Of(new RunSettings { Seed = 20261229501871 }).Broken);

    [Fact]
    [Trait("Lane", "ci")]
    public void A_server_that_restarts_before_the_log_has_its_loss_reports_no_other_command() =>
        Assert.Null(Run.Of(new RunSettings { Seed = 20261229700015 }).Broken);

    [Fact]
    [Trait("Lane", "ci")]
    public void A_former_leader_with_the_old_build_gets_past_two_failed_commands_in_a_row() =>
        Assert.Null(Run.Of(new RunSettings { Seed = 20261230000301, Acts = true }).Broken);

    [Fact]
    [Trait("Lane", "ci")]
    public void A_follower_with_a_slow_disk_gets_a_snapshot_although_the_leader_keeps_taking_newer_ones() =>
        Assert.Null(Run.Of(new RunSettings { Seed = 20270101100381, Acts = true }).Broken);

    [Fact]
    [Trait("Lane", "ci")]
    public void Seeds_reach_timers_events_and_failing_commands_together_with_other_faults()
    {
        var total = new Statistics();
        for (var seed = 1UL; seed <= 12; seed++)
        {
            var report = Run.Of(new RunSettings { Seed = seed, Acts = true, SafetyTime = 30 * Duration.Second });
            Assert.Null(report.Broken);
            total.Add(report.Statistics);
        }

        long[] counts =
        [
            total.TimersFired, total.TimersCanceled, total.TimersSkipped, total.PeriodsMissed, total.StampedAheadOfClock,
            total.EventsReceived, total.EventsNotKept, total.EventsHandled, total.EventsHandledAgain, total.BacklogRejections,
            total.Skipped, total.FailuresSeen, total.MayHaveSucceeded, total.SnapshotsReceived, total.Transfers, total.Wipes,
            total.Rebuilds, total.BatchesRetried, total.OrderlyStops, total.RepeatedDecisions, total.Rollouts,
        ];
        Assert.True(counts.All(count => count > 0), $"A path was not reached: {total}");
    }

    private static void AssertClean(RunSettings settings)
    {
        var broken = Run.Of(settings).Broken;

        Assert.True(broken is null, $"{broken?.Message}\nReplay it with:\n  {settings.ReplayCommand}");
    }
}

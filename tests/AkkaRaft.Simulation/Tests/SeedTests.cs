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
    [Trait("Lane", "nightly-simulator")]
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
            total.Rebuilds, total.BatchesRetried, total.GracefulShutdowns, total.RepeatedDecisions, total.Rollouts, total.EntriesRetried,
        ];
        Assert.True(counts.All(count => count > 0), $"A path was not reached: {total}");
    }

    private static void AssertClean(RunSettings settings)
    {
        var broken = Run.Of(settings).Broken;

        Assert.True(broken is null, $"{broken?.Message}\nReplay it with:\n  {settings.ReplayCommand}");
    }
}

namespace AkkaRaft.Simulation;

/// <summary>
/// Draws the faults of a run. Each run has only some kinds of faults, and its own pace. Runs in which everything fails at once all look
/// alike, and hide what one kind alone would show.
/// </summary>
internal static class FaultPlan
{
    public static IReadOnlyList<Fault> Draw(SimulationRandom random, long until, IReadOnlyList<FaultKind> favored)
    {
        var kinds = DrawKinds(random);
        var meanPause = (long)(Duration.Millisecond * 150 * Math.Pow(20, random.Fraction()));
        var meanLength = (long)(Duration.Millisecond * 100 * Math.Pow(20, random.Fraction()));
        var faults = new List<Fault>();
        var at = random.Exponential(meanPause);
        while (at < until)
        {
            var length = (5 * Duration.Millisecond) + random.Exponential(meanLength);
            var kind = random.Pick(favored.Count > 0 && random.Chance(0.5) ? favored : kinds);
            faults.Add(new Fault(faults.Count, kind, at, length, random.NextULong()));
            at += random.Exponential(meanPause);
        }

        return faults;
    }

    /// <summary>Adds leadership transfers and spurious disconnects. They stress leases, and a plan has few of either.</summary>
    public static IReadOnlyList<Fault> WithTransfers(IReadOnlyList<Fault> plan, SimulationRandom random, long until)
    {
        var faults = plan.ToList();
        var meanPause = random.Between(250 * Duration.Millisecond, (plan.Count == 0 ? 1 : 5) * Duration.Second);
        for (var at = random.Exponential(meanPause); at < until; at += random.Exponential(meanPause))
        {
            var length = random.Between(50 * Duration.Millisecond, 300 * Duration.Millisecond);
            var kind = random.Chance(0.5) ? FaultKind.Transfer : FaultKind.Disconnect;
            faults.Add(new Fault(faults.Count, kind, at, length, random.NextULong()));
        }

        return faults;
    }

    /// <summary>A failed command is decided within milliseconds, so it takes many kills, stops, pauses and transfers to hit one.</summary>
    public static IReadOnlyList<Fault> WithRestarts(IReadOnlyList<Fault> plan, SimulationRandom random, long until)
    {
        FaultKind[] kinds =
        [
            FaultKind.Crash, FaultKind.Pause, FaultKind.Transfer, FaultKind.Transfer,
            FaultKind.GracefulShutdown, FaultKind.GracefulShutdownEverywhere,
        ];
        var faults = plan.ToList();
        var meanPause = random.Between(700 * Duration.Millisecond, 5 * Duration.Second);
        for (var at = random.Exponential(meanPause); at < until; at += random.Exponential(meanPause))
        {
            faults.Add(new Fault(faults.Count, random.Pick(kinds), at, random.Exponential(300 * Duration.Millisecond), random.NextULong()));
        }

        return faults;
    }

    /// <summary>The code changes every few seconds, and servers restart in between, as they must to get it.</summary>
    public static IReadOnlyList<Fault> WithOtherRules(IReadOnlyList<Fault> plan, SimulationRandom random, long until)
    {
        FaultKind[] kinds = [FaultKind.OtherRule, FaultKind.OtherRule, FaultKind.Crash, FaultKind.GracefulShutdown, FaultKind.Transfer];
        var faults = plan.ToList();
        var meanPause = random.Between(Duration.Second, 6 * Duration.Second);
        for (var at = random.Exponential(meanPause); at < until; at += random.Exponential(meanPause))
        {
            faults.Add(new Fault(faults.Count, random.Pick(kinds), at, random.Exponential(Duration.Second), random.NextULong()));
        }

        return faults;
    }

    /// <summary>What a rolling deployment must get through without an operator: lost messages, pauses, and killed followers.</summary>
    public static IReadOnlyList<Fault> DrawMild(SimulationRandom random, long until)
    {
        FaultKind[] kinds = [FaultKind.BadLinks, FaultKind.Pause, FaultKind.Crash];
        var faults = new List<Fault>();
        var meanPause = random.Between(500 * Duration.Millisecond, 5 * Duration.Second);
        for (var at = random.Exponential(meanPause); at < until; at += random.Exponential(meanPause))
        {
            var kind = random.Pick(kinds);
            var length = random.Exponential(500 * Duration.Millisecond);
            faults.Add(new Fault(faults.Count, kind, at, length, random.NextULong()) { SparesLeader = kind == FaultKind.Crash });
        }

        return faults;
    }

    /// <summary>The cluster grows whenever it can, and now and then its founders lose their disks.</summary>
    public static IReadOnlyList<Fault> WithGrowth(IReadOnlyList<Fault> plan, SimulationRandom random, long until)
    {
        var faults = plan.ToList();
        for (var at = Duration.Second; at < until; at += random.Exponential(700 * Duration.Millisecond))
        {
            var kind = random.Chance(0.15) ? FaultKind.WipeFounders : FaultKind.Grow;
            faults.Add(new Fault(faults.Count, kind, at, random.Between(0, 4 * Duration.Second), random.NextULong()));
        }

        return faults;
    }

    private static List<FaultKind> DrawKinds(SimulationRandom random)
    {
        var share = 0.15 + (0.6 * random.Fraction());
        var kinds = Enum.GetValues<FaultKind>().Where(_ => random.Chance(share)).ToList();
        while (kinds.Count < 2)
        {
            kinds.Add(random.Pick(Enum.GetValues<FaultKind>()));
        }

        return kinds;
    }
}

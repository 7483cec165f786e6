using System.Diagnostics;

namespace AkkaRaft.Simulation;

/// <summary>Runs seeds of <see cref="PlacementRun"/> for the option <c>--regions</c>.</summary>
internal static class PlacementCampaign
{
    public static string ReplayCommand(ulong seed) => $"dotnet run --project tests/AkkaRaft.Simulation -- --regions --seed {seed}";

    /// <summary>Returns whether no seed has failed. A single seed also prints its faults and its placements.</summary>
    public static bool Execute(CommandLine line, TextWriter output)
    {
        var clock = Stopwatch.StartNew();
        var first = line.Seed ?? line.First;
        var count = line.Seed is null ? line.Seeds ?? (line.Minutes is null ? 1 : int.MaxValue) : 1;
        var numbers = Enumerable.Range(0, count).TakeWhile(_ => clock.Elapsed.TotalMinutes < (line.Minutes ?? double.MaxValue));
        var totals = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var done = 0;
        var failed = 0;
        foreach (var (seed, run, broken) in line.InParallel(numbers).Select(number => RunSeed(first + (ulong)number)))
        {
            done++;
            foreach (var (what, times) in run.Counts)
            {
                totals[what] = totals.GetValueOrDefault(what) + times;
            }

            if (broken is not null)
            {
                failed++;
                output.WriteLine($"Seed {seed} failed: {broken.Message}. Replay it with: {ReplayCommand(seed)}");
            }
        }

        output.WriteLine($"In all: {string.Join(", ", totals.Select(total => $"{total.Key} {total.Value}"))}.");
        output.WriteLine($"{done} seeds of a region from {first} on: {done - failed} clean, {failed} failed.");
        return failed == 0;

        (ulong Seed, PlacementRun Run, InvariantBrokenException? Broken) RunSeed(ulong seed)
        {
            var run = new PlacementRun(seed, line.RegionMutation, line.Seed is null ? null : output.WriteLine);
            return (seed, run, run.Execute());
        }
    }
}

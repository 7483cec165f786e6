using System.Diagnostics;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Groups;

/// <summary>
/// The parts of <c>region-cost</c>. The builds take turns, because the speed of a shared machine changes within minutes. In each run, the
/// leaders are where the placement wants them, and all callers are on the first host.
/// </summary>
internal sealed class RegionCosts(IReadOnlyList<Build> builds, Figures figures, int repeats)
{
    private const int Groups = 64;
    private const int Turns = 4;
    private const int FewEntities = 20_000;
    private const int ManyEntities = 1_000_000;

    /// <summary>On two busy cores, the JIT needs about this long to optimize three hosts.</summary>
    private const double WarmUpSeconds = 40;

    /// <summary>Enough for most groups to take a snapshot. In the same time, a faster build would leave more garbage.</summary>
    private const int MemoryCommands = 300_000;

    private static readonly int[] Callers = [1, 64, 256];
    private static readonly Row Start = new("Empty nodes: start to the first write, s", 0.6);
    private static readonly Row Memory = new("1,000,000 entities: memory of a node under load, MB", 0.8);

    public async Task MeasureCommandsAsync(double seconds)
    {
        var trios = builds.Select(build => new HostTrio(build.RegionHost)).ToList();
        try
        {
            foreach (var trio in trios)
            {
                await StartAsync(trio, FewEntities);
                await trio.Hosts[0].RunAsync(new TouchAllEntities());
                await trio.LoadFromOneAsync(callers: 64, WarmUpSeconds);
            }

            // A heavy load leaves work behind, such as snapshots. So the light loads come first, and no build always follows the other.
            var sides = builds.Zip(trios).ToList();
            foreach (var callers in Callers)
            {
                for (var repeat = 0; repeat < repeats; repeat++)
                {
                    await Task.WhenAll(trios.Select(trio => trio.AwaitEvenLeadersAsync()));
                    await MeasureLoadAsync(sides, callers, seconds);
                }
            }
        }
        finally
        {
            trios.ForEach(trio => trio.Dispose());
        }
    }

    public async Task MeasureStartAsync()
    {
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            foreach (var build in builds)
            {
                figures.Add(Start, build.Label, await SecondsToWriteAsync(build.RegionHost));
            }
        }
    }

    /// <summary>Each build starts from a copy of the same data, which the last build has written.</summary>
    /// <param name="filled">Where that data is kept for later runs.</param>
    /// <param name="cancellation">Ends the run.</param>
    public async Task MeasureMemoryAsync(string filled, CancellationToken cancellation)
    {
        if (!Directory.Exists(filled))
        {
            await FillAsync(filled);
        }

        foreach (var build in builds)
        {
            using var trio = new HostTrio(build.RegionHost);
            Folders.Copy(filled, trio.Folder);
            await StartAsync(trio, ManyEntities);

            // Memory rises and falls with each collection, so one sample would say little.
            List<double> samples = [];
            var commands = 0L;
            while (commands < MemoryCommands)
            {
                cancellation.ThrowIfCancellationRequested();
                commands += (await trio.LoadFromOneAsync(callers: 256, seconds: 2)).Commands;
                samples.Add(trio.Hosts.Average(host => ProcessFigures.Of(host.Process.Id).ResidentBytes));
            }

            figures.Add(Memory, build.Label, samples.Skip(samples.Count / 2).Average() / Figures.Megabyte);
        }
    }

    public void Print() => figures.Print(
        $"A region of {Groups} groups on three hosts: medians of {repeats}, and one run for the memory",
        [.. Callers.SelectMany(callers => new[] { RateOf(callers), CpuOf(callers) }), Start, Memory],
        [.. builds.Select(build => build.Label)]);

    private static Row RateOf(int callers) => new($"20,000 entities: commands/s, callers: {callers}", 1.5, IsHigherBetter: true);

    private static Row CpuOf(int callers) => new($"  CPU time of all hosts per command, us, callers: {callers}");

    private static Func<HostSettings, HostSettings> AccountsOf(int entities) =>
        settings => settings with { UsesAccounts = true, Entities = entities };

    private static async Task StartAsync(HostTrio trio, int entities)
    {
        trio.Launch(Groups, AccountsOf(entities));
        await trio.AllAsync(new AwaitReady());
        await trio.AwaitEvenLeadersAsync();
    }

    private static async Task<double> SecondsToWriteAsync(string program)
    {
        using var trio = new HostTrio(program);
        var watch = Stopwatch.StartNew();
        trio.Launch(Groups, AccountsOf(FewEntities));

        // A command waits for the region until it times out, which can be before a slow start has ended.
        while (await trio.Hosts[0].SendAsync(new AddOne("first")) is { Error: { } error })
        {
            if (trio.Hosts[0].Process.HasExited || watch.Elapsed > Answers.Patience)
            {
                throw new BenchmarkException($"The first write has failed: {error}");
            }
        }

        return watch.Elapsed.TotalSeconds;
    }

    /// <summary>Divides the time into short turns, so that the builds meet the same noise.</summary>
    private async Task MeasureLoadAsync(List<(Build Build, HostTrio Trio)> sides, int callers, double seconds)
    {
        var loads = builds.ToDictionary(build => build, _ => new List<TrioLoad>());
        for (var turn = 0; turn < Turns; turn++)
        {
            sides.Reverse();
            foreach (var (build, trio) in sides)
            {
                loads[build].Add(await trio.LoadFromOneAsync(callers, seconds / Turns));
            }
        }

        foreach (var (build, turns) in loads)
        {
            figures.Add(RateOf(callers), build.Label, turns.Average(load => load.PerSecond));
            var cpu = turns.Sum(load => load.CpuMicroseconds * load.Commands) / turns.Sum(load => load.Commands);
            figures.Add(CpuOf(callers), build.Label, cpu);
        }
    }

    private async Task FillAsync(string filled)
    {
        Console.WriteLine($"Filling {filled} ...");
        using var trio = new HostTrio(builds[^1].RegionHost);
        await StartAsync(trio, ManyEntities);
        await trio.Hosts[0].RunAsync(new TouchAllEntities());
        trio.Kill();

        // An interrupted copy must not look like a filled region.
        var partial = $"{filled}.{Guid.NewGuid():n}";
        Folders.Copy(trio.Folder, partial);
        Directory.Move(partial, filled);
    }
}

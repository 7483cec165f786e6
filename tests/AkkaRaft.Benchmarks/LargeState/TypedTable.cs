namespace AkkaRaft.Benchmarks.LargeState;

internal sealed record HostProgram(string Label, string Path);

/// <summary>Measures the typed host with a small and with a large state. The programs take turns, so that they share the noise.</summary>
internal sealed class TypedTable(IReadOnlyList<HostProgram> programs, Figures figures, int repeats, double longSeconds)
{
    private const int SmallRecords = 20_000;
    private const int LargeRecords = 1_000_000;
    private const int Callers = 64;

    /// <summary>The JIT needs about this long to optimize the path of a command.</summary>
    private const double WarmUpSeconds = 15;
    private const double ShortSeconds = 5;

    private static readonly int[] CallerCounts = [1, 64, 256];
    private static readonly Row Rate = new("1,000,000 records: commands/s, 64 callers", 2, IsHigherBetter: true);
    private static readonly Row Longest = new("1,000,000 records: longest command, ms", 0.1);
    private static readonly Row Restart = new("1,000,000 records: kill -9 of all to the next write, s", 1 / 3.0);
    private static readonly Row Memory = new("1,000,000 records: memory of the leader, MB", 0.75);
    private static readonly Row Cpu = new("1,000,000 records: CPU of all hosts per command, us");
    private static readonly Row Allocated = new("1,000,000 records: the leader allocates per command, bytes");
    private static readonly Row Failures = new("1,000,000 records: commands that had to be repeated");

    public async Task MeasureAsync(CancellationToken cancellation)
    {
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            foreach (var program in programs)
            {
                await MeasureSmallAsync(program, cancellation);
            }
        }

        var clusters = programs.Select(program => new HostCluster(program.Path, LargeRecords)).ToList();
        try
        {
            for (var repeat = 0; repeat < repeats; repeat++)
            {
                foreach (var (program, cluster) in programs.Zip(clusters))
                {
                    await MeasureLargeAsync(program.Label, cluster, isEmpty: repeat == 0, cancellation);
                }
            }
        }
        finally
        {
            foreach (var cluster in clusters)
            {
                await cluster.DisposeAsync();
            }
        }
    }

    public void Print() => figures.Print(
        $"Typed host, three processes: medians of {repeats}, with {longSeconds} s of load on the large state",
        [.. CallerCounts.Select(SmallRate), Rate, Longest, Restart, Memory, Cpu, Allocated, Failures],
        [.. programs.Select(program => program.Label)]);

    private static Row SmallRate(int callers) => new($"20,000 records: commands/s, callers: {callers}", 1.5, IsHigherBetter: true);

    private async Task MeasureSmallAsync(HostProgram program, CancellationToken cancellation)
    {
        await using var cluster = new HostCluster(program.Path, SmallRecords);
        await cluster.StartAsync(cancellation);
        await cluster.FillAsync(cancellation);
        await cluster.LoadAsync(Callers, WarmUpSeconds, cancellation);
        foreach (var callers in CallerCounts)
        {
            var load = await cluster.LoadAsync(callers, ShortSeconds, cancellation);
            figures.Add(SmallRate(callers), program.Label, load.Result.CommandsPerSecond);
        }
    }

    /// <summary>Leaves the cluster killed. The next repeat continues with its data.</summary>
    private async Task MeasureLargeAsync(string label, HostCluster cluster, bool isEmpty, CancellationToken cancellation)
    {
        await cluster.StartAsync(cancellation);
        if (isEmpty)
        {
            await cluster.FillAsync(cancellation);
        }

        // The first write needs only the leader. Let the followers finish their restore too.
        await cluster.LoadAsync(Callers, ShortSeconds, cancellation);
        var load = await cluster.LoadAsync(Callers, longSeconds, cancellation);
        figures.Add(Rate, label, load.Result.CommandsPerSecond);
        figures.Add(Longest, label, load.Result.LongestMilliseconds);
        figures.Add(Memory, label, load.LeaderBytes / Figures.Megabyte);
        figures.Add(Cpu, label, load.CpuMicrosecondsPerCommand);
        figures.Add(Allocated, label, (double)load.Result.AllocatedBytes / load.Result.Commands);
        figures.Add(Failures, label, load.Result.Failures);

        await cluster.KillAsync();
        var restart = await cluster.StartAsync(cancellation);
        await cluster.RequireAllRecordsAsync(cancellation);
        figures.Add(Restart, label, restart.TotalSeconds);
        await cluster.KillAsync();
    }
}

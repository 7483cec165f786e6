using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>A column of the table.</summary>
internal sealed record HostProgram(string Label, string Path);

/// <summary>Measures the typed host with a small and with a large state. The programs take turns, so that they share the noise.</summary>
internal sealed class TypedTable(IReadOnlyList<HostProgram> programs, Figures figures, int repeats, double longSeconds)
{
    private const int SmallRecords = 20_000;
    private const int LargeRecords = 1_000_000;
    private const int Callers = 64;

    /// <summary>The JIT needs about this long to optimize the path of a command.</summary>
    private const double WarmUpSeconds = 15;
    private const double CatchUpSeconds = 5;

    /// <summary>The speed of a shared machine changes within seconds, so a small state is loaded in many short turns.</summary>
    private const double TurnSeconds = 1.5;
    private const int Turns = 4;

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
            await WithClustersAsync(SmallRecords, clusters => MeasureSmallAsync(clusters, cancellation));
        }

        await WithClustersAsync(LargeRecords, async clusters =>
        {
            for (var repeat = 0; repeat < repeats; repeat++)
            {
                foreach (var (program, cluster) in programs.Zip(clusters))
                {
                    await MeasureLargeAsync(program, cluster, isEmpty: repeat == 0, cancellation);
                }
            }
        });
    }

    public void Print() => figures.Print(
        $"Typed host, three processes: medians of {repeats}, with {longSeconds} s of load on the large state",
        [.. CallerCounts.Select(SmallRate), Rate, Longest, Restart, Memory, Cpu, Allocated, Failures],
        [.. programs.Select(program => program.Label)]);

    private static Row SmallRate(int callers) => new($"20,000 records: commands/s, callers: {callers}", 1.5, IsHigherBetter: true);

    private async Task WithClustersAsync(int records, Func<List<HostCluster>, Task> measure)
    {
        var clusters = programs.Select(program => new HostCluster(program.Path, records)).ToList();
        try
        {
            await measure(clusters);
        }
        finally
        {
            clusters.ForEach(cluster => cluster.Dispose());
        }
    }

    private async Task MeasureSmallAsync(List<HostCluster> clusters, CancellationToken cancellation)
    {
        foreach (var cluster in clusters)
        {
            await cluster.StartAsync(cancellation);
            await cluster.FillAsync(cancellation);
            await cluster.LoadAsync(Callers, WarmUpSeconds, cancellation);
            await cluster.LoadAsync(callers: 1, 2 * TurnSeconds, cancellation);
        }

        foreach (var callers in CallerCounts)
        {
            var rates = new double[clusters.Count];
            for (var turn = 0; turn < Turns; turn++)
            {
                for (var column = 0; column < clusters.Count; column++)
                {
                    var load = await clusters[column].LoadAsync(callers, TurnSeconds, cancellation);
                    rates[column] += load.Result.CommandsPerSecond / Turns;
                }
            }

            foreach (var (program, rate) in programs.Zip(rates))
            {
                figures.Add(SmallRate(callers), program.Label, rate);
            }
        }
    }

    /// <summary>Leaves the cluster killed. The next repeat continues with its data.</summary>
    private async Task MeasureLargeAsync(HostProgram program, HostCluster cluster, bool isEmpty, CancellationToken cancellation)
    {
        await cluster.StartAsync(cancellation);
        if (isEmpty)
        {
            await cluster.FillAsync(cancellation);
        }

        // The first write needs only the leader. Let the followers finish their restore too.
        await cluster.LoadAsync(Callers, CatchUpSeconds, cancellation);
        var load = await cluster.LoadAsync(Callers, longSeconds, cancellation);
        var label = program.Label;
        figures.Add(Rate, label, load.Result.CommandsPerSecond);
        figures.Add(Longest, label, load.Result.LongestMilliseconds);
        figures.Add(Memory, label, load.LeaderBytes / Figures.Megabyte);
        figures.Add(Cpu, label, load.CpuMicrosecondsPerCommand);
        figures.Add(Allocated, label, (double)load.Result.AllocatedBytes / load.Result.Commands);
        figures.Add(Failures, label, load.Result.Failures);

        cluster.Kill();
        var restart = await cluster.StartAsync(cancellation);
        await cluster.RequireAllRecordsAsync(cancellation);
        figures.Add(Restart, label, restart.TotalSeconds);
        cluster.Kill();
    }
}

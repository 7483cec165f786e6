using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>Two clusters of the typed host, with equal states in memory. Both stay up, and take turns.</summary>
/// <param name="current">The cluster that is measured.</param>
/// <param name="baseline">The cluster that it is compared with.</param>
/// <param name="records">The size of the state.</param>
/// <param name="figures">Collects the results.</param>
/// <param name="seconds">How long each turn of a load takes.</param>
internal sealed class HostPair(
    (string Label, HostCluster Cluster) current, (string Label, HostCluster Cluster) baseline, int records, Figures figures, double seconds)
    : IDisposable
{
    private const int ManyCallers = 64;

    private static readonly int[] Callers = [1, ManyCallers];

    private static readonly Row Longest = new($"longest write during a stop of the leader, {ManyCallers} callers, ms", Target: 1);
    private static readonly Row Failures = new("writes that had to be repeated during it");
    private static readonly Row Exit = new("until the leader's process has ended, s");
    private static readonly Row Return = new("from its start until it has caught up, s");

    private readonly Side[] _sides = [new(current.Label, current.Cluster), new(baseline.Label, baseline.Cluster)];

    /// <summary>Compares two builds.</summary>
    public HostPair(Build current, Build baseline, int records, Figures figures, double seconds)
        : this(
            (current.Label, new HostCluster(current.Host, records)), (baseline.Label, new HostCluster(baseline.Host, records)), records,
            figures, seconds)
    {
    }

    public async Task PrepareAsync(double warmUpSeconds, CancellationToken cancellation)
    {
        foreach (var (_, cluster) in _sides)
        {
            await cluster.StartAsync(cancellation);
            await cluster.FillAsync(cancellation);
        }

        foreach (var (_, cluster) in InTurns((int)Math.Ceiling(warmUpSeconds / seconds)))
        {
            await cluster.LoadAsync(ManyCallers, seconds, cancellation);
        }
    }

    public async Task MeasureRatesAsync(int repeats, CancellationToken cancellation)
    {
        foreach (var callers in Callers)
        {
            foreach (var (label, cluster) in InTurns(repeats))
            {
                var load = await cluster.LoadAsync(callers, seconds, cancellation);
                figures.Add(RateOf(callers), label, load.Result.CommandsPerSecond);
                figures.Add(CpuOf(callers), label, load.CpuMicrosecondsPerCommand);
            }
        }
    }

    public async Task MeasureStopsAsync(int repeats, CancellationToken cancellation)
    {
        foreach (var (label, cluster) in InTurns(repeats))
        {
            var stop = await cluster.RestartLeaderAsync(ManyCallers, cancellation);
            figures.Add(Longest, label, stop.LongestMilliseconds);
            figures.Add(Failures, label, stop.Failures);
            figures.Add(Exit, label, stop.Exit.TotalSeconds);
            figures.Add(Return, label, stop.Return.TotalSeconds);
        }
    }

    public void Print() => figures.Print(
        $"{records} records in an ImmutableDictionary",
        [.. Callers.Select(RateOf), .. Callers.Select(CpuOf), Longest, Failures, Exit, Return],
        [.. _sides.Select(side => side.Label)]);

    public void Dispose() => Array.ForEach(_sides, side => side.Cluster.Dispose());

    public static Row RateOf(int callers) => new($"commands/s, {callers} at once", Target: 0.95, IsHigherBetter: true);

    private static Row CpuOf(int callers) => new($"CPU of all hosts per command, {callers} at once, us");

    /// <summary>Each side comes first in every other round.</summary>
    private IEnumerable<Side> InTurns(int rounds) =>
        Enumerable.Range(0, rounds).SelectMany(round => round % 2 == 0 ? _sides : Enumerable.Reverse(_sides));

    private sealed record Side(string Label, HostCluster Cluster);
}

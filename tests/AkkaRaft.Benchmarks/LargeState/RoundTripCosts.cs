using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>Measures what comparing values costs the typed host. The clusters of two builds stay up, and take turns.</summary>
/// <param name="builds">The build that is measured, and the one that it is compared with.</param>
/// <param name="figures">Collects the results.</param>
internal sealed class RoundTripCosts(Build[] builds, Figures figures)
{
    private const int SmallState = 1000;
    private const int ManyCallers = 64;
    private const int Guests = 100;

    private static readonly int[] Callers = [1, ManyCallers];

    /// <summary>Digests and snapshots that follow a load must end before the next measurement.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    private readonly List<Row> _rows = [];

    public async Task MeasureRatesAsync(double warmUpSeconds, double seconds, int repeats, CancellationToken cancellation)
    {
        using var current = new HostCluster(builds[0].Host, SmallState);
        using var baseline = new HostCluster(builds[1].Host, SmallState);
        var clusters = await StartAsync([current, baseline], cancellation);
        foreach (var guests in (int[])[0, Guests])
        {
            foreach (var side in InTurns((int)Math.Ceiling(warmUpSeconds / seconds)))
            {
                await clusters[side].LoadAsync(ManyCallers, seconds, cancellation, guests);
            }

            foreach (var callers in Callers)
            {
                var load = $"{(guests == 0 ? "plain records" : $"lists of {guests}")}, {callers} at once";
                var rate = Added(new Row($"commands/s, {load}", Target: guests == 0 ? 0.97 : 0.85, IsHigherBetter: true));
                var cpu = Added(new Row($"CPU of all hosts per command, {load}, us"));
                foreach (var side in InTurns(repeats))
                {
                    var turn = await clusters[side].LoadAsync(callers, seconds, cancellation, guests);
                    figures.Add(rate, builds[side].Label, turn.Result.CommandsPerSecond);
                    figures.Add(cpu, builds[side].Label, turn.CpuMicrosecondsPerCommand);
                }
            }
        }
    }

    public async Task MeasureSnapshotsAsync(StateKind kind, int records, int repeats, CancellationToken cancellation)
    {
        using var current = new HostCluster(builds[0].Host, records, kind);
        using var baseline = new HostCluster(builds[1].Host, records, kind);
        var clusters = await StartAsync([current, baseline], cancellation);
        var state = $"{records} records, {kind}".ToLowerInvariant();
        var time = Added(new Row($"snapshot of {state}, s", Target: 1.5));
        var longest = Added(new Row($"longest command during it, {state}, ms", Target: 1));
        foreach (var side in InTurns(repeats))
        {
            await Task.Delay(Settling, cancellation);
            var turn = await clusters[side].SnapshotAsync(cancellation);
            figures.Add(time, builds[side].Label, turn.Seconds);
            figures.Add(longest, builds[side].Label, turn.LongestMilliseconds);
        }
    }

    public void Print() => figures.Print("Comparing values", [.. _rows], [.. builds.Select(build => build.Label)]);

    private static async Task<HostCluster[]> StartAsync(HostCluster[] clusters, CancellationToken cancellation)
    {
        foreach (var cluster in clusters)
        {
            await cluster.StartAsync(cancellation);
            await cluster.FillAsync(cancellation);
        }

        return clusters;
    }

    /// <summary>Each side comes first in every other round.</summary>
    private static IEnumerable<int> InTurns(int rounds) =>
        Enumerable.Range(0, rounds).SelectMany(round => (int[])[round % 2, 1 - (round % 2)]);

    private Row Added(Row row)
    {
        _rows.Add(row);
        return row;
    }
}

using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;

namespace AkkaRaft.Benchmarks.Reports;

/// <summary>A measured span of one system.</summary>
internal sealed record CompareRun
{
    /// <summary>The system's label.</summary>
    public required string System { get; init; }

    /// <summary>The number of the repeat, from 1.</summary>
    public required int Repeat { get; init; }

    /// <summary>What clients did.</summary>
    public required Workload Workload { get; init; }

    /// <summary>How many clients there were.</summary>
    public required int Clients { get; init; }

    /// <summary>The figures as the client saw them.</summary>
    public required LoadResult Result { get; init; }

    /// <summary>The resources that it used.</summary>
    public required Usage Usage { get; init; }

    /// <summary>The share of the machine's processors that the JIT had, in the nodes and in the load's process.</summary>
    public required double JitShare { get; init; }

    /// <summary>
    /// How much the term rose meanwhile. In each election, the leader had timed out and requests stalled until there was a new one.
    /// </summary>
    public required long Elections { get; init; }

    /// <summary>
    /// Whether the run is suspect: operations failed, none succeeded, the leader changed, or other work kept the machine busy.
    /// </summary>
    public bool IsMarked => Result.Errors > 0 || Result.Operations == 0 || Elections > 0 || Usage.IsDisturbed;
}

/// <summary>The medians of a system's repeats.</summary>
internal sealed record CompareSummary
{
    /// <summary>The system's label.</summary>
    public required string System { get; init; }

    /// <summary>What clients did.</summary>
    public required Workload Workload { get; init; }

    /// <summary>How many clients there were.</summary>
    public required int Clients { get; init; }

    /// <summary>Operations per second.</summary>
    public required double Throughput { get; init; }

    /// <summary>The operations per second of the slowest repeat.</summary>
    public required double LeastThroughput { get; init; }

    /// <summary>The operations per second of the fastest repeat.</summary>
    public required double MostThroughput { get; init; }

    /// <summary>The median latency in milliseconds.</summary>
    public required double P50 { get; init; }

    /// <summary>The 99th percentile of latency, in milliseconds.</summary>
    public required double P99 { get; init; }

    /// <summary>The 99.9th percentile of latency, in milliseconds.</summary>
    public required double P999 { get; init; }

    /// <summary>CPU time of all nodes for one operation, in microseconds.</summary>
    public required double NodeCpuMicroseconds { get; init; }

    /// <summary>CPU time of the load's process for one operation, in microseconds.</summary>
    public required double LoadCpuMicroseconds { get; init; }

    /// <summary>Bytes that all nodes have written to disk per operation.</summary>
    public required double WrittenBytes { get; init; }

    /// <summary>Memory of all nodes together at the end, in bytes.</summary>
    public required double ResidentBytes { get; init; }

    /// <summary>Errors of all repeats.</summary>
    public required long Errors { get; init; }

    /// <summary>Elections in all repeats.</summary>
    public required long Elections { get; init; }

    /// <summary>The largest share of the machine that other work used in a repeat.</summary>
    public required double OtherShare { get; init; }

    /// <summary>The largest share of the machine that its host gave to other machines in a repeat.</summary>
    public required double StolenShare { get; init; }

    /// <summary>Throughput as a multiple of etcd's, if etcd was measured too.</summary>
    public double? ThroughputRatio { get; init; }

    /// <summary>The 99th percentile as a multiple of etcd's, if etcd was measured too.</summary>
    public double? P99Ratio { get; init; }
}

/// <summary>How often the nodes of a system sync files to disk.</summary>
/// <param name="System">The system's label.</param>
/// <param name="Clients">How many sets were in progress at once.</param>
/// <param name="PerSet">Calls of fsync, fdatasync and sync_file_range by all nodes for one set.</param>
/// <param name="WalPerSet">Those of etcd's write-ahead logs for one set, by etcd's own count.</param>
internal sealed record SyncFigures(string System, int Clients, double PerSet, double? WalPerSet);

/// <summary>All figures of <c>compare</c>.</summary>
internal sealed record CompareReport(
    MachineFacts Machine, IReadOnlyList<CompareSummary> Summary, IReadOnlyList<SyncFigures> Syncs, IReadOnlyList<CompareRun> Runs)
{
    /// <summary>Summarizes runs.</summary>
    public static CompareReport Of(
        MachineFacts machine, IReadOnlyList<SystemUnderTest> systems, IReadOnlyList<CompareRun> runs, IReadOnlyList<SyncFigures> syncs)
    {
        var labels = systems.Select(system => system.Label).ToList();
        var summary = runs.GroupBy(run => (run.Workload, run.Clients, run.System))
            .OrderBy(group => group.Key.Workload).ThenBy(group => group.Key.Clients).ThenBy(group => labels.IndexOf(group.Key.System))
            .Select(group => SumUp([.. group])).ToList();
        var etcd = systems.FirstOrDefault(system => system.Kind == SystemKind.Etcd)?.Label;
        return new CompareReport(machine, [.. summary.Select(line => WithRatios(line, summary, etcd))], syncs, runs);
    }

    private static CompareSummary SumUp(IReadOnlyList<CompareRun> runs)
    {
        return new CompareSummary
        {
            System = runs[0].System,
            Workload = runs[0].Workload,
            Clients = runs[0].Clients,
            Throughput = Median(run => run.Result.Throughput),
            LeastThroughput = runs.Min(run => run.Result.Throughput),
            MostThroughput = runs.Max(run => run.Result.Throughput),
            P50 = Median(run => run.Result.Latency.P50),
            P99 = Median(run => run.Result.Latency.P99),
            P999 = Median(run => run.Result.Latency.P999),
            NodeCpuMicroseconds = PerOperation(run => run.Usage.NodeCpuSeconds.Sum() * 1e6),
            LoadCpuMicroseconds = PerOperation(run => run.Usage.LoadCpuSeconds * 1e6),
            WrittenBytes = PerOperation(run => run.Usage.NodeWrittenBytes.Sum()),
            ResidentBytes = Median(run => run.Usage.NodeResidentBytes.Sum()),
            Errors = runs.Sum(run => run.Result.Errors),
            Elections = runs.Sum(run => run.Elections),
            OtherShare = runs.Max(run => run.Usage.OtherShare),
            StolenShare = runs.Max(run => run.Usage.StolenShare),
        };

        double Median(Func<CompareRun, double> figure) => Statistics.Median(runs.Select(figure));

        double PerOperation(Func<CompareRun, double> figure) => Median(run => figure(run) / Math.Max(1, run.Result.Operations));
    }

    private static CompareSummary WithRatios(CompareSummary line, IReadOnlyList<CompareSummary> all, string? etcd)
    {
        var peer = all.FirstOrDefault(other => other.System == etcd && other.Workload == line.Workload && other.Clients == line.Clients);
        return peer is null || peer.System == line.System || peer.Throughput == 0 || peer.P99 == 0
            ? line
            : line with { ThroughputRatio = line.Throughput / peer.Throughput, P99Ratio = line.P99 / peer.P99 };
    }
}

using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;

namespace AkkaRaft.Benchmarks.Machine;

/// <summary>The resources that a measured span used.</summary>
internal sealed record Usage
{
    /// <summary>The length of the span.</summary>
    public required double Seconds { get; init; }

    /// <summary>How many cores <see cref="OtherProcesses"/> used on average. Unlike <see cref="OtherShare"/>, no kernel threads.</summary>
    public required double OtherCores { get; init; }

    /// <summary>CPU time of each node, in seconds.</summary>
    public required IReadOnlyList<double> NodeCpuSeconds { get; init; }

    /// <summary>CPU time of the process that generates the load, in seconds.</summary>
    public required double LoadCpuSeconds { get; init; }

    /// <summary>The bytes that each node has written to disk.</summary>
    public required IReadOnlyList<long> NodeWrittenBytes { get; init; }

    /// <summary>Memory of each node at the end.</summary>
    public required IReadOnlyList<long> NodeResidentBytes { get; init; }

    /// <summary>The peak memory of each node since its start.</summary>
    public required IReadOnlyList<long> NodePeakResidentBytes { get; init; }

    /// <summary>The share of the machine's processors that other work used meanwhile.</summary>
    public required double OtherShare { get; init; }

    /// <summary>The share of the machine's processors that its host gave to other machines meanwhile.</summary>
    public required double StolenShare { get; init; }

    /// <summary>Whether other work used so much that the figures are unreliable.</summary>
    public bool IsDisturbed => OtherShare > MachineLoad.MostOther || StolenShare > MachineLoad.MostOther;
}

/// <summary>Samples a cluster's processes and the machine at the beginning and at the end of a span.</summary>
internal sealed class Observation(IReadOnlyList<int> nodes, int? loadProcess)
{
    private Look? _before;
    private Look? _after;

    public Observation(BenchmarkCluster cluster, int? loadProcess)
        : this(cluster.ProcessIds, loadProcess)
    {
    }

    /// <summary>The span begins.</summary>
    public void Begin() => _before = LookNow();

    /// <summary>The span ends.</summary>
    public void End() => _after = LookNow();

    /// <summary>The resources that the span used.</summary>
    public Usage Usage()
    {
        var (before, after) = (_before!, _after!);
        var cpu = after.Nodes.Zip(before.Nodes, (late, early) => late.CpuSeconds - early.CpuSeconds).ToList();
        var (load, own) = (after.LoadCpu - before.LoadCpu, after.OwnCpu - before.OwnCpu);
        var seconds = Stopwatch.GetElapsedTime(before.Time, after.Time).TotalSeconds;
        return new Usage
        {
            Seconds = seconds,
            OtherCores = Math.Max(0, after.OtherCpu - before.OtherCpu) / seconds,
            NodeCpuSeconds = cpu,
            LoadCpuSeconds = load,
            NodeWrittenBytes = [.. after.Nodes.Zip(before.Nodes, (late, early) => late.WrittenBytes - early.WrittenBytes)],
            NodeResidentBytes = [.. after.Nodes.Select(node => node.ResidentBytes)],
            NodePeakResidentBytes = [.. after.Nodes.Select(node => node.PeakResidentBytes)],
            OtherShare = after.Machine.OtherShare(before.Machine, cpu.Sum() + load + own),
            StolenShare = after.Machine.StolenShare(before.Machine),
        };
    }

    private Look LookNow() => new(
        [.. nodes.Select(ProcessFigures.Of)],
        loadProcess is { } load ? ProcessFigures.CpuSecondsOf(load) : 0,
        ProcessFigures.CpuSecondsOf(Environment.ProcessId),
        MachineLoad.Now(),
        Stopwatch.GetTimestamp(),
        OtherProcesses.CpuSeconds());

    private sealed record Look(
        IReadOnlyList<ProcessFigures> Nodes, double LoadCpu, double OwnCpu, MachineLoad Machine, long Time, double OtherCpu);
}

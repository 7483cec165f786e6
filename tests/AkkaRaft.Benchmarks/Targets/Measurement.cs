using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using static AkkaRaft.Benchmarks.Reports.Tables;

namespace AkkaRaft.Benchmarks.Targets;

/// <summary>What is measured once in each repeat. Idle nodes and restarts have 0 clients.</summary>
internal sealed record Cell(Part Part, string System, int Clients);

internal sealed record Measurement(Cell Cell, int Repeat, Usage Usage, long Elections = 0, LoadResult? Load = null)
{
    public const double MaxOtherCores = 0.15;

    public double? RestartSeconds { get; init; }

    public SetBudget? Budget { get; init; }

    public bool IsBusy => Usage.OtherCores > MaxOtherCores;

    public bool HasFailed => Elections > 0 || Load is { Errors: > 0 } or { Operations: 0 };

    /// <summary>The resident memory of the largest node, in units of 1,000,000 bytes.</summary>
    public double Megabytes => Usage.NodeResidentBytes.Max() / 1e6;

    /// <summary>The mean of the nodes, in percent of a core.</summary>
    public double CpuPercent => 100 * Usage.NodeCpuSeconds.Average() / Usage.Seconds;

    public override string ToString()
    {
        var figures = Load is not null
            ? $"{Cell.Clients,4} clients {Round(Load.Throughput),6} sets/s  p50 {Fine(Load.Latency.P50)}  p99 {Fine(Load.Latency.P99)}"
                + $"  pause {Round(Load.LongestPause)} ms"
            : RestartSeconds is { } seconds ? $"first write after {Fine(seconds)} s" : $"{Fine(CpuPercent)} % of a core";
        return $"repeat {Repeat} {Cell.Part.ToString().ToLowerInvariant(),-7} {Cell.System,-8} {figures}  {Round(Megabytes)} MB"
            + $"  others {Fine(Usage.OtherCores)} cores  stolen {Percent(Usage.StolenShare)}"
            + (IsBusy ? "  BUSY" : "")
            + (Elections > 0 ? $"  ELECTIONS {Elections}" : "")
            + (Load is { FirstErrors: [var first, ..] } ? $"  ERRORS {Load.Errors}: {first}" : "");
    }
}

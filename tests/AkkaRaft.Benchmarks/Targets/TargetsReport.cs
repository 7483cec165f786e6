using AkkaRaft.Benchmarks.Reports;
using static AkkaRaft.Benchmarks.Targets.TargetsPlan;

namespace AkkaRaft.Benchmarks.Targets;

/// <summary>A limit and the figure that it applies to. Either is null if it was not measured.</summary>
internal sealed record Target(string Name, double? Value, double? AtLeast = null, double? AtMost = null)
{
    public bool IsMet => Value >= AtLeast || Value <= AtMost;
}

/// <summary>All figures of <c>targets</c>. A figure is the median of the repeats, and a ratio divides two medians.</summary>
internal sealed record TargetsReport(MachineFacts Machine, TargetsPlan Plan, IReadOnlyList<Measurement> Measurements)
{
    public bool IsRejected => Measurements.Any(each => each.HasFailed || (each.IsBusy && !Plan.AllowBusy));

    public IReadOnlyList<Target> Targets =>
        [.. AllTargets().Where(target => target.Value is not null && (target.AtLeast ?? target.AtMost) is not null)];

    public void Print()
    {
        PrintSets(Part.Sets, "Sets", "clients", ClientCounts, EtcdLabel, [Default, RaftLog]);
        PrintSets(Part.Callers, "Callers in the leader's process", "callers", CallerCounts, DotNextLabel, [Default]);
        PrintTable("Resources", ["", EtcdLabel, Default, RaftLog],
        [
            BySystem($"CPU ms of all nodes per 1,000 sets, {CpuClients} clients", Cpu),
            BySystem("CPU of an idle node, % of a core (mean of the nodes)", Idle),
            BySystem($"{Plan.MillionKeys:n0} keys: fill, s", system => Filled(system, each => each.Load!.Seconds)),
            BySystem($"{Plan.MillionKeys:n0} keys: memory of the largest node, MB", system => Filled(system, each => each.Megabytes)),
            BySystem($"{Plan.MillionKeys:n0} keys: restart to first write, s", Restart),
        ]);
        PrintTable("A single set, default configuration with metrics on", ["stage", "mean us"],
        [
            Stage("client and link, both ways (total - commit - apply)", budget => budget.Total - budget.Commit - budget.Apply),
            Stage("event loop and replication (commit - journal)", budget => budget.Commit - budget.Journal),
            Stage("journal write (mean of the nodes)", budget => budget.Journal),
            Stage("- of which a bare write and fdatasync", budget => budget.Sync),
            Stage("apply, until the reply is ready", budget => budget.Apply),
            Stage("total", budget => budget.Total),
            Stage("bare loopback round trip", budget => budget.RoundTrip),
            Stage("lower bound: one sync and two round trips", budget => budget.Sync + (2 * budget.RoundTrip)),
        ]);
        var mark = IsRejected ? " (REJECTED)" : Measurements.Any(each => each.IsBusy) ? " (BUSY)" : "";
        PrintTable($"Targets{mark}", ["", $"median of {Plan.Repeats}", "target", "result"], Targets.Select(target => (string[])
        [
            target.Name, $"{target.Value:n2}", target.AtLeast is null ? $"at most {target.AtMost:0.##}" : $"at least {target.AtLeast:0.##}",
            target.IsMet ? "met" : "MISSED",
        ]));
    }

    private IEnumerable<Target> AllTargets() =>
    [
        .. ClientCounts.Select(count => new Target(
            $"sets/s relative to etcd, clients: {count}", Speedup(Part.Sets, Default, EtcdLabel, count), AtLeast: count == 1 ? 1.5 : 2.5)),
        .. CallerCounts.Select(count => new Target(
            $"sets/s relative to DotNext, callers: {count}", Speedup(Part.Callers, Default, DotNextLabel, count), AtLeast: 1.5)),
        .. ClientCounts.Select(count => new Target(
            $"p99 relative to etcd, clients: {count}", RelativeToEtcd(system => P99(new Cell(Part.Sets, system, count))), AtMost: 0.6)),
        new($"longest pause in {Plan.SoakSeconds} s, {SoakClients} clients, ms", Soaked(each => each.Load!.LongestPause), AtMost: 50),
        new($"memory of the largest node after {Plan.SoakSeconds} s, MB", Soaked(each => each.Megabytes), AtMost: 150),
        new(
            $"memory with {Plan.MillionKeys:n0} keys relative to etcd",
            RelativeToEtcd(system => Filled(system, each => each.Megabytes)),
            AtMost: 1),
        new($"restart to first write with {Plan.MillionKeys:n0} keys, s", Restart(Default), AtMost: 3),
        new($"CPU per 1,000 sets relative to etcd, {CpuClients} clients", RelativeToEtcd(Cpu), AtMost: 0.5),
        new("CPU of an idle node, % of a core (the target is etcd's)", Idle(Default), AtMost: Idle(EtcdLabel)),
        .. ClientCounts.Select(count => new Target(
            $"raft-log: sets/s relative to etcd, clients: {count}",
            Speedup(Part.Sets, RaftLog, EtcdLabel, count),
            AtLeast: count == 1 ? 2.2 : 3)),
    ];

    private void PrintSets(Part part, string title, string counted, IEnumerable<int> counts, string baseline, string[] systems)
    {
        const string units = "sets/s (p50, p99 ms)";
        string[] columns = [counted, $"{baseline} {units}", .. systems.SelectMany(system => (string[])[$"{system} {units}", "ratio"])];
        PrintTable(title, columns, counts.Select(count => (string[])
        [
            $"{count:n0}", Text(new Cell(part, baseline, count)),
            .. systems.SelectMany(each => (string[])[Text(new Cell(part, each, count)), $"{Speedup(part, each, baseline, count):n2}"]),
        ]));

        string Text(Cell cell) =>
            Throughput(cell) is { } rate ? $"{rate:n0} ({Median(cell, each => each.Load!.Latency.P50):n2}, {P99(cell):n2})" : "";
    }

    /// <summary>Omits rows and tables without figures.</summary>
    private static void PrintTable(string title, string[] columns, IEnumerable<string[]> rows)
    {
        if (rows.Where(row => row.Skip(1).Any(text => text.Length > 0)).ToList() is { Count: > 0 } measured)
        {
            Tables.Print(title, columns, measured);
        }
    }

    private static string[] BySystem(string name, Func<string, double?> figure) =>
        [name, $"{figure(EtcdLabel):n2}", $"{figure(Default):n2}", $"{figure(RaftLog):n2}"];

    private static double? Ratio(double? value, double? baseline) => baseline > 0 ? value / baseline : null;

    private static double? RelativeToEtcd(Func<string, double?> figure) => Ratio(figure(Default), figure(EtcdLabel));

    private string[] Stage(string name, Func<SetBudget, double> figure) =>
        [name, $"{Median(new Cell(Part.Budget, Default, 1), each => figure(each.Budget!)):n0}"];

    private double? Speedup(Part part, string system, string baseline, int clients) =>
        Ratio(Throughput(new Cell(part, system, clients)), Throughput(new Cell(part, baseline, clients)));

    private double? Throughput(Cell cell) => Median(cell, each => each.Load!.Throughput);

    private double? P99(Cell cell) => Median(cell, each => each.Load!.Latency.P99);

    private double? Cpu(string system) =>
        Median(new Cell(Part.Sets, system, CpuClients), each => Ratio(1e6 * each.Usage.NodeCpuSeconds.Sum(), each.Load!.Operations));

    private double? Idle(string system) => Median(new Cell(Part.Idle, system, 0), each => each.CpuPercent);

    private double? Restart(string system) => Median(new Cell(Part.Million, system, 0), each => each.RestartSeconds);

    private double? Filled(string system, Func<Measurement, double?> figure) =>
        Median(new Cell(Part.Million, system, MillionClients), figure);

    private double? Soaked(Func<Measurement, double?> figure) => Median(new Cell(Part.Soak, Default, SoakClients), figure);

    private double? Median(Cell cell, Func<Measurement, double?> figure) =>
        Measurements.Where(each => each.Cell == cell).Select(figure).OfType<double>().ToList() is { Count: > 0 } values
            ? Statistics.Median(values)
            : null;
}

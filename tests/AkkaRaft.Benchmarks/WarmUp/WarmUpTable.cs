using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
using ScottPlot;

namespace AkkaRaft.Benchmarks.WarmUp;

/// <summary>Measures the first minute of the template's host, and the memory of that host and of the program.</summary>
internal sealed class WarmUpTable(Figures figures)
{
    private const int Callers = 64;
    private const int ColdSeconds = 10;
    private const int WarmSeconds = 15;
    private const int Keys = 20_000;
    private const int ValueBytes = 256;

    /// <summary>On two cores, three hosts that are not precompiled need more than a minute to become warm.</summary>
    private const int LoadSeconds = 80;

    /// <summary>The memory depends on the number of writes until the history is full, and the log has been trimmed once.</summary>
    private const int Writes = 220_000;

    private static readonly Row FirstWrite = new("host: until the first write, s", Target: 0.5);
    private static readonly Row Restart = new("host: the same after kill -9 of all, s");
    private static readonly Row ColdAlone = new("host: commands in the first 10 s, 1 caller", Target: 2, IsHigherBetter: true);
    private static readonly Row Cold = new("host: commands in the first 10 s, 64 callers", Target: 2, IsHigherBetter: true);
    private static readonly Row Warm = new("host: commands/s after 65 s, 64 callers", Target: 1.25, IsHigherBetter: true);
    private static readonly Row Cpu = new("host: CPU of all three per command then, us");
    private static readonly Row ClientCpu = new("host: CPU of the client per command then, us");
    private static readonly Row HostMemory = new("host: resident memory then, MB", Target: 0.75);
    private static readonly Row Failures = new("host: failed commands, 64 callers");
    private static readonly Row Stolen = new("host: CPU time that other machines took, %");
    private static readonly Row ProgramMemory = new("program: resident memory, 20,000 keys, MB", Target: 0.75);
    private static readonly Row ProgramRate = new("program: puts/s meanwhile, 256 clients");

    private readonly List<(string Label, List<LoadSecond> Seconds)> _minutes = [];

    /// <summary>Otherwise the first host would be measured with a client that is cold itself.</summary>
    public static async Task WarmUpClientAsync(string host, CancellationToken cancellation)
    {
        using var cluster = new TemplateCluster(host);
        await cluster.StartAsync(cancellation);
        await cluster.LoadAsync(Callers, ColdSeconds, cancellation);
    }

    public async Task MeasureHostAsync(string label, string host, CancellationToken cancellation)
    {
        var machine = MachineLoad.Now();
        using (var first = new TemplateCluster(host))
        {
            figures.Add(FirstWrite, label, (await first.StartAsync(cancellation)).TotalSeconds);
            var alone = await first.LoadAsync(callers: 1, ColdSeconds, cancellation);
            figures.Add(ColdAlone, label, alone.Sum(second => second.Commands));
        }

        using var cluster = new TemplateCluster(host);
        figures.Add(FirstWrite, label, (await cluster.StartAsync(cancellation)).TotalSeconds);
        figures.Add(Restart, label, (await cluster.StartAsync(cancellation)).TotalSeconds);
        var minute = await cluster.LoadAsync(Callers, LoadSeconds, cancellation);
        _minutes.Add((label, minute));
        figures.Add(Cold, label, minute[..ColdSeconds].Sum(second => second.Commands));

        var warm = minute[^WarmSeconds..];
        double commands = warm.Sum(second => second.Commands);
        figures.Add(Warm, label, commands / WarmSeconds);
        figures.Add(Cpu, label, 1e6 * warm.Sum(second => second.CpuSeconds) / commands);
        figures.Add(ClientCpu, label, 1e6 * warm.Sum(second => second.ClientCpuSeconds) / commands);
        figures.Add(HostMemory, label, warm.Average(second => second.ResidentBytes) / Figures.Megabyte);
        figures.Add(Failures, label, cluster.Failures);
        figures.Add(Stolen, label, 100 * MachineLoad.Now().StolenShare(machine));
    }

    /// <summary>The load uses the etcd API, which is the same in all versions.</summary>
    public async Task MeasureProgramAsync(string label, string program, CancellationToken cancellation)
    {
        var system = new SystemUnderTest(label, SystemKind.AkkaRaft, program) { ServesEtcd = true, Client = SystemKind.Grpc };
        await using var cluster = BenchmarkCluster.Create(system, new ClusterSettings { Tls = true, AllEtcdEndpoints = true });
        cluster.StartNodes();
        await using var client = StoreClient.Open(system.Client, await cluster.LoadContactsAsync(cancellation), cluster.Certificates);
        var order = new LoadOrder(Workload.Sets, Clients: 256, WarmUpSeconds: 0, Seconds: 0, Writes);
        var load = new ClosedLoop(client, new KeySpace(Keys, ValueBytes), order).RunAsync(_ => { });
        List<double> memory = [];
        while (!load.IsCompleted)
        {
            memory.Add(cluster.ProcessIds.Average(node => ProcessFigures.Of(node).ResidentBytes));
            await Task.Delay(TimeSpan.FromMilliseconds(500), cancellation);
        }

        var result = await load;
        if (result.Errors > 0)
        {
            throw new BenchmarkException($"{result.Errors} puts to {label} failed: {result.FirstErrors[0]}");
        }

        figures.Add(ProgramMemory, label, memory.TakeLast(memory.Count / 4).Average() / Figures.Megabyte);
        figures.Add(ProgramRate, label, result.Throughput);
    }

    public void Print(IReadOnlyList<string> labels) => figures.Print(
        "Three nodes on SQLite with TLS, as dotnet publish makes them",
        [FirstWrite, Restart, ColdAlone, Cold, Warm, Cpu, ClientCpu, HostMemory, Failures, Stolen, ProgramMemory, ProgramRate],
        labels);

    /// <summary>Draws each run as a thin line, and the median of each build as a thick one.</summary>
    public void SavePlot(string file)
    {
        var plot = new Plot();
        var seconds = Enumerable.Range(1, LoadSeconds).ToArray();
        foreach (var runs in _minutes.GroupBy(minute => minute.Label, minute => minute.Seconds))
        {
            var medians = seconds.Select(second => Reports.Statistics.Median(runs.Select(run => (double)run[second - 1].Commands)));
            var median = plot.Add.ScatterLine(seconds, medians.ToArray());
            median.LegendText = runs.Key;
            median.LineWidth = 3;
            foreach (var run in runs)
            {
                plot.Add.ScatterLine(seconds, run.Select(second => second.Commands).ToArray(), median.Color.WithOpacity(0.3));
            }
        }

        plot.Title("The template's host: commands per second with 64 callers");
        plot.XLabel("seconds after the first write");
        plot.Axes.SetLimits(0, LoadSeconds, 0, 1.1 * _minutes.Max(minute => minute.Seconds.Max(second => second.Commands)));
        plot.ShowLegend(Alignment.UpperLeft);
        plot.SavePng(file, 800, 380);
    }
}

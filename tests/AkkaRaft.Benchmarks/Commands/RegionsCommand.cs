using System.CommandLine;
using AkkaRaft.Benchmarks.Regions;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>regions</c>: a region with many groups on three hosts, next to one with a single group and to Sharding.</summary>
internal sealed class RegionsCommand
{
    private const string Name = "regions";

    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many times each load, start and kill is measured.", 3, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each load takes.", 4.0, 0.1);
    private readonly Option<double> _warmUp = Measures.Number("--warm-up", "Seconds of load for the JIT of new hosts.", 40.0, 0.1);

    private readonly Option<Part[]> _parts = new("--parts")
    {
        Description = "What to measure.",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => Enum.GetValues<Part>(),
    };

    private enum Part
    {
        Commands,
        SlowApply,
        Start,
        Idle,
        Memory,
        Failover,
        Proxy,
        Sharding,
    }

    public static Command Create()
    {
        var regions = new RegionsCommand();
        var command = new Command(Name, "A region with many Raft groups, next to one with a single group and to Sharding.")
        {
            regions._repeats, regions._seconds, regions._warmUp, regions._parts,
        };
        command.SetAction(regions.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var figures = new Figures(new ReportFolder(Path.Combine(Repository.Root, "artifacts", "benchmarks")), Name);
        var measures = new RegionMeasures(figures, parsed.GetValue(_repeats), parsed.GetValue(_seconds), parsed.GetValue(_warmUp));
        foreach (var part in parsed.GetRequiredValue(_parts))
        {
            cancellation.ThrowIfCancellationRequested();
            await (part switch
            {
                Part.Commands => measures.CommandsAsync(),
                Part.SlowApply => measures.SlowApplyAsync(),
                Part.Start => measures.StartAsync(),
                Part.Idle => measures.IdleAsync(cancellation),
                Part.Memory => measures.MemoryAsync(cancellation),
                Part.Failover => measures.FailoverAsync(),
                Part.Proxy => measures.ProxyAsync(),
                _ => measures.ShardingAsync(),
            });
        }

        measures.Print();
    }
}

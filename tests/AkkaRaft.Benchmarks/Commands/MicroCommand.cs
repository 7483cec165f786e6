using System.CommandLine;
using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Exporters.Json;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>micro</c>: the parts of a write, one by one, with BenchmarkDotNet.</summary>
internal static class MicroCommand
{
    public static Command Create()
    {
        var filter = new Option<string[]>("--filter")
        {
            Description = "Which benchmarks, as patterns like *Serializer*; all without it.",
            DefaultValueFactory = _ => ["*"],
            AllowMultipleArgumentsPerToken = true,
        };
        var quick = new Option<bool>("--quick") { Description = "Fewer iterations: a first look." };
        var output = new Option<string>("--output", "-o")
        {
            Description = "The folder for the figures.",
            DefaultValueFactory = _ => Path.Combine("artifacts", "benchmarks"),
        };
        var command = new Command("micro", "Serializer, log, core and journal, one by one.") { filter, quick, output };
        command.SetAction(parsed =>
        {
            // In this process: a project that BenchmarkDotNet generates would be built with this repository's settings, for minutes.
            var job = (parsed.GetValue(quick) ? Job.ShortRun : Job.Default).WithToolchain(InProcessEmitToolchain.Instance);
            var config = ManualConfig.CreateEmpty()
                .AddJob(job)
                .AddLogger(ConsoleLogger.Default)
                .AddColumnProvider(DefaultColumnProviders.Instance)
                .AddExporter(JsonExporter.Full)
                .WithArtifactsPath(Path.GetFullPath(parsed.GetRequiredValue(output)));
            var summaries = BenchmarkSwitcher.FromAssembly(typeof(MicroCommand).Assembly)
                .Run(["--filter", .. parsed.GetRequiredValue(filter)], config);
            return summaries.Any(summary => summary.HasCriticalValidationErrors || summary.Reports.Any(report => !report.Success)) ? 1 : 0;
        });
        return command;
    }
}

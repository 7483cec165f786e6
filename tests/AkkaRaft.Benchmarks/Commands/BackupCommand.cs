using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>backup</c>: the time of the backup command for 100 MB with TLS, when idle and under a load of large writes.</summary>
internal static class BackupCommand
{
    private const int Rounds = 3;

    private static readonly Option<int> Callers = Measures.Number("--callers", "How many callers write 100 kB without a pause.", 16, 1);

    public static Command Create()
    {
        var command = new Command("backup", "The time of a backup under a load of large writes, next to that when idle.") { Callers };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(parsed, options, cancellation));
        return command;
    }

    private static async Task RunAsync(ParseResult parsed, SystemOptions options, CancellationToken cancellation)
    {
        Console.WriteLine("| System | Idle, s | Under load, s | Ratio |");
        Console.WriteLine("| --- | ---: | ---: | ---: |");
        foreach (var system in options.Systems(parsed))
        {
            await using var cluster = await BenchmarkCluster.StartAsync(system, options.Settings(parsed) with { Tls = true }, cancellation);
            await using var store = await cluster.ConnectAsync();
            var keys = new KeySpace(1000, 100_000);
            await new ClosedLoop(store, keys, new LoadOrder(Workload.Fill, 16, 0, 0)).RunAsync(_ => { });

            // This fills the history of old values, so that the load does not make the store's backup larger.
            await new ClosedLoop(store, keys, new LoadOrder(Workload.Sets, 16, 0, 0, Operations: 400)).RunAsync(_ => { });
            await cluster.WaitUntilAppliedAsync(cancellation);
            var idle = await MedianSecondsAsync(cluster);
            var loaded = MedianSecondsAsync(cluster);
            await Task.WhenAll(Enumerable.Range(0, parsed.GetValue(Callers)).Select(async caller =>
            {
                var value = new byte[100_000];
                Random.Shared.NextBytes(value);
                while (!loaded.IsCompleted)
                {
                    await store.SetAsync($"load/{caller}", value, cancellation);
                }
            }));
            Console.WriteLine($"| {system.Label} | {idle:0.0} | {await loaded:0.0} | {await loaded / idle:0.0} |");
        }
    }

    private static async Task<double> MedianSecondsAsync(BenchmarkCluster cluster)
    {
        var file = Path.Combine(cluster.Folder, "backup");
        List<double> seconds = [];
        while (seconds.Count < Rounds)
        {
            var watch = Stopwatch.StartNew();
            var run = await FinishedProgram.RunAsync(new ProcessStartInfo("sh", ["-c", cluster.BackupCommand(file)]));
            seconds.Add(run.ExitCode == 0 ? watch.Elapsed.TotalSeconds : throw new BenchmarkException(run.Error));
            File.Delete(file);
        }

        return Statistics.Median(seconds);
    }
}

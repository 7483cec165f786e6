using System.CommandLine;
using System.Text.Json;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Benchmarks.Sharding;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>sharding</c>: how long a Raft state machine and a sharded entity in the same hosts are silent after a kill -9.</summary>
internal static class ShardingCommand
{
    public static Command Create()
    {
        var rounds = Measures.Number("--rounds", "How often each case is measured. Each kill takes about a minute.", 3, 1);
        var command = new Command("sharding", "Kills a host: the time until Raft and Akka.Cluster.Sharding answer again.") { rounds };
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(rounds), cancellation));
        return command;
    }

    private static async Task RunAsync(int rounds, CancellationToken cancellation)
    {
        var results = new List<ShardingRound>();
        for (var round = 1; round <= rounds; round++)
        {
            // The first host is the oldest member, and runs the shard coordinator. The second does not.
            foreach (var victim in (int[])[0, 1])
            {
                var result = await MeasureAsync(victim, cancellation);
                results.Add(result);
                Console.WriteLine(
                    $"round {round}, {CaseOf(result)}: Raft answered after {result.Raft.TotalSeconds:0.00} s,"
                    + $" the entity after {result.Entity.TotalSeconds:0.00} s");
            }
        }

        Layout.Print(
            "Seconds from kill -9 of the host with the Raft leader and the entity to the first answer",
            ["killed host", "Raft median", "Raft worst", "entity median", "entity best"],
            results.GroupBy(CaseOf).Select(RowOf));
    }

    private static string CaseOf(ShardingRound round) => round.HadCoordinator ? "with the coordinator" : "without the coordinator";

    private static IReadOnlyList<string> RowOf(IGrouping<string, ShardingRound> rounds)
    {
        var raft = rounds.Select(round => round.Raft.TotalSeconds).ToList();
        var entity = rounds.Select(round => round.Entity.TotalSeconds).ToList();
        double[] figures = [Statistics.Median(raft), raft.Max(), Statistics.Median(entity), entity.Min()];
        return [rounds.Key, .. figures.Select(Layout.Fine)];
    }

    /// <summary>Starts a new cluster, and lets its last host kill the host with the given index.</summary>
    private static async Task<ShardingRound> MeasureAsync(int victim, CancellationToken cancellation)
    {
        // The lowest address leads an Akka.Cluster. Sorting gives that job to the same host in every round.
        var ports = Ports.Free(ClusterSettings.Nodes).Order().Select(port => $"{port}").ToList();
        var folder = Directory.CreateTempSubdirectory("akkaraft-sharding-");
        var hosts = new List<Worker>();
        try
        {
            // One at a time, because a host that misses the seed node waits several seconds before it tries again.
            foreach (var port in ports)
            {
                var host = Worker.OfThisProgram(
                    [ShardingHostCommand.Name, "--port", port, "--victim", ports[victim], "--folder", folder.FullName, "--ports", .. ports]);
                hosts.Add(host);
                await host.ReadAsync(seconds: 0, cancellation);
            }

            var observer = hosts[^1];
            observer.Program.Send($"{hosts[victim].Program.Id}");
            return JsonSerializer.Deserialize<ShardingRound>(await observer.ReadAsync(seconds: 0, cancellation))!;
        }
        finally
        {
            hosts.ForEach(host => host.Dispose());
            folder.Delete(recursive: true);
        }
    }
}

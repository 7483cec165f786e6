using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Hosting;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>typed</c>: two clusters of three hosts in this process, on TCP and SQLite. They take turns.</summary>
internal static class TypedCommand
{
    private const int WarmUpPairs = 15;

    public static Command Create()
    {
        var clients = Measures.Number("--clients", "How many commands are in progress at once.", 64, 1);
        var pairs = Measures.Number("--pairs", "How many times both kinds are measured.", 40, 1);
        var command = new Command("typed", "Processor time of a typed command, relative to a byte[] of the same size.") { clients, pairs };
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(clients), parsed.GetValue(pairs), cancellation));
        return command;
    }

    private static async Task RunAsync(int clients, int pairs, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("akkaraft-typed-");
        IHost[] hosts = [.. Cluster<BankCommand>($"{folder}/typed"), .. Cluster<byte[]>($"{folder}/bytes")];
        await Task.WhenAll(hosts.Select(host => host.StartAsync(cancellation)));
        var transfer = new Transfer("account-000017", "account-004711", 125.50m);
        var (bytes, ratios) = (JsonSerializer.SerializeToUtf8Bytes(transfer), new List<double>());
        for (var pair = -WarmUpPairs; pair < pairs; pair++)
        {
            var (typed, plain) = (await MeasureAsync(hosts[0], transfer), await MeasureAsync(hosts[3], bytes));
            ratios.Add(typed / plain);
            Console.WriteLine($"{(pair < 0 ? "warm-up" : $"pair {pair + 1}")}: typed {typed:0.0} µs, byte[{bytes.Length}] {plain:0.0} µs");
        }

        Console.WriteLine($"Median ratio: {Statistics.Median(ratios[WarmUpPairs..]):0.000}");
        await Task.WhenAll(hosts.Select(host => host.StopAsync(cancellation)));
        folder.Delete(recursive: true);

        async Task<double> MeasureAsync(IHost host, object command)
        {
            const int rounds = 100;
            var client = host.Services.GetRequiredService<RaftClient>();
            await client.WhenReadyAsync(cancellation);
            var before = Environment.CpuUsage.TotalTime;
            await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
            {
                for (var round = 0; round < rounds; round++)
                {
                    await client.ProposeAsync<long>(command, cancellation);
                }
            }));
            return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / (clients * rounds);
        }
    }

    private static IEnumerable<IHost> Cluster<TCommand>(string folder)
    {
        var ports = Ports.Free(3);
        return ports.Select(port =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddRaftClient().AddAkka("typed", akka => akka.WithRaftLogging().WithRaft<Counter<TCommand>>(raft =>
            {
                // The second host leads in both clusters, so both clients have a remote leader.
                (raft.ServerId, raft.Priority) = ($"n{port}", port == ports[1] ? 1 : 0);
                raft.AddMembers(ports.Select(member => $"n{member}=127.0.0.1:{member}")).UseSqlite($"{folder}/{port}");
            }));
            return builder.Build();
        });
    }

    [JsonDerivedType(typeof(Transfer), "transfer")]
    private abstract record BankCommand;

    private sealed record Transfer(string From, string To, decimal Amount) : BankCommand, IReturns<long>;

    private sealed class Counter<TCommand>() : StateMachine<long, TCommand, string>(0)
    {
        public override (long, object?) Apply(long state, TCommand command) => (state + 1, state);

        public override object? Query(long state, string query) => state;
    }
}

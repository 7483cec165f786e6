using System.CommandLine;
using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Benchmarks.Overload;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>Floods three typed hosts through clients with a client's certificate, and prints a row for each kind of flood.</summary>
internal static class OverloadCommand
{
    private const int BurstSize = 5000;

    /// <summary>How much work the callers keep in progress to measure the capacity.</summary>
    private const int CapacityMilliseconds = 400;

    /// <summary>The cost of the commands of callers who give up or retry.</summary>
    private const int ImpatientCost = 5;

    private static readonly Option<Table[]> Tables = Measures.Many("--tables", "What to print.", Enum.GetValues<Table>());
    private static readonly Option<int[]> Costs = Measures.Many("--costs", "The milliseconds that a request takes.", 1, 50);
    private static readonly Option<RequestMix[]> Kinds = Measures.Many("--kinds", "The requests.", Enum.GetValues<RequestMix>());
    private static readonly Option<int[]> Clients = Measures.Many("--clients", "The numbers of clients.", 1, 50);
    private static readonly Option<double[]> Loads = Measures.Many("--loads", "The multiples of the capacity.", 1.3, 3, 10);
    private static readonly Option<double> Seconds = Measures.Number("--seconds", "The length of a flood.", 20.0, 1);

    private enum Table
    {
        Floods,
        Callers,
        Batch,
    }

    public static Command Create()
    {
        var command = new Command("overload", "Offers typed hosts more than their capacity.")
        {
            Tables, Costs, Kinds, Clients, Loads, Seconds,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        await using var cluster = new SleeperCluster();
        cluster.StartNodes();
        using var application = await cluster.StartApplicationAsync(cancellation);
        var system = application.Services.GetRequiredService<ActorSystem>();
        var contacts = cluster.Contacts;
        var clients = Enumerable.Range(0, parsed.GetRequiredValue(Clients).Max()).Select(_ => RaftClient.Create(system, contacts)).ToList();

        await clients[0].WhenReadyAsync(cancellation).WaitAsync(TimeSpan.FromMinutes(1), cancellation);
        await PrintBurstAsync(clients[0]);
        var tables = parsed.GetRequiredValue(Tables);
        if (tables.Contains(Table.Floods))
        {
            await PrintFloodsAsync(parsed, clients, contacts[0], cancellation);
        }

        if (tables.Contains(Table.Callers))
        {
            await PrintCallersAsync(parsed, clients, cancellation);
        }

        if (tables.Contains(Table.Batch))
        {
            using var other = RaftClient.Create(system, contacts);
            await PrintBatchJobsAsync(parsed, clients, other, cancellation);
        }
    }

    private static async Task PrintBurstAsync(RaftClient client)
    {
        var clock = Stopwatch.StartNew();
        var burst = Enumerable.Range(0, BurstSize).Select(Task (_) => client.ProposeAsync(new Sleep(0))).ToList();
        await Task.WhenAll(burst).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var successes = burst.Count(each => each.IsCompletedSuccessfully);
        Console.WriteLine($"A burst on cold hosts: {successes} of {BurstSize} commands succeeded in {clock.Elapsed.TotalSeconds:0.0} s.\n");
    }

    private static async Task PrintFloodsAsync(ParseResult parsed, List<RaftClient> clients, string contact, CancellationToken cancellation)
    {
        Console.WriteLine($"| Requests | Cost | Clients | {FloodResult.Header} | Elections |");
        Console.WriteLine("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");
        var rows =
            from cost in parsed.GetRequiredValue(Costs)
            from kind in parsed.GetRequiredValue(Kinds)
            from count in parsed.GetRequiredValue(Clients)
            select (cost, kind, count);

        // Only the first row has cold hosts.
        var rounds = 7;
        foreach (var (cost, kind, count) in rows)
        {
            var loop = LoopOf(kind, clients[..count], cost);
            var capacity = await loop.MeasureCapacityAsync(callers: 1 + (CapacityMilliseconds / Math.Max(cost, 1)), rounds);
            rounds = 2;
            foreach (var load in parsed.GetRequiredValue(Loads))
            {
                var before = await clients[0].StatusAsync(contact, cancellationToken: cancellation);
                var flood = await loop.FloodAsync(capacity, load, parsed.GetValue(Seconds), manners: default, cancellation);
                var after = await clients[0].StatusAsync(contact, cancellationToken: cancellation);
                Console.WriteLine($"| {kind} | {cost} ms | {count} | {flood} | {after.Term.Value - before.Term.Value} |");
            }
        }

        Console.WriteLine();
    }

    private static async Task PrintCallersAsync(ParseResult parsed, List<RaftClient> clients, CancellationToken cancellation)
    {
        Console.WriteLine($"| Callers | Clients | {FloodResult.Header} |");
        Console.WriteLine("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");
        (Manners Manners, double Load)[] rows = [(new(0.5), 1.3), (new(0.5), 3), (new(1), 3), (new(2), 3), (new(Retries: 3), 3)];
        foreach (var count in parsed.GetRequiredValue(Clients))
        {
            var loop = LoopOf(RequestMix.Commands, clients[..count], ImpatientCost);
            var capacity = await loop.MeasureCapacityAsync(callers: CapacityMilliseconds / ImpatientCost, rounds: 3);
            foreach (var (manners, load) in rows)
            {
                var flood = await loop.FloodAsync(capacity, load, parsed.GetValue(Seconds), manners, cancellation);
                var callers = manners.Retries > 0 ? $"retry {manners.Retries} times" : $"give up after {manners.PatienceSeconds} s";
                Console.WriteLine($"| {callers} | {count} | {flood} |");
            }
        }

        Console.WriteLine();
    }

    private static async Task PrintBatchJobsAsync(
        ParseResult parsed, List<RaftClient> clients, RaftClient other, CancellationToken cancellation)
    {
        Console.WriteLine($"| Batch job | Clients | {BatchJob.Header} |");
        Console.WriteLine("| --- | ---: | ---: | ---: | ---: |");
        foreach (var count in parsed.GetRequiredValue(Clients))
        {
            foreach (var disturbance in Enum.GetValues<Disturbance>())
            {
                var cells = await new BatchJob(clients[..count], other, disturbance).RunAsync(cancellation);
                Console.WriteLine($"| {disturbance} | {count} | {cells} |");
            }
        }
    }

    private static OpenLoop LoopOf(RequestMix kind, List<RaftClient> clients, int cost) => new(
        kind,
        command: token => clients[Random.Shared.Next(clients.Count)].ProposeAsync(new Sleep(cost), token),
        query: token => clients[Random.Shared.Next(clients.Count)].QueryAsync(new Sleep(cost), token));
}

using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Spectre.Console;

namespace AkkaRaft.Node.Commands.Keys;

internal static class BenchCommand
{
    // Room for the key and the request envelope.
    private const int OverheadBytes = 256;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var clients = Numbers.Option("--clients", "Number of concurrent operations (default: 16).", 1, 10_000);
        var seconds = Numbers.Option("--seconds", "How long to run (default: 10).", 0.1, 86_400);
        var reads = Numbers.Option("--reads", "Percentage of operations that are linearizable reads (default: 0).", 0, 100);
        var size = Numbers.Option("--size", "Value size in bytes (default: 256).", 0, int.MaxValue);
        var keys = Numbers.Option("--keys", "Number of keys (default: 1000).", 1, 10_000_000);
        var command = new Command(
            "bench",
            "Measures throughput and latency by reading and writing temporary keys.")
        {
            clients, seconds, reads, size, keys,
        };
        var options = new ClientOptions().AddTo(command);
        command.SetAction((parsed, _) => RunAsync(options, parsed, new BenchOrder(
            parsed.GetValue(clients) ?? 16,
            parsed.GetValue(seconds) ?? 10,
            parsed.GetValue(reads) ?? 0,
            parsed.GetValue(size) ?? 256,
            parsed.GetValue(keys) ?? 1000)));
        return command;
    }

    private static async Task<int> RunAsync(ClientOptions options, ParseResult parsed, BenchOrder order)
    {
        await using var session = options.StartSession(parsed, isForOneCommand: false);
        if (order.ValueBytes > session.MaxRequestBytes - OverheadBytes)
        {
            throw new NodeException(
                $"--size {order.ValueBytes} is too large: a value of at most {session.MaxRequestBytes - OverheadBytes} bytes can be"
                    + " written.",
                ExitCodes.WrongUse);
        }

        using var interrupts = new Interrupts();
        var clock = new Stopwatch();
        var bench = new KeyValueBench(session.KeyValue, order, clock);
        var showsProgress = !options.Json(parsed) && !Console.IsErrorRedirected;
        BenchResult result;
        try
        {
            await bench.FillAsync(interrupts.Token);
            var running = bench.RunAsync(interrupts.Token);
            while (showsProgress && await Task.WhenAny(running, Task.Delay(ProgressInterval)) != running)
            {
                ShowProgress(bench.Done, clock.Elapsed.TotalSeconds, order.Seconds);
            }

            result = await running;
        }
        finally
        {
            await bench.CleanUpAsync();
        }

        Print(options.Json(parsed), order, result);
        return result.Failed == 0 ? ExitCodes.Success : throw new NodeException(
            $"{result.Failed} operations failed. First error: {result.FirstFailure}", ExitCodes.Failure);
    }

    private static void ShowProgress(long done, double seconds, double of) =>
        Console.Error.Write($"\r{seconds,6:0} of {of:0.#} s: {done} operations, {done / Math.Max(seconds, 0.001):0} per second \r");

    private static void Print(bool json, BenchOrder order, BenchResult result)
    {
        (string Name, LatencyHistogram Times)[] rows =
            [.. new[] { ("write", result.Writes), ("read", result.Reads) }.Where(row => row.Item2.Count > 0)];
        if (json)
        {
            Console.WriteLine(JsonSerializer.Serialize(new
            {
                clients = order.Clients,
                valueBytes = order.ValueBytes,
                keys = order.Keys,
                seconds = result.Seconds,
                failed = result.Failed,
                operations = rows.ToDictionary(row => row.Name, row => Figures(row.Times, result.Seconds)),
            }));
            return;
        }

        var table = new Table().Border(TableBorder.Rounded).AddColumn("operation");
        foreach (var heading in new[] { "count", "a second", "mean ms", "p50 ms", "p99 ms", "p99.9 ms", "longest ms" })
        {
            table.AddColumn(new TableColumn(heading).RightAligned());
        }

        foreach (var (name, times) in rows)
        {
            var summary = times.Summary();
            double[] figures = [summary.Mean, summary.P50, summary.P99, summary.P999, summary.Longest];
            table.AddRow([
                name,
                times.Count.ToString(CultureInfo.InvariantCulture),
                (times.Count / result.Seconds).ToString("0", CultureInfo.InvariantCulture),
                .. figures.Select(figure => figure.ToString("0.00", CultureInfo.InvariantCulture)),
            ]);
        }

        AnsiConsole.Write(table);
        Console.WriteLine(
            $"{order.Clients} clients, values of {order.ValueBytes} bytes, {order.Keys} keys,"
            + $" {result.Seconds:0.0} s, {result.Failed} failed.");
    }

    private static object Figures(LatencyHistogram times, double seconds)
    {
        var summary = times.Summary();
        return new
        {
            count = times.Count,
            perSecond = times.Count / seconds,
            meanMs = summary.Mean,
            p50Ms = summary.P50,
            p99Ms = summary.P99,
            p999Ms = summary.P999,
            longestMs = summary.Longest,
        };
    }
}

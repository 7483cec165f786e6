using AkkaRaft.Benchmarks.Clusters;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>
/// The process that generates the load for one system. It runs this program's hidden command <c>load</c>, so that the figures include
/// neither the heap of another system's client nor that of the measuring program.
/// </summary>
internal sealed class LoadProcess : IDisposable
{
    /// <summary>The hidden command.</summary>
    public const string Command = "load";

    private readonly Worker _worker;

    private LoadProcess(Worker worker) => _worker = worker;

    /// <summary>The process id.</summary>
    public int Id => _worker.Program.Id;

    /// <summary>Starts the process, and waits until its client is open.</summary>
    public static async Task<LoadProcess> StartAsync(BenchmarkCluster cluster, int keys, int valueBytes, CancellationToken cancellation)
    {
        var contacts = await cluster.LoadContactsAsync(cancellation);
        string[] client = ["--kind", $"{cluster.System.Client}", "--contact", .. contacts];
        string[] sizes = ["--keys", $"{keys}", "--value-bytes", $"{valueBytes}"];
        string[] tls = cluster.Certificates is { } certificates ? ["--certificates", certificates.Folder] : [];
        var load = new LoadProcess(Worker.OfThisProgram([Command, .. client, .. sizes, .. tls]));
        await load.ExpectAsync(LoadEvent.Ready, cancellation);
        return load;
    }

    /// <summary>Runs an order, and throws if any of its operations fails.</summary>
    public async Task RunWithoutErrorsAsync(LoadOrder order, CancellationToken cancellation)
    {
        var result = await RunAsync(order, () => { }, () => { }, cancellation);
        if (result.Errors > 0)
        {
            throw new BenchmarkException($"{result.Errors} operations failed: {result.FirstErrors[0]}");
        }
    }

    /// <summary>Runs an order.</summary>
    /// <param name="order">The order.</param>
    /// <param name="begin">Called when the measured time begins.</param>
    /// <param name="end">Called when it ends.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<LoadResult> RunAsync(LoadOrder order, Action begin, Action end, CancellationToken cancellation)
    {
        _worker.Program.Send(LoadWire.Write(order));
        await ExpectAsync(LoadEvent.Begin, cancellation);
        begin();
        await ExpectAsync(LoadEvent.End, cancellation, order.Seconds);
        end();
        return (await ExpectAsync(LoadEvent.Result, cancellation)).Result!;
    }

    /// <summary>Ends the process.</summary>
    public void Dispose() => _worker.Dispose();

    /// <summary>The main loop of the load process: it takes orders from standard input until that ends.</summary>
    public static async Task<int> ServeAsync(
        SystemKind kind, IReadOnlyList<string> contacts, Certificates? certificates, int keys, int valueBytes)
    {
        await using var client = StoreClient.Open(kind, contacts, certificates);
        var space = new KeySpace(keys, valueBytes);

        // Console.In would block a pool thread, which the client needs.
        static Task<string?> ReadAsync() =>
            Task.Factory.StartNew(Console.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        await using var output = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };
        Tell(new LoadMessage(LoadEvent.Ready));
        while (await ReadAsync() is { } line)
        {
            var result = await new ClosedLoop(client, space, LoadWire.Read<LoadOrder>(line)).RunAsync(kind => Tell(new LoadMessage(kind)));
            Tell(new LoadMessage(LoadEvent.Result, result));
        }

        return 0;

        void Tell(LoadMessage message) => output.WriteLine(LoadWire.Write(message));
    }

    private async Task<LoadMessage> ExpectAsync(LoadEvent expected, CancellationToken cancellation, double seconds = 0)
    {
        var message = LoadWire.Read<LoadMessage>(await _worker.ReadAsync(seconds, cancellation));
        return message.Event == expected
            ? message
            : throw new BenchmarkException($"The load process said {message.Event} where {expected} was due.");
    }
}

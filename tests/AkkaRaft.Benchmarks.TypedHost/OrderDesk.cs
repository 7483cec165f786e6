using System.Text.Json;

namespace AkkaRaft.Benchmarks.TypedHost;

/// <summary>Reads the benchmark's orders from standard input, and writes the results to standard output.</summary>
internal sealed class OrderDesk : IDisposable
{
    private readonly StreamWriter _results = new(Console.OpenStandardOutput()) { AutoFlush = true };

    /// <summary>Sends everything else that the process prints to standard error.</summary>
    public OrderDesk() => Console.SetOut(Console.Error);

    /// <summary>Returns at the end of the input.</summary>
    public async Task ServeAsync(Func<HostOrder, Task<HostResult>> carryOut)
    {
        while (await ReadLineAsync() is { } line)
        {
            var result = await carryOut(JsonSerializer.Deserialize<HostOrder>(line)!);
            await _results.WriteLineAsync(JsonSerializer.Serialize(result));
        }
    }

    public void Dispose() => _results.Dispose();

    /// <summary>Reading blocks its thread, which must not be one of the pool that the host needs.</summary>
    private static Task<string?> ReadLineAsync() =>
        Task.Factory.StartNew(Console.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}

using System.Diagnostics;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Node.Commands.Keys;

/// <summary>Runs a closed loop of reads and writes on temporary keys.</summary>
internal sealed class KeyValueBench(KeyValueClient store, BenchOrder order, Stopwatch clock)
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(50);

    private readonly string _prefix = $"akkaraft-bench/{Random.Shared.NextInt64():x16}/";
    private readonly LatencyHistogram _writes = new();
    private readonly LatencyHistogram _reads = new();
    private long _failed;
    private string? _firstFailure;

    public long Done => _writes.Count + _reads.Count;

    public Task FillAsync(CancellationToken cancellation) =>
        ForEachKeyAsync((key, random) => store.SetAsync(key, Value(random), cancellationToken: cancellation), cancellation);

    public async Task<BenchResult> RunAsync(CancellationToken cancellation)
    {
        clock.Restart();
        await Task.WhenAll(Enumerable.Range(0, order.Clients).Select(_ => Task.Run(() => LoopAsync(cancellation), CancellationToken.None)));
        return new BenchResult(clock.Elapsed.TotalSeconds, _writes, _reads, _failed, _firstFailure);
    }

    public Task CleanUpAsync() => ForEachKeyAsync((key, _) => store.DeleteAsync(key), CancellationToken.None);

    private Task ForEachKeyAsync(Func<string, Random, Task> action, CancellationToken cancellation) => Parallel.ForEachAsync(
        Enumerable.Range(0, order.Keys),
        new ParallelOptions { MaxDegreeOfParallelism = Math.Max(16, order.Clients), CancellationToken = cancellation },
        async (key, _) => await action(NameOf(key), Random.Shared));

    private async Task LoopAsync(CancellationToken cancellation)
    {
        var random = new Random();
        while (clock.Elapsed.TotalSeconds < order.Seconds && !cancellation.IsCancellationRequested)
        {
            var key = NameOf(random.Next(order.Keys));
            var isRead = random.Next(100) < order.ReadPercent;
            var begun = Stopwatch.GetTimestamp();
            try
            {
                // Not cancellable: the outcome of a cancelled write would be unknown.
                await (isRead
                    ? store.GetAsync(key, cancellationToken: CancellationToken.None)
                    : (Task)store.SetAsync(key, Value(random), cancellationToken: CancellationToken.None));
                (isRead ? _reads : _writes).Record(Stopwatch.GetTimestamp() - begun);
            }
            catch (Exception failure) when (failure is RaftRequestException or KeyValueException)
            {
                Interlocked.Increment(ref _failed);
                Interlocked.CompareExchange(ref _firstFailure, failure.Message, null);
                await Task.Delay(PauseAfterFailure, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private string NameOf(int key) => _prefix + key;

    private ValueBytes Value(Random random)
    {
        var value = new byte[order.ValueBytes];
        random.NextBytes(value);
        return value;
    }
}

internal sealed record BenchOrder(int Clients, double Seconds, int ReadPercent, int ValueBytes, int Keys);

internal sealed record BenchResult(
    double Seconds, LatencyHistogram Writes, LatencyHistogram Reads, long Failed, string? FirstFailure);

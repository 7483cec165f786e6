using System.Diagnostics;

namespace AkkaRaft.Benchmarks.Application;

/// <summary>A span of load. <c>Bytes</c> is the size of a value.</summary>
internal sealed record Order(string Feature, int Callers, int Bytes, double WarmUpSeconds, double Seconds);

/// <summary>The operations that succeeded in the measured time, and those that failed at any time.</summary>
internal sealed record OrderResult(long Operations, double Seconds, long Errors, string FirstError);

/// <summary>Prepares one caller, and returns the operation that it repeats. <c>ended</c> is canceled after the last one.</summary>
internal delegate Task<Func<Task>> Feature(int bytes, CancellationToken ended);

/// <summary>Callers that each start an operation when their previous one has ended.</summary>
internal sealed class Load(Order order, TextWriter output)
{
    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(20);

    private long _succeeded;
    private long _failed;
    private string _firstError = "";
    private volatile bool _isStopped;

    /// <summary>Runs the order, and prints when its measured time begins and ends.</summary>
    public async Task<OrderResult> RunAsync(Feature prepare)
    {
        using var ended = new CancellationTokenSource();
        List<Func<Task>> operations = [];
        while (operations.Count < order.Callers)
        {
            operations.Add(await prepare(order.Bytes, ended.Token));
        }

        var callers = Task.WhenAll(operations.Select(operation => Task.Run(() => RepeatAsync(operation))));
        await Task.Delay(TimeSpan.FromSeconds(order.WarmUpSeconds));
        await output.WriteLineAsync("begin");
        var watch = Stopwatch.StartNew();
        var before = Interlocked.Read(ref _succeeded);
        await Task.Delay(TimeSpan.FromSeconds(order.Seconds));
        var count = Interlocked.Read(ref _succeeded) - before;
        var seconds = watch.Elapsed.TotalSeconds;
        await output.WriteLineAsync("end");
        _isStopped = true;
        await callers;
        await ended.CancelAsync();
        return new OrderResult(count, seconds, _failed, _firstError);
    }

    private async Task RepeatAsync(Func<Task> operation)
    {
        while (!_isStopped)
        {
            try
            {
                await operation();
                Interlocked.Increment(ref _succeeded);
            }
            catch (Exception failure)
            {
                if (Interlocked.Increment(ref _failed) == 1)
                {
                    _firstError = failure.Message;
                }

                await Task.Delay(PauseAfterError);
            }
        }
    }
}

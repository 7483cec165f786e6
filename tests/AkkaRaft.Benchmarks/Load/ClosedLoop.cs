using System.Collections.Concurrent;
using System.Diagnostics;
using HdrHistogram;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>
/// Clients that each start an operation when their previous one has ended. An operation counts if it ends within the measured time.
/// </summary>
internal sealed class ClosedLoop(IStoreClient client, KeySpace keys, LoadOrder order)
{
    private const int KeptErrors = 5;
    private const double ShareOfSets = 0.1;
    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(20);
    private readonly HistogramBase _sets = Latencies.NewHistogram();
    private readonly HistogramBase _gets = Latencies.NewHistogram();
    private readonly HistogramBase _all = Latencies.NewHistogram();
    private readonly ConcurrentQueue<string> _firstErrors = new();
    private long _started;
    private long _errors;
    private volatile bool _isMeasured;
    private volatile bool _isStopped;

    private long Limit => order.Workload == Workload.Fill ? keys.Count : order.Operations > 0 ? order.Operations : long.MaxValue;

    private bool IsByTime => Limit == long.MaxValue;

    /// <summary>Runs the load.</summary>
    /// <param name="tell">Called when the measured time begins and ends.</param>
    public async Task<LoadResult> RunAsync(Action<LoadEvent> tell)
    {
        _isMeasured = !IsByTime;
        var watch = Stopwatch.StartNew();
        if (!IsByTime)
        {
            tell(LoadEvent.Begin);
        }

        var workers = Task.WhenAll(Enumerable.Range(0, order.Clients).Select(_ => Task.Run(WorkAsync)));
        if (IsByTime)
        {
            await Task.Delay(TimeSpan.FromSeconds(order.WarmUpSeconds));
            tell(LoadEvent.Begin);
            watch.Restart();
            _isMeasured = true;
            await Task.Delay(TimeSpan.FromSeconds(order.Seconds));
            _isMeasured = false;
        }
        else
        {
            await workers;
        }

        var seconds = watch.Elapsed.TotalSeconds;
        tell(LoadEvent.End);
        _isStopped = true;
        await workers;
        return ResultOf(seconds);
    }

    private LoadResult ResultOf(double seconds) => new()
    {
        Seconds = seconds,
        Operations = _all.TotalCount,
        Errors = Interlocked.Read(ref _errors),
        FirstErrors = [.. _firstErrors],
        Latency = Latencies.Of(_all),
        SetLatency = _sets.TotalCount > 0 ? Latencies.Of(_sets) : null,
        GetLatency = _gets.TotalCount > 0 ? Latencies.Of(_gets) : null,
    };

    private async Task WorkAsync()
    {
        var random = new Random();
        while (!_isStopped)
        {
            var number = Interlocked.Increment(ref _started) - 1;
            if (number >= Limit)
            {
                return;
            }

            await OperateAsync(random, order.Workload == Workload.Fill ? (int)number : random.Next(keys.Count));
        }
    }

    private async Task OperateAsync(Random random, int key)
    {
        var isSet = order.Workload is Workload.Sets or Workload.Fill
            || (order.Workload == Workload.Mixed && random.NextDouble() < ShareOfSets);
        var begun = Stopwatch.GetTimestamp();
        try
        {
            // Operations in flight at the end are not cancelled, because their outcome would be unknown.
            await (isSet ? keys.SetAsync(client, key, random, CancellationToken.None) : keys.GetAsync(client, key, CancellationToken.None));
            if (_isMeasured)
            {
                var took = Stopwatch.GetTimestamp() - begun;
                (isSet ? _sets : _gets).RecordValue(took);
                _all.RecordValue(took);
            }
        }
        catch (Exception failure) when (StoreFailures.IsFailure(failure))
        {
            if (Interlocked.Increment(ref _errors) <= KeptErrors)
            {
                _firstErrors.Enqueue(failure.Message);
            }

            await Task.Delay(PauseAfterError);
        }
    }
}

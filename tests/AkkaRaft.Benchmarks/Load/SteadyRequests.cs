using System.Diagnostics;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>
/// Starts a request every few milliseconds, without waiting for earlier ones. In a closed loop, a request that is stuck at a dying leader
/// would block until its timeout, and hide when the other nodes answer again.
/// </summary>
internal sealed class SteadyRequests : IAsyncDisposable
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestOutage = TimeSpan.FromMilliseconds(500);
    private readonly TimeSpan _timeout;
    private readonly Func<CancellationToken, Task> _request;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly Task _work;
    private (long Since, TaskCompletionSource<long> Answered)? _awaited;
    private long _failed;
    private long _done;
    private long _lastSuccess = Stopwatch.GetTimestamp();
    private TimeSpan _outage;

    /// <summary>Starts sending requests.</summary>
    public SteadyRequests(TimeSpan interval, Func<CancellationToken, Task> request, TimeSpan? timeout = null)
    {
        _timeout = timeout ?? DefaultTimeout;
        _request = request;
        _work = RunAsync(interval);
    }

    /// <summary>How many requests have failed.</summary>
    public long Failed => Interlocked.Read(ref _failed);

    /// <summary>How many requests have succeeded.</summary>
    public long Done => Interlocked.Read(ref _done);

    /// <summary>The sum of all long gaps between two successes. A few successes between two leaders must not halve the figure.</summary>
    public TimeSpan Outage
    {
        get
        {
            lock (_lock)
            {
                return _outage;
            }
        }
    }

    /// <summary>Waits for the first success of a request that began at or after the given time.</summary>
    /// <param name="since">The time, from <see cref="Stopwatch.GetTimestamp"/>.</param>
    /// <returns>The delay from that time to the success.</returns>
    public async Task<TimeSpan> FirstSuccessAsync(long since, CancellationToken cancellation)
    {
        var answered = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _awaited = (since, answered);
        }

        return Stopwatch.GetElapsedTime(since, await answered.Task.WaitAsync(cancellation));
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work;
        _stop.Dispose();
    }

    private async Task RunAsync(TimeSpan interval)
    {
        var underWay = new List<Task>();
        using var timer = new PeriodicTimer(interval);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token))
            {
                underWay.RemoveAll(task => task.IsCompleted);
                underWay.Add(Task.Run(RequestAsync));
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The measurement is over.
        }

        await Task.WhenAll(underWay);
    }

    private async Task RequestAsync()
    {
        var begun = Stopwatch.GetTimestamp();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        deadline.CancelAfter(_timeout);
        try
        {
            await _request(deadline.Token);
        }
        catch (Exception failure) when (StoreFailures.IsFailure(failure))
        {
            Interlocked.Increment(ref _failed);
            return;
        }

        Interlocked.Increment(ref _done);
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            var gap = Stopwatch.GetElapsedTime(_lastSuccess, now);
            _lastSuccess = now;
            if (gap >= ShortestOutage)
            {
                _outage += gap;
            }

            if (_awaited is { } awaited && begun >= awaited.Since)
            {
                awaited.Answered.TrySetResult(now);
                _awaited = null;
            }
        }
    }
}

using System.Diagnostics;

namespace AkkaRaft.Benchmarks.Overload;

internal enum Disturbance
{
    /// <summary>For about eight seconds, commands take twice as long.</summary>
    SlowPeriod,

    /// <summary>One command takes four seconds.</summary>
    Stall,
}

/// <summary>Keeps 500 commands of 5 ms in flight, like <c>Parallel.ForEachAsync</c>. Each needs about half of its timeout.</summary>
internal sealed class BatchJob(IReadOnlyList<RaftClient> clients, RaftClient other, Disturbance disturbance)
{
    public const string Header = "Successes | Failures | Last failure, after the disturbance";

    private const int Callers = 500;
    private const int CostMilliseconds = 5;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Lock _gate = new();
    private volatile Sleep _command = new(CostMilliseconds);
    private volatile bool _isOver;
    private int _successes;
    private int _failures;
    private TimeSpan _lastFailureAt;

    /// <summary>Runs the job until 15 seconds after its disturbance, and returns the cells for <see cref="Header"/>.</summary>
    public async Task<string> RunAsync(CancellationToken cancellation)
    {
        var callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(number => CallAsync(clients[number % clients.Count])));
        await Task.Delay(TimeSpan.FromSeconds(5), cancellation);
        await DisturbAsync(cancellation);
        var endedAt = _clock.Elapsed;
        await Task.Delay(TimeSpan.FromSeconds(15), cancellation);
        _isOver = true;
        await callers;

        var last = _failures == 0 ? "none" : $"{(_lastFailureAt - endedAt).TotalSeconds:0.0} s";
        return $"{_successes} | {_failures} | {last}";
    }

    private async Task DisturbAsync(CancellationToken cancellation)
    {
        if (disturbance == Disturbance.Stall)
        {
            await other.ProposeAsync(new Sleep(4000), cancellation);
            return;
        }

        const int milliseconds = 8000;
        _command = new Sleep(CostMilliseconds, SlowUntil: Environment.TickCount64 + milliseconds);
        await Task.Delay(milliseconds, cancellation);
    }

    private async Task CallAsync(RaftClient client)
    {
        while (!_isOver)
        {
            try
            {
                await client.ProposeAsync(_command);
                Interlocked.Increment(ref _successes);
            }
            catch (RaftRequestException)
            {
                using var scope = _gate.EnterScope();
                _failures++;
                _lastFailureAt = _clock.Elapsed;
            }
        }
    }
}

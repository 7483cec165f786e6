using System.Diagnostics;

namespace AkkaRaft.Benchmarks.Overload;

/// <summary>Starts requests at a fixed rate, whether or not earlier ones have ended.</summary>
/// <param name="send">Starts the request with a number.</param>
internal sealed class OpenLoop(Func<int, Task> send)
{
    private const double CapacitySeconds = 3;
    private const double CalmSeconds = 4;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _sent;

    private double Now => _clock.Elapsed.TotalSeconds;

    /// <summary>Returns the requests per second of callers who each wait for their answer.</summary>
    public async Task<double> MeasureCapacityAsync(int callers)
    {
        var start = Now;
        var before = _sent;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (Now - start < CapacitySeconds)
            {
                await send(Interlocked.Increment(ref _sent));
            }
        }));
        return (_sent - before) / (Now - start);
    }

    /// <summary>Offers a multiple of the capacity, and then half of the capacity.</summary>
    public async Task<FloodResult> FloodAsync(double capacity, double load, double seconds, CancellationToken cancellation)
    {
        var flood = await OfferAsync(load * capacity, seconds, cancellation);
        var fellAt = Now;
        var calm = await OfferAsync(capacity / 2, CalmSeconds, cancellation);
        var all = await Task.WhenAll(flood.Concat(calm));

        // The queues hide a collapse in the first half.
        var successes = all.Count(each => each.Failure is null && each.EndedAt > fellAt - (seconds / 2) && each.EndedAt <= fellAt);
        var failed = all.Where(each => each.Failure is not null).ToList();
        return new FloodResult(
            Goodput: successes / (seconds / 2) / capacity,
            Rejected: failed.Count(each => each.Failure == typeof(ProposalRejectedException)),
            Indeterminate: failed.Count(each => each.Failure == typeof(ProposalIndeterminateException)),
            RecoverySeconds: failed.Select(each => each.StartedAt - fellAt).Append(0).Max());
    }

    private async Task<List<Task<Outcome>>> OfferAsync(double perSecond, double seconds, CancellationToken cancellation)
    {
        List<Task<Outcome>> requests = [];
        var start = Now;
        while (Now - start < seconds)
        {
            for (var due = (Now - start) * perSecond; requests.Count < due;)
            {
                requests.Add(SendAsync());
            }

            await Task.Delay(TimeSpan.FromMilliseconds(5), cancellation);
        }

        return requests;
    }

    private async Task<Outcome> SendAsync()
    {
        var startedAt = Now;
        try
        {
            await send(Interlocked.Increment(ref _sent));
            return new Outcome(startedAt, Now, Failure: null);
        }
        catch (RaftRequestException failure)
        {
            return new Outcome(startedAt, Now, failure.GetType());
        }
    }

    private readonly record struct Outcome(double StartedAt, double EndedAt, Type? Failure);
}

/// <param name="Goodput">The successes per second in the flood's second half, relative to the capacity.</param>
/// <param name="Rejected">The commands that were rejected.</param>
/// <param name="Indeterminate">The commands whose outcome is unknown.</param>
/// <param name="RecoverySeconds">How long after the flood the last failed request started.</param>
internal sealed record FloodResult(double Goodput, int Rejected, int Indeterminate, double RecoverySeconds);

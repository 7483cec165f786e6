using System.Diagnostics;
using Grpc.Core;

namespace AkkaRaft.Benchmarks.Overload;

internal enum RequestMix
{
    Commands,
    Queries,
    Mixed,
}

/// <summary>How the callers of a flood behave.</summary>
/// <param name="PatienceSeconds">When they cancel; 0 for never. Callers who cancel arrive at random.</param>
/// <param name="Retries">How often they repeat a rejected request, without a pause.</param>
internal readonly record struct Manners(double PatienceSeconds = 0, int Retries = 0);

/// <summary>Starts requests at a fixed rate, whether or not earlier ones have ended.</summary>
internal sealed class OpenLoop(RequestMix mix, Func<CancellationToken, Task> command, Func<CancellationToken, Task> query)
{
    private const double CapacitySeconds = 3;
    private const double CalmSeconds = 4;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _sent;

    private double Now => _clock.Elapsed.TotalSeconds;

    /// <summary>Returns the requests per second of callers who each wait for their answer.</summary>
    /// <remarks>It takes the best round. The first ones wait for the JIT, and a low capacity would flatter the result.</remarks>
    public async Task<double> MeasureCapacityAsync(int callers, int rounds)
    {
        var best = 0.0;
        for (var round = 0; round < rounds; round++)
        {
            best = Math.Max(best, await RunCallersAsync(callers));
        }

        return best;
    }

    /// <summary>Offers a multiple of the capacity, and then half of the capacity.</summary>
    public async Task<FloodResult> FloodAsync(
        double capacity, double load, double seconds, Manners manners, CancellationToken cancellation)
    {
        var flood = await OfferAsync(load * capacity, seconds, manners, cancellation);
        var fellAt = Now;
        var calm = await OfferAsync(capacity / 2, CalmSeconds, manners, cancellation);
        var all = await Task.WhenAll(flood.Concat(calm));

        // The queues hide a collapse in the first half.
        var latencies = all.Where(each => each.HasSucceeded && each.EndedAt > fellAt - (seconds / 2) && each.EndedAt <= fellAt)
            .Select(each => each.EndedAt - each.StartedAt).Order().ToList();
        var failed = all.Where(each => !each.HasSucceeded).ToList();
        return new FloodResult(
            capacity,
            load,
            Goodput: latencies.Count / (seconds / 2) / capacity,
            MedianSeconds: latencies.ElementAtOrDefault(latencies.Count / 2),
            Rejected: failed.Count(each => each is { IsQuery: false, IsRejected: true }),
            Indeterminate: failed.Count(each => each is { IsQuery: false, IsRejected: false, HasGivenUp: false }),
            RecoverySeconds: failed.Select(each => each.StartedAt - fellAt).Append(0).Max());
    }

    private async Task<double> RunCallersAsync(int callers)
    {
        var start = Now;
        var before = _sent;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (Now - start < CapacitySeconds)
            {
                await (IsNextQuery() ? query(default) : command(default));
            }
        }));
        return (_sent - before) / (Now - start);
    }

    private bool IsNextQuery()
    {
        var number = Interlocked.Increment(ref _sent);
        return mix == RequestMix.Queries || (mix == RequestMix.Mixed && number % 2 == 0);
    }

    private async Task<List<Task<Outcome>>> OfferAsync(double perSecond, double seconds, Manners manners, CancellationToken cancellation)
    {
        List<Task<Outcome>> requests = [];
        var start = Now;
        var next = start;
        while (Now - start < seconds)
        {
            for (var now = Now; next <= now;)
            {
                requests.Add(SendAsync(manners));
                var gap = manners.PatienceSeconds > 0 ? -Math.Log(1 - Random.Shared.NextDouble()) : 1;
                next += gap / perSecond;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(5), cancellation);
        }

        return requests;
    }

    private async Task<Outcome> SendAsync(Manners manners)
    {
        var startedAt = Now;
        var isQuery = IsNextQuery();
        using var timeout = manners.PatienceSeconds > 0 ? new CancellationTokenSource(TimeSpan.FromSeconds(manners.PatienceSeconds)) : null;
        var token = timeout?.Token ?? default;
        for (var retries = 0; ; retries++)
        {
            // Throwing each failure again would take CPU time from the nodes.
            var request = isQuery ? query(token) : command(token);
            await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isRejected = request.Exception?.InnerException switch
            {
                ProposalRejectedException or QueryFailedException { Reason: not null } => true,
                RpcException { StatusCode: StatusCode.ResourceExhausted } => true,
                null or RaftRequestException or RpcException => false,
                var other => throw new BenchmarkException($"A request has failed unexpectedly: {other.Message}", other),
            };
            if (!isRejected || retries == manners.Retries)
            {
                return new Outcome(startedAt, Now, isQuery, request.IsCompletedSuccessfully, isRejected, token.IsCancellationRequested);
            }
        }
    }

    private readonly record struct Outcome(
        double StartedAt, double EndedAt, bool IsQuery, bool HasSucceeded, bool IsRejected, bool HasGivenUp);
}

/// <param name="Capacity">The requests per second without overload.</param>
/// <param name="Load">The multiple of the capacity that was offered.</param>
/// <param name="Goodput">The successes per second in the flood's second half, relative to the capacity.</param>
/// <param name="MedianSeconds">How long those successes took.</param>
/// <param name="Rejected">The commands that were rejected.</param>
/// <param name="Indeterminate">The commands whose outcome is unknown, although their callers have waited.</param>
/// <param name="RecoverySeconds">How long after the flood the last failed request started.</param>
internal sealed record FloodResult(
    double Capacity, double Load, double Goodput, double MedianSeconds, int Rejected, int Indeterminate, double RecoverySeconds)
{
    public const string Header = "Capacity | Load | Successes | Median | Rejected | Indeterminate | Recovery";

    public override string ToString() =>
        $"{Capacity:0}/s | {Load} | {Goodput:0.00} | {MedianSeconds:0.00} s | {Rejected} | {Indeterminate} | {RecoverySeconds:0.0} s";
}

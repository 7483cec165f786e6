using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Remembers how long the last caller waited before it canceled. A token does not expose its deadline. Thread-safe.</summary>
/// <remarks>A wrong prediction is cheap: a queue only defers such a call for a moment, and never rejects it.</remarks>
internal sealed class Patience(ITimeProvider clock)
{
    /// <summary>Overload keeps renewing the prediction. After a stray cancellation, calls should soon keep their order again.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private volatile Cancellation? _last;

    /// <summary>Returns how long a call with this token is expected to wait, or null if it should stay until its timeout.</summary>
    public TimeSpan? Of(CancellationToken token) =>
        token.CanBeCanceled && _last is { } last && clock.HighResMonotonicClock - last.At < Lifetime ? last.Waited : null;

    /// <summary>Waits for a call that has just begun. If its caller cancels, records how long it has waited.</summary>
    public Task<T> WaitAsync<T>(Task<T> call, CancellationToken token)
    {
        var waiting = call.WaitAsync(token);

        // A caller who had left before the call says nothing about how long callers wait.
        if (token.CanBeCanceled && !waiting.IsCompleted)
        {
            var askedAt = clock.HighResMonotonicClock;
            const TaskContinuationOptions options = TaskContinuationOptions.OnlyOnCanceled | TaskContinuationOptions.ExecuteSynchronously;
            waiting.ContinueWith(_ => OnCanceled(askedAt), CancellationToken.None, options, TaskScheduler.Default);
        }

        return waiting;
    }

    public void OnCanceled(TimeSpan askedAt)
    {
        var now = clock.HighResMonotonicClock;
        _last = new Cancellation(now, Waited: now - askedAt);
    }

    private sealed record Cancellation(TimeSpan At, TimeSpan Waited);
}

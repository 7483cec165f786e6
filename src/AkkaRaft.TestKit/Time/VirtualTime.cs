using Akka.TestKit;

namespace AkkaRaft.TestKit.Time;

/// <summary>Advances the clock while a test or probe waits. Fires one timer at a time, and lets all actors go idle in between.</summary>
internal sealed class VirtualTime(VirtualScheduler scheduler, TestKitSettings settings, Func<Task> settle, Func<string> describe)
{
    /// <summary>How many of Akka's default timeouts may pass in real time while virtual time stands still.</summary>
    private const int TimeoutsUntilStuck = 10;

    private static readonly TimeSpan DefaultWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DefaultInterval = TimeSpan.FromMilliseconds(100);

    private TimeSpan? _deadline;

    public TimeSpan Now => scheduler.MonotonicClock;

    /// <summary>The time that is left in the enclosing <c>Within</c>, or null outside of one.</summary>
    public TimeSpan? Remaining => _deadline is { } deadline ? deadline - Min(Now, deadline) : null;

    private TimeSpan RealTimeout => settings.SingleExpectDefault * settings.TestTimeFactor;

    public static Task Run(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    public async Task<bool> Until(Func<bool> condition, TimeSpan limit, CancellationToken cancellation)
    {
        // Leave the test's synchronization context: a synchronous wait blocks its thread, so resuming there could deadlock.
        await Task.Run(settle, cancellation).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var until = Now + limit;
        while (!condition())
        {
            cancellation.ThrowIfCancellationRequested();
            if (!scheduler.FireNext(until))
            {
                return false;
            }

            await settle().ConfigureAwait(false);
        }

        return true;
    }

    public async Task StandStill(TimeSpan time)
    {
        await settle().ConfigureAwait(false);
        scheduler.MoveTo(Now + time);
    }

    public async Task Await(Func<bool> condition, string what, TimeSpan? limit)
    {
        var from = Now;
        if (!await Until(condition, limit ?? Remaining ?? DefaultWait, CancellationToken.None).ConfigureAwait(false))
        {
            throw TimedOut(from, what);
        }
    }

    /// <returns>The timeout to pass to Akka's <c>ExpectMsg</c>. It is always zero, because the message has already arrived.</returns>
    public async Task<TimeSpan?> Arrival<T>(TestKitBase receiver, TimeSpan? timeout, string? hint, CancellationToken cancellation)
    {
        var from = Now;
        await Until(() => receiver.HasMessages, timeout ?? Remaining ?? settings.SingleExpectDefault, cancellation).ConfigureAwait(false);

        // Virtual time does not wait for the test's own actors and tasks, so give them some real time too.
        return SpinWait.SpinUntil(() => receiver.HasMessages, RealTimeout)
            ? TimeSpan.Zero
            : throw TimedOut(from, $"a message of type {typeof(T)} {hint}".TrimEnd());
    }

    public async Task Silence(TestKitBase receiver, TimeSpan? duration, CancellationToken cancellation)
    {
        var limit = duration ?? Remaining ?? settings.ExpectNoMessageDefault;
        if (await Until(() => receiver.HasMessages, limit, cancellation).ConfigureAwait(false))
        {
            throw Failure($"Expected no message for {limit}, but received {receiver.ReceiveOne(TimeSpan.Zero, cancellation)} at {Now}");
        }
    }

    public async Task<TTask> Within<TTask>(
        TimeSpan min, TimeSpan max, Func<TTask> block, string? hint, TimeSpan? epsilon, CancellationToken cancellation)
        where TTask : Task
    {
        var from = Now;
        var outer = _deadline;
        _deadline = Min(from + max, outer ?? TimeSpan.MaxValue);
        try
        {
            var task = block();
            await Watch(task, cancellation).ConfigureAwait(false);
            await task.ConfigureAwait(false);
            var took = Now - from;
            if (took < min || took > max + epsilon.GetValueOrDefault())
            {
                throw Failure($"The block took {took} of virtual time instead of {min} to {max} {hint}".TrimEnd());
            }

            return task;
        }
        finally
        {
            _deadline = outer;
        }
    }

    /// <summary>Retries an assertion until it passes. Stays in the test's context, to keep the test actor as the implicit sender.</summary>
    public async Task Retry(Func<Task> assertion, TimeSpan? duration, TimeSpan? interval, bool blocks, CancellationToken cancellation)
    {
        var until = Now + (duration ?? Remaining ?? settings.SingleExpectDefault);
        var pause = interval > TimeSpan.Zero ? interval.Value : DefaultInterval;
        for (var step = TimeSpan.Zero; ; step = Min(pause, until - Now))
        {
            var advanced = Until(() => false, step, cancellation);
            if (blocks)
            {
                advanced.Block();
            }
            else
            {
                await advanced;
            }

            var attempt = Attempt();
            await Watch(attempt, cancellation);
            if (attempt is { Exception: null, IsCanceled: false } || Now >= until)
            {
                await attempt;
                return;
            }
        }

        // Turns an exception that the assertion throws synchronously into a failed task.
        async Task Attempt() => await assertion();
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Waits for a block of test code. Throws instead of hanging if the block neither ends nor advances virtual time.</summary>
    private async Task Watch(Task block, CancellationToken cancellation)
    {
        while (!block.IsCompleted)
        {
            var before = Now;
            await Task.WhenAny(block, Task.Delay(TimeoutsUntilStuck * RealTimeout, cancellation)).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            if (!block.IsCompleted && Now == before)
            {
                throw Failure("The test is awaiting a task, but virtual time is not advancing. Wait for that task with Await");
            }
        }
    }

    private RaftTestException TimedOut(TimeSpan from, string what) => Failure($"Timed out waiting for {what} ({from} to {Now})");

    private RaftTestException Failure(string why) => new($"{why}.{Environment.NewLine}{describe()}");
}

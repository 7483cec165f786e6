using Akka.TestKit;

namespace AkkaRaft.TestKit.Time;

/// <summary>Advances the clock while a test or probe waits. Fires one timer at a time, and lets all actors go idle in between.</summary>
internal sealed class VirtualTime(VirtualScheduler scheduler, TestKitSettings settings, Action settle, Func<string> describe)
{
    /// <summary>How many of Akka's default timeouts may pass in real time while virtual time stands still.</summary>
    private const int TimeoutsUntilStuck = 10;

    private static readonly TimeSpan DefaultWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DefaultInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RealPause = TimeSpan.FromMilliseconds(20);

    private TimeSpan? _deadline;

    public TimeSpan Now => scheduler.MonotonicClock;

    /// <summary>The time that is left in the enclosing <c>Within</c>, or null outside of one.</summary>
    public TimeSpan? Remaining => _deadline is { } deadline ? LeftUntil(deadline) : null;

    private TimeSpan RealTimeout => settings.SingleExpectDefault * settings.TestTimeFactor;

    /// <summary>Runs an action at once, and returns its outcome as a task. So a spec that awaits it stays on its thread.</summary>
    public static Task Run(Action action) => Run(() =>
    {
        action();
        return true;
    });

    public static Task<T> Run<T>(Func<T> function)
    {
        try
        {
            return Task.FromResult(function());
        }
        catch (Exception failure)
        {
            return Task.FromException<T>(failure);
        }
    }

    /// <summary>Runs a function on the actors' thread, while none of them runs.</summary>
    public T BetweenMessages<T>(Func<T> function)
    {
        SpecContext.Enter(scheduler.Thread);
        return scheduler.Thread.Run(function);
    }

    public void BetweenMessages(Action action)
    {
        SpecContext.Enter(scheduler.Thread);
        scheduler.Thread.Run(action);
    }

    public bool Until(Func<bool> condition, TimeSpan limit, CancellationToken cancellation) => BetweenMessages(() =>
    {
        settle();
        var until = Now + limit;
        while (!scheduler.Thread.RunSpecCode(condition))
        {
            cancellation.ThrowIfCancellationRequested();
            if (!scheduler.FireNext(until))
            {
                return false;
            }

            settle();
        }

        return true;
    });

    public void PauseProcess(TimeSpan time) => BetweenMessages(() =>
    {
        settle();
        scheduler.MoveTo(Now + time);
    });

    public void Await(Func<bool> condition, string what, TimeSpan? limit) =>
        Require(condition, what, limit ?? Remaining ?? DefaultWait, CancellationToken.None);

    /// <returns>The timeout to pass to Akka's <c>ExpectMsg</c>. It is always zero, because the message has already arrived.</returns>
    public TimeSpan? Arrival<T>(TestKitBase receiver, TimeSpan? timeout, string? hint, CancellationToken cancellation)
    {
        var what = $"a message of type {typeof(T)} {hint}".TrimEnd();
        Require(() => receiver.HasMessages, what, TimeoutOf(timeout), cancellation);
        return TimeSpan.Zero;
    }

    public object? ReceiveOne(TestKitBase receiver, TimeSpan? max, CancellationToken cancellation)
    {
        Until(() => receiver.HasMessages, TimeoutOf(max), cancellation);
        return receiver.ReceiveOne(TimeSpan.Zero, cancellation);
    }

    public T Fish<T>(TestKitBase receiver, Predicate<T> isMessage, TimeSpan? max, string hint, CancellationToken cancellation)
    {
        var end = Now + TimeoutOf(max);
        while (true)
        {
            Require(() => receiver.HasMessages, $"a matching message of type {typeof(T)} {hint}".TrimEnd(), LeftUntil(end), cancellation);
            if (receiver.ReceiveOne(TimeSpan.Zero, cancellation) is T message && isMessage(message))
            {
                return message;
            }
        }
    }

    public IReadOnlyList<object> ReceiveN(TestKitBase receiver, int count, TimeSpan? max, CancellationToken cancellation)
    {
        var end = Now + TimeoutOf(max);
        List<object> messages = [];
        while (messages.Count < count)
        {
            Require(() => receiver.HasMessages, $"message {messages.Count + 1} of {count}", LeftUntil(end), cancellation);
            messages.Add(receiver.ReceiveOne(TimeSpan.Zero, cancellation));
        }

        return messages;
    }

    /// <summary>Collects messages until the filter returns null or a limit is reached.</summary>
    /// <remarks>As in Akka, the message that ends the series stays in the queue.</remarks>
    public IReadOnlyList<T> ReceiveWhile<T>(
        TestKitBase receiver, Func<object, T?> filter, TimeSpan? max, TimeSpan? idle, int count, CancellationToken cancellation)
    {
        var end = Now + TimeoutOf(max);
        List<T> results = [];
        while (results.Count < count
            && Until(() => receiver.HasMessages, Min(LeftUntil(end), idle ?? TimeSpan.MaxValue), cancellation)
            && filter(receiver.PeekOne(TimeSpan.Zero, cancellation)) is { } result)
        {
            receiver.ReceiveOne(TimeSpan.Zero, cancellation);
            results.Add(result);
        }

        return results;
    }

    public void Silence(TestKitBase receiver, TimeSpan? duration, CancellationToken cancellation)
    {
        var limit = duration ?? Remaining ?? settings.ExpectNoMessageDefault;
        if (Until(() => receiver.HasMessages, limit, cancellation))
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
    public async Task Retry(Func<Task> assertion, TimeSpan? duration, TimeSpan? interval, CancellationToken cancellation)
    {
        var until = Now + TimeoutOf(duration);
        var pause = interval > TimeSpan.Zero ? interval.Value : DefaultInterval;
        var grace = RealTimeout;
        for (var step = TimeSpan.Zero; ; step = Min(pause, LeftUntil(until)))
        {
            Until(() => false, step, cancellation);
            var attempt = Attempt();
            await Watch(attempt, cancellation);
            if (attempt is { Exception: null, IsCanceled: false } || grace <= TimeSpan.Zero)
            {
                await attempt;
                return;
            }

            if (Now >= until)
            {
                PauseForOtherThreads(ref grace, cancellation);
            }
        }

        // Turns an exception that the assertion throws synchronously into a failed task.
        async Task Attempt() => await assertion();
    }

    /// <summary>Pauses for a moment in real time.</summary>
    /// <remarks>
    /// Virtual time does not wait for the spec's own threads, and passes in moments. So a wait gives them some real time before it fails.
    /// </remarks>
    private static void PauseForOtherThreads(ref TimeSpan grace, CancellationToken cancellation)
    {
        cancellation.WaitHandle.WaitOne(RealPause);
        cancellation.ThrowIfCancellationRequested();
        grace -= RealPause;
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Returns the timeout of a wait. Virtual time never ends, so an infinite timeout must.</summary>
    private TimeSpan TimeoutOf(TimeSpan? timeout) =>
        timeout == Timeout.InfiniteTimeSpan ? DefaultWait : timeout ?? Remaining ?? settings.SingleExpectDefault;

    private TimeSpan LeftUntil(TimeSpan end) => end - Min(Now, end);

    private void Require(Func<bool> condition, string what, TimeSpan limit, CancellationToken cancellation)
    {
        var from = Now;
        var grace = RealTimeout;
        for (var step = limit; !Until(condition, step, cancellation); step = TimeSpan.Zero)
        {
            if (grace <= TimeSpan.Zero)
            {
                throw Failure($"Timed out waiting for {what} ({from} to {Now})");
            }

            PauseForOtherThreads(ref grace, cancellation);
        }
    }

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

    private RaftTestException Failure(string why) => new($"{why}.{Environment.NewLine}{describe()}");
}

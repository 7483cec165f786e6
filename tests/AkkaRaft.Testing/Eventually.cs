using System.Diagnostics;
using Xunit;

namespace AkkaRaft.Testing;

/// <summary>Polls until a condition holds. On timeout, fails the test with a description of the condition.</summary>
public static class Eventually
{
    /// <summary>Only a failing test waits this long, so it can allow for a very busy machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    public static Task<T> GetAsync<T>(string what, Func<Task<T?>> probe, TimeSpan? within = null)
        where T : class => PollAsync(() => what, probe, within ?? Timeout);

    public static Task IsTrueAsync(string what, Func<bool> condition) => IsTrueAsync(what, () => Task.FromResult(condition()));

    public static Task IsTrueAsync(string what, Func<Task<bool>> condition, TimeSpan? within = null) =>
        IsTrueAsync(() => what, condition, within);

    /// <summary>Describes the condition only on timeout, so that the text can include what the last try has seen.</summary>
    public static Task IsTrueAsync(Func<string> what, Func<Task<bool>> condition, TimeSpan? within = null) =>
        PollAsync(what, async () => await condition() ? "so" : null, within ?? Timeout);

    private static async Task<T> PollAsync<T>(Func<string> what, Func<Task<T?>> probe, TimeSpan timeout)
        where T : class
    {
        var waited = Stopwatch.StartNew();
        var longest = TimeSpan.Zero;
        for (var tries = 1; ; tries++)
        {
            var begun = waited.Elapsed;
            if (await ProbeAsync(what, probe, timeout > Timeout ? timeout : Timeout) is { } found)
            {
                return found;
            }

            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, (waited.Elapsed - begun).Ticks));
            if (waited.Elapsed >= timeout)
            {
                Assert.Fail($"Waited {timeout.TotalSeconds:0} s in vain for: {what()}."
                    + $" Tried {tries} times; the longest try took {longest.TotalSeconds:0.0} s.");
            }

            await Task.Delay(Interval);
        }
    }

    /// <summary>A try that began in time may finish late. One that hangs must not hide what the test was waiting for.</summary>
    private static async Task<T?> ProbeAsync<T>(Func<string> what, Func<Task<T?>> probe, TimeSpan limit)
    {
        var attempt = probe();
        await ((Task)attempt).WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!attempt.IsCompleted)
        {
            Assert.Fail($"One try has not ended after {limit.TotalSeconds:0} s, while waiting for: {what()}.");
        }

        return await attempt;
    }
}

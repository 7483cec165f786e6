using AkkaRaft.Settings;

namespace AkkaRaft.Tests.Settings;

/// <summary>Long durations of users, such as a lease of a year.</summary>
public sealed class TimerLimitTests
{
    [Fact]
    public async Task Timers_take_any_duration_that_is_limited_for_them()
    {
        using var year = new CancellationTokenSource(TimeSpan.FromDays(365).ForTimer());
        using var end = new CancellationTokenSource();
        var longest = Task.Delay(TimeSpan.MaxValue.ForTimer(), end.Token);

        Assert.False(year.IsCancellationRequested);
        Assert.False(longest.IsCompleted);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => longest);
        Assert.Equal(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan.ForTimer());
    }
}

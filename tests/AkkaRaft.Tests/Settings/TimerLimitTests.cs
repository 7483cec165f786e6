using AkkaRaft.Settings;

namespace AkkaRaft.Tests.Settings;

/// <summary>Long durations that users supply, such as a one-year lease.</summary>
public sealed class TimerLimitTests
{
    [Fact]
    public async Task Timers_accept_any_duration_after_it_is_clamped()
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

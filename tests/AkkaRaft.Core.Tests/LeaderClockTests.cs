using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Tests;

/// <summary>The time in a leader's entries. The log's time is 100 s when the monotonic clock shows 0.</summary>
public class LeaderClockTests
{
    private readonly LeaderClock _clock = new();

    public LeaderClockTests() => _clock.Observe(At(100), TimeSpan.Zero);

    [Fact]
    public void A_leader_uses_its_own_clock_if_that_is_not_behind() => Assert.Equal(At(200), Read(own: 200, now: 10));

    [Fact]
    public void A_log_without_a_time_does_not_limit_the_clock() => Assert.Equal(At(1), new LeaderClock().Read(At(1), TimeSpan.FromDays(1)));

    [Fact]
    public void Time_continues_a_little_slower_until_a_clock_that_is_behind_has_caught_up()
    {
        Assert.Equal(At(100), Read(own: 90, now: 0));
        Assert.Equal(At(109), Read(own: 100, now: 10));
        Assert.Equal(At(200), Read(own: 200, now: 110));
    }

    [Fact]
    public void Seeing_the_same_time_again_does_not_hold_the_clock_back()
    {
        _clock.Observe(At(100), TimeSpan.FromSeconds(10));

        Assert.Equal(At(118), Read(own: 0, now: 20));
    }

    [Fact]
    public void A_later_time_in_the_log_moves_the_clock_forward()
    {
        _clock.Observe(At(500), TimeSpan.FromSeconds(10));

        Assert.Equal(At(509), Read(own: 0, now: 20));
    }

    private static DateTime At(int seconds) => DateTime.UnixEpoch.AddSeconds(seconds);

    private DateTime Read(int own, int now) => _clock.Read(At(own), TimeSpan.FromSeconds(now));
}

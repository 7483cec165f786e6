using AkkaRaft.Core.Replicated;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Replicated;

/// <summary>The replicated timers. All times are seconds after a start.</summary>
public class TimerTableTests
{
    private readonly TimerTable _table = new();

    [Fact]
    public void A_single_timer_is_due_at_its_time_and_fires_once()
    {
        Start("a", delay: 10);

        Assert.Null(_table.FirstDue(At(10).AddTicks(-1)));
        Assert.Equal(["a"], FireAll(_table, at: 10));
        Assert.False(_table.IsActive("a"));
        Assert.Equal(0UL, _table.Digest);
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 2)]
    [InlineData(3600, 1)]
    public void A_timer_is_reported_once_it_has_failed_twice_or_its_next_try_is_far_away(int period, int failures)
    {
        Start("a", delay: 1, period);

        for (var i = 0; i < failures; i++)
        {
            Assert.Null(_table.Failing);
            _table.OnFailed(_table.First!, _table.First!.Due, retriesSingle: true);
        }

        Assert.Equal(new FailingTimers(1, "a"), new TimerTable(_table.Capture()).Failing);
        _table.OnFired(_table.First!, _table.First!.Due);
        Assert.Null(_table.Failing);
    }

    [Fact]
    public void Timers_fire_by_due_time_and_then_in_the_order_of_their_start()
    {
        Start("c", delay: 2);
        Start("b", delay: 2);
        Start("z", delay: 1);
        Start("late", delay: 4);

        Assert.Equal(3, _table.CountDue(At(3), limit: 10));
        Assert.Equal(2, _table.CountDue(At(3), limit: 2));
        Assert.Equal(["z", "c", "b"], FireAll(_table, at: 3));
    }

    [Fact]
    public void A_prefix_cancels_exactly_its_timers_also_in_a_restored_table()
    {
        Array.ForEach(["a", "b:1", "b:2", "b;", "c"], name => Start(name, delay: 1));
        var restored = new TimerTable(_table.Capture());

        restored.CancelAll("b:");
        restored.CancelAll("d");

        Assert.Equal(["a", "b;", "c"], FireAll(restored, at: 1));
        Assert.Equal(0UL, restored.Digest);
    }

    [Fact]
    public void A_timer_that_is_canceled_or_replaced_does_not_fire()
    {
        Start("canceled", delay: 1);
        Start("replaced", delay: 1);

        _table.Cancel("canceled");
        _table.Cancel("unknown");
        Start("replaced", delay: 5);

        Assert.Empty(FireAll(_table, at: 4));
        Assert.Equal(1, _table.Count);
    }

    [Theory]
    [InlineData(10, 20)]
    [InlineData(19, 20)]
    [InlineData(20, 30)]
    [InlineData(95, 105)]
    public void A_periodic_timer_keeps_its_rhythm_but_does_not_catch_up(int firedAt, int nextDue)
    {
        Start("tick", delay: 10, period: 10);

        Assert.Equal(["tick"], FireAll(_table, firedAt));
        Assert.Equal(At(nextDue), _table.First!.Due);
    }

    [Fact]
    public void The_longest_delay_means_never()
    {
        _table.Start("never", Put("x"), At(0), TimeSpan.MaxValue, TimeSpan.Zero);

        Assert.Equal(DateTime.MaxValue, _table.First!.Due);
    }

    [Fact]
    public void A_capture_does_not_change_and_restores_the_order_and_the_digest()
    {
        Start("b", delay: 1);
        Start("a", delay: 1);
        var digest = _table.Digest;
        var captured = _table.Capture();
        _table.Cancel("b");

        var restored = new TimerTable(captured);

        Assert.Equal(digest, restored.Digest);
        Assert.NotEqual(digest, _table.Digest);
        restored.Start("new", Put("x"), At(0), TimeSpan.FromSeconds(1), TimeSpan.Zero);
        Assert.Equal(["b", "a", "new"], FireAll(restored, at: 1));
    }

    private static DateTime At(int seconds) => DateTime.UnixEpoch.AddSeconds(seconds);

    private static List<string> FireAll(TimerTable table, int at)
    {
        List<string> fired = [];
        while (table.FirstDue(At(at)) is { } timer && fired.Count < 100)
        {
            fired.Add(timer.Name);
            table.OnFired(timer, At(at));
        }

        return fired;
    }

    private void Start(string name, int delay, int period = 0) =>
        _table.Start(name, Put(name), At(0), TimeSpan.FromSeconds(delay), TimeSpan.FromSeconds(period));
}

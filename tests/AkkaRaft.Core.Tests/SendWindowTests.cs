using AkkaRaft.Core.Admission;

namespace AkkaRaft.Core.Tests;

public class SendWindowTests
{
    private const int PartBytes = 64 << 10;
    private const int MinBytes = 4 * PartBytes;
    private const int MaxBytes = 8 << 20;

    private SendWindow _window = new(MinBytes, MaxBytes, queueDelay: TimeSpan.FromMilliseconds(150));
    private TimeSpan _now;
    private long _sent;

    [Theory]
    [InlineData(1, 2.5)]
    [InlineData(150, 2.5)]
    [InlineData(40, 100)]
    [InlineData(150, 30)]
    [InlineData(300, 10)]
    public void A_transfer_fills_its_link_and_leaves_a_short_queue(int roundTripMilliseconds, double megabytesPerSecond)
    {
        var (share, longestQueue) = Transfer(roundTripMilliseconds, megabytesPerSecond);

        Assert.InRange(share, 0.9, 1);
        Assert.InRange(longestQueue.TotalMilliseconds, 0, 250);
    }

    [Fact]
    public void The_window_follows_a_link_that_becomes_longer_and_then_narrower()
    {
        Transfer(1, 30);

        Assert.InRange(Transfer(250, 20).Share, 0.8, 1);
        Transfer(250, 2.5);
        Assert.InRange(Transfer(250, 2.5).LongestQueue.TotalMilliseconds, 0, 450);
    }

    [Fact]
    public void The_window_stays_within_its_limits()
    {
        Transfer(150, 1000);
        Assert.Equal(MaxBytes, _window.LimitBytes);

        _window.Reset();
        Transfer(150, 0.1);
        Assert.Equal(MinBytes, _window.LimitBytes);
    }

    [Fact]
    public void Without_a_slow_start_the_queue_of_a_stall_is_not_taken_for_distance()
    {
        _window = new SendWindow(MinBytes, MaxBytes, queueDelay: TimeSpan.FromSeconds(3), slowStart: false);
        Transfer(1, 0.01);

        Assert.InRange(Transfer(1, 0.5).LongestQueue.TotalSeconds, 2, 3.5);
    }

    /// <summary>Sends for 30 s through a link with an unlimited queue, and returns how much of its capacity was used.</summary>
    private (double Share, TimeSpan LongestQueue) Transfer(int roundTripMilliseconds, double megabytesPerSecond)
    {
        var perPart = TimeSpan.FromMicroseconds(PartBytes / megabytesPerSecond);
        var start = _now;
        var first = _sent;
        var freeAt = _now;
        List<TimeSpan> waits = [];
        Queue<(long End, TimeSpan At)> acknowledgements = [];
        do
        {
            while (_window.HasRoom && _now - start < TimeSpan.FromSeconds(30))
            {
                waits.Add(freeAt > _now ? freeAt - _now : TimeSpan.Zero);
                freeAt = _now + waits[^1] + perPart;
                _sent++;
                _window.OnSent(_sent, PartBytes, _now);
                acknowledgements.Enqueue((_sent, freeAt + TimeSpan.FromMilliseconds(roundTripMilliseconds)));
            }

            var next = acknowledgements.Dequeue();
            _now = next.At;
            _window.OnAcknowledged(next.End, _now);
        }
        while (acknowledgements.Count > 0);

        return ((_sent - first) * perPart / (_now - start), waits.Max());
    }
}

namespace AkkaRaft.Core.Tests;

public sealed class ExponentialBackoffTests
{
    [Theory]
    [InlineData(250, 5000, 0, 250)]
    [InlineData(250, 5000, 1, 500)]
    [InlineData(250, 5000, 4, 4000)]
    [InlineData(250, 5000, 5, 5000)]
    [InlineData(2, 5, 1, 4)]
    [InlineData(3, 5, 1, 5)]
    [InlineData(9, 5, 0, 5)]
    [InlineData(0, 5, 100, 0)]
    [InlineData(250, 5000, 64, 5000)]
    [InlineData(250, 5000, int.MaxValue, 5000)]
    [InlineData(long.MaxValue, long.MaxValue, 1, long.MaxValue)]
    public void A_delay_doubles_up_to_its_limit_and_never_overflows(long delay, long longest, int times, long expected) =>
        Assert.Equal(expected, ExponentialBackoff.Double(new TimeSpan(delay), new TimeSpan(longest), times).Ticks);
}

using AkkaRaft.Diagnostics;

namespace AkkaRaft.Tests.Diagnostics;

public sealed class CertificateInUseTests
{
    private static readonly DateTimeOffset End = new(2030, 5, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(365, 31, null)]
    [InlineData(365, 29, "it expires on 2030-05-01 12:00 UTC")]
    [InlineData(10, 3, null)]
    [InlineData(10, 1, "it expires on 2030-05-01 12:00 UTC")]
    [InlineData(10, -1, "it expired on 2030-05-01 12:00 UTC")]
    public void The_warning_comes_30_days_before_the_end_or_later_for_a_short_lifetime(int lifetimeDays, int daysLeft, string? warning) =>
        Assert.Equal(warning, new CertificateInUse("it", End.AddDays(-lifetimeDays), End).Warning(End.AddDays(-daysLeft)));
}

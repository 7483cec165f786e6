using System.Runtime.InteropServices;
using AkkaRaft.KeyValue.Client;

namespace AkkaRaft.Tests.Client;

/// <summary>A test cannot suspend the machine, so this checks only which clock a lease uses.</summary>
public sealed class LeaseClockTests
{
    [Theory]
    [InlineData("LINUX", 7)]
    [InlineData("OSX", 4)]
    [InlineData("WINDOWS", null)]
    public void Each_system_gets_the_clock_that_counts_suspend(string system, int? clock) =>
        Assert.Equal(clock, LeaseClock.NumberOn(platform => platform == OSPlatform.Create(system)));
}

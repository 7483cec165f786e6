using AkkaRaft.Core.Decisions;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Decisions;

public class RestoreHoldTests
{
    private static readonly ClusterConfiguration OfOlderBuild = Members(1) with { Format = ClusterFormat.Base };

    [Fact]
    public void A_hold_raises_the_format_first_so_that_an_older_build_cannot_ignore_it()
    {
        var raised = new ConfigurationChange(OfOlderBuild with { Format = ClusterFormat.Holds });

        var entries = RestoreHold.FirstEntries(I(7), T(3), OfOlderBuild, isHeld: true);

        Assert.Equal([new LogEntry(I(8), T(3), raised), new LogEntry(I(9), T(3), HoldChange.Hold)], entries);
    }

    [Fact]
    public void A_restore_without_a_hold_keeps_the_format_of_its_backup()
    {
        var entries = RestoreHold.FirstEntries(I(7), T(3), OfOlderBuild, isHeld: false);

        Assert.Equal([new LogEntry(I(8), T(3), new ConfigurationChange(OfOlderBuild))], entries);
    }
}

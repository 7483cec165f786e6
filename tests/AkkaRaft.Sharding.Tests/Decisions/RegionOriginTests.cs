using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>Which region a proxy follows after its own, which was a restore of the history 100.</summary>
public sealed class RegionOriginTests
{
    private static readonly PlacementMap Own = Restored(200).WithOrigin(100);

    [Theory]
    [InlineData(100, true)]
    [InlineData(200, true)]
    [InlineData(50, false)]
    public void It_follows_only_a_backup_of_the_same_region(long origin, bool follows) =>
        Assert.Equal(follows, Restored(300).WithOrigin(origin).Continues(Own));

    [Theory]
    [InlineData(ClusterFormat.Base)]
    [InlineData(ClusterFormat.Latest)]
    public void It_refuses_an_empty_region(int format) =>
        Assert.False((Restored(300) with { IsRestored = false, Format = format }).Continues(Own));

    [Fact]
    public void A_restore_with_a_node_of_an_earlier_build_stores_no_origin_and_is_followed()
    {
        var mixed = (Restored(300) with { Format = ClusterFormat.Base }).WithOrigin(100);

        Assert.Equal(0, mixed.Origin);
        Assert.True(mixed.Continues(Own));
    }

    private static PlacementMap Restored(long history) =>
        new(history, Version: 1, [], []) { IsRestored = true, Format = ClusterFormat.Latest };
}

using AkkaRaft.EndToEnd.Upgrades;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>The commits that wrote the earlier formats, and their programs.</summary>
internal static class FormerBuilds
{
    /// <summary>The tests of this collection run one at a time, because a build would starve the nodes of another test.</summary>
    public const string Collection = nameof(FormerBuilds);

    public const string RegionHost = "tests/AkkaRaft.RegionHost";
    public const string WarehouseHost = "tests/AkkaRaft.EndToEnd";
    public const string Carts = "samples/Carts";
    public const string Seats = "samples/Seats";

    public static Task<ReleasedBuild> OfFormatOneAsync() =>
        ReleasedBuild.GetAsync("6dea6364", ReleasedBuild.ProgramProject, RegionHost, Seats);

    public static Task<ReleasedBuild> OfFormatTwoAsync() =>
        ReleasedBuild.GetAsync("3fc8d509", WarehouseHost, ReleasedBuild.ProgramProject, RegionHost, Carts);
}

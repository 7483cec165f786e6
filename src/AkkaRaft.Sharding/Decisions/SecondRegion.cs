using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Decides whether a region must stop because it has met another of the same name. A single group has the same rule.</summary>
internal static class SecondRegion
{
    /// <summary>
    /// Whether a message shows that this region was formed by mistake, while the nodes of an older one were down. A restored region never
    /// stops: an operator has chosen it, and a survivor of the old one must not undo that.
    /// </summary>
    /// <param name="map">This region's placement.</param>
    /// <param name="otherHistory">The sender's history.</param>
    /// <param name="isFromOwnAddress">
    /// Whether one of this region's nodes had the sender's address. That node was empty then, so an old disk has come back since.
    /// </param>
    public static bool IsShownBy(PlacementMap map, long otherHistory, bool isFromOwnAddress) =>
        otherHistory != 0 && otherHistory < map.History && !map.IsRestored && !isFromOwnAddress;

    public static string WhyStopped(string name, string older) =>
        $"the region '{name}' has stopped, because {older} belongs to an older region of that name. This one was formed by empty nodes"
        + " while the older one was down. Stop all its nodes, move their data directories aside, and start them with"
        + $" {nameof(RaftRegionOptions)}.Join. To keep this one instead, stop the nodes of both, and start only those of this one";
}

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

    /// <summary>
    /// Whether a node has replicas, and was not removed. Only such a node may stop another region, or give an empty node its placement.
    /// Any other may be left over from a region that is gone.
    /// </summary>
    public static bool HoldsData(PlacementMap map, NodeId node) => !map.IsRemoved(node) && map.Holders().Contains(node);

    /// <summary>Whether a node that has met another region can stop without any loss.</summary>
    public static bool IsLeftOver(PlacementMap map, NodeId node) => map.IsRemoved(node) && !map.Holders().Contains(node);

    public static string WhyStopped(string name, string older) =>
        $"the region '{name}' has stopped, because {older} has data of an older region of that name. Keep all data directories until you"
        + " know which region you need. To keep this one, stop the nodes of both, and start only those of this one. If empty nodes formed"
        + " this one by mistake, stop them, move their data directories aside, and start them with"
        + $" {nameof(RaftRegionOptions)}.Join";

    public static string WhyLeftOver(string name, string other) =>
        $"it is left over from another region: {other} runs a different '{name}'. This node was removed from its own, and has no replicas."
        + " Empty the directory, and start the node again. The other nodes need no change";
}

using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Another node of the region.</summary>
internal abstract class KnownNode(NodeId id, TimeSpan now)
{
    public NodeId Id => id;

    /// <summary>The address of the node's actor system, as the placement stores it.</summary>
    public abstract string Location { get; }

    /// <summary>The node's last heartbeat; an empty one until the first arrives.</summary>
    public Heartbeat Heartbeat { get; set; } = new();

    /// <summary>The latest <see cref="ClusterFormat"/> that the node reads, according to its last heartbeat.</summary>
    public int LatestFormat { get; set; } = ClusterFormat.Base;

    public bool IsUp { get; set; }

    /// <summary>When the link last went up or down, or when this node first learned of the other.</summary>
    public TimeSpan Since { get; set; } = now;

    /// <summary>When to send the node the placement, if its copy is still older by then. Null while it is current.</summary>
    public TimeSpan? MapDueAt { get; set; }
}

using AkkaRaft.Core;
using AkkaRaft.Core.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>What the decisions of a node know about the other nodes. The links keep it up to date, or the simulator does.</summary>
internal abstract class KnownNodes(NodeId self, ProtocolOptions protocol)
{
    public NodeId Self => self;

    public NodeLinks Links { get; } = new(protocol);

    /// <summary>The time on a monotonic clock.</summary>
    public abstract TimeSpan Now { get; }

    public abstract string OwnLocation { get; }

    /// <summary>The latest <see cref="Core.Membership.ClusterFormat"/> that this node reads.</summary>
    public abstract int OwnFormat { get; }

    public abstract IEnumerable<KnownNode> All { get; }

    public abstract KnownNode? Find(NodeId node);

    /// <summary>The nodes whose addresses Akka.Cluster lists with the region's role.</summary>
    public abstract IReadOnlySet<NodeId> InCluster();

    public bool IsUp(NodeId node) => node == self || Find(node) is { IsUp: true };

    /// <summary>Whether another node has replicas that it has not started yet.</summary>
    public bool IsStarting(NodeId node) => Find(node) is { Heartbeat.IsStarting: true };
}

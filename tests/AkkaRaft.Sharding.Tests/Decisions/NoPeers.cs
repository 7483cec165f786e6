using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>What node 2 knows while it has no contact with any other node.</summary>
internal sealed class NoPeers() : KnownNodes(new NodeId(2), new ProtocolOptions())
{
    public TimeSpan Time { get; set; }

    public override TimeSpan Now => Time;

    public override string OwnLocation => "2";

    public override int OwnFormat => ClusterFormat.Latest;

    public override IEnumerable<KnownNode> All => [];

    public override KnownNode? Find(NodeId node) => null;

    public override IReadOnlySet<NodeId> InCluster() => new HashSet<NodeId>();
}

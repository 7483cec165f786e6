using AkkaRaft.Core;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>What the parts of a <see cref="NodeCore"/> share.</summary>
/// <param name="Options">The region's options.</param>
/// <param name="Protocol">The settings that all groups have in common.</param>
/// <param name="StateMachineVersion">The latest version of the state machine that this node's code supports.</param>
/// <param name="Peers">The other nodes, and the clock.</param>
internal sealed record NodeContext(RaftRegionOptions Options, ProtocolOptions Protocol, int StateMachineVersion, KnownNodes Peers)
{
    public NodeId Self => Peers.Self;

    public TimeSpan Now => Peers.Now;

    /// <summary>The effects that have not been carried out yet.</summary>
    public Queue<NodeEffect> Effects { get; } = new();

    public void Emit(NodeEffect effect) => Effects.Enqueue(effect);
}

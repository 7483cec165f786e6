using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>An action that <see cref="NodeCore"/> asks of the node's actor, or of the simulator. Effects run in order.</summary>
internal abstract record NodeEffect;

/// <summary>Write the placement durably, and report <see cref="NodeCore.OnMapSaved"/> or <see cref="NodeCore.OnMapNotSaved"/>.</summary>
internal sealed record SaveMap(PlacementMap Map) : NodeEffect;

/// <summary>Send the placement to another node. Delivery is not guaranteed.</summary>
internal sealed record SendMap(NodeId To, PlacementMap Map) : NodeEffect;

/// <summary>Read the placement from its group, and report <see cref="NodeCore.OnPlanEnded"/>.</summary>
internal sealed record ReadMap(PlacementMap Known) : NodeEffect;

/// <summary>Commit a change of the known placement, and report <see cref="NodeCore.OnPlanEnded"/>.</summary>
internal sealed record ChangeMap(PlacementMap Known, PlacementMap Changed) : NodeEffect;

/// <summary>Write the <see cref="SeedRecords"/>, and report <see cref="NodeCore.OnReleased"/>.</summary>
internal sealed record SeedReplica(LocalReplica Replica) : NodeEffect;

/// <summary>Start the replica's server, and pass its reports to <see cref="NodeCore.OnReport"/>.</summary>
internal sealed record StartReplica(LocalReplica Replica) : NodeEffect;

/// <summary>Call <see cref="NodeCore.StartSome"/> once the replicas that have just started have had their turn.</summary>
internal sealed record ContinueStarting : NodeEffect;

/// <summary>Stop the replica's server, and report <see cref="NodeCore.OnReleased"/>.</summary>
internal sealed record StopReplica(LocalReplica Replica) : NodeEffect;

/// <summary>Delete the data of a replica that is not running. If a crash interrupts that, it is asked for again.</summary>
internal sealed record DeleteReplica(int Group, int Number) : NodeEffect;

/// <summary>Tell the replica's server that its links, its <see cref="LocalReplica.MaxFormat"/> or the disk have changed.</summary>
internal sealed record NotifyReplica(LocalReplica Replica) : NodeEffect;

/// <summary>Give the replica's server an input from the links.</summary>
internal sealed record WakeReplica(LocalReplica Replica, RaftInput Input) : NodeEffect;

/// <summary>Give the replica's server the election timeout that the node has held back.</summary>
internal sealed record ReturnTimeout(LocalReplica Replica) : NodeEffect;

/// <summary>Ask a leader to change its members. Its answer does not matter.</summary>
internal sealed record ChangeGroup(LocalReplica Leader, IReadOnlyList<MemberChange> Changes) : NodeEffect;

/// <summary>Ask a leader to hand over, as in <see cref="TransferLeadership"/>. Its answer does not matter.</summary>
internal sealed record TransferGroup(LocalReplica Leader, ServerId? Target, bool IsOptional) : NodeEffect;

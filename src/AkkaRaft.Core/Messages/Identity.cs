using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Messages;

/// <summary>Asks a peer: "What did I report as durable before my restart?" Handled by <see cref="StartCheck"/>.</summary>
/// <param name="From">The server that has started.</param>
/// <param name="To">The peer.</param>
/// <param name="Term">The term that was on the sender's disk.</param>
/// <param name="Round">Counts from 1, and increases with each answer that the sender accepts from this peer.</param>
public sealed record StartAnnounced(ServerId From, ServerId To, Term Term, long Round) : RaftMessage(From, To, Term);

/// <summary>Answers a <see cref="StartAnnounced"/>. It echoes the start id and the round, so that a late answer is ignored.</summary>
/// <param name="From">The peer.</param>
/// <param name="To">The server that has started.</param>
/// <param name="Term">The term on the sender's disk when it started.</param>
/// <param name="Start">Identifies the run of the receiver that has asked.</param>
/// <param name="Round">The round of the question.</param>
/// <param name="Promised">The latest term and index that the receiver's other runs have reported as durable.</param>
public sealed record StartAcknowledged(ServerId From, ServerId To, Term Term, long Start, long Round, Promise Promised)
    : RaftMessage(From, To, Term)
{
    /// <summary>The sender's term, which may not be durable yet. This and the rest are for the <see cref="RestartGuard"/>.</summary>
    internal Term CurrentTerm { get; init; }

    /// <summary>The sender's last durable entry, or 0 if it never campaigns.</summary>
    internal LogIndex LastLogIndex { get; init; }

    internal Term LastLogTerm { get; init; }

    /// <summary>Whether the sender has had no leader since it started.</summary>
    internal bool IsCold { get; init; }
}

/// <summary>Says that the sender is not in a cluster yet, and asks whether the receiver is. See <see cref="ClusterFormation"/>.</summary>
/// <param name="From">The server without a history.</param>
/// <param name="To">A configured member.</param>
/// <param name="Term">The sender's term; ignored.</param>
/// <param name="Members">The sender's configured members, sorted.</param>
/// <param name="Absent">The members that an operator has excluded from formation.</param>
/// <param name="FounderIncarnation">The data directory id of the founder that the sender accepts; 0 if it accepts none yet.</param>
/// <param name="LastLogIndex">The last index of the sender's restored or recovered data, or 0 if it has none.</param>
public sealed record JoinRequest(
    ServerId From,
    ServerId To,
    Term Term,
    IReadOnlyList<ServerId> Members,
    IReadOnlyList<ServerId> Absent,
    long FounderIncarnation,
    LogIndex LastLogIndex)
    : RaftMessage(From, To, Term)
{
    /// <summary>Whether the sender may begin a history only on an operator's order.</summary>
    public bool NeedsOrder { get; init; }

    /// <summary>Whether the sender has such an order. It is passed on only by the server that got it, so it ends there.</summary>
    public bool HasOrder { get; init; }
}

/// <summary>Reports the sender's history, in reply to a <see cref="JoinRequest"/> or to a message from another history.</summary>
/// <param name="From">A server of that history.</param>
/// <param name="To">The server that asked.</param>
/// <param name="Term">The sender's term.</param>
/// <param name="Configuration">The earliest configuration that the sender still has.</param>
/// <param name="Index">The index at which that configuration was in effect; 0 for the initial configuration.</param>
public sealed record JoinReply(ServerId From, ServerId To, Term Term, ClusterConfiguration Configuration, LogIndex Index)
    : RaftMessage(From, To, Term);

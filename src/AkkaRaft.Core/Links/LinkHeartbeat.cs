using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Links;

/// <summary>What a node tells another once per heartbeat interval. Its usual size does not depend on the number of groups.</summary>
/// <param name="HearsReceiver">Whether the receiver's heartbeats arrive. A link that works in one direction only counts as down.</param>
/// <param name="Digest">A hash of the sender's claims: the groups that it leads and in which the receiver has a member.</param>
internal sealed record LinkHeartbeat(bool HearsReceiver, ulong Digest)
{
    /// <summary>Whether the sender asks for the receiver's claims, because their digest differs from what it expects.</summary>
    public bool WantsClaims { get; init; }

    /// <summary>The sender's claims, if the receiver has asked for them.</summary>
    public IReadOnlyList<Claim>? Claims { get; init; }

    /// <summary>Groups that the receiver claims, but whose members on the sender do not follow it.</summary>
    public IReadOnlyList<int> Missed { get; init; } = [];
}

/// <summary>A node leads a group in a term.</summary>
internal readonly record struct Claim(int Group, Term Term);

/// <summary>What a node's member of a group relies on, or what others may rely on.</summary>
/// <param name="Term">The member's term.</param>
/// <param name="Follows">The leader's node if <see cref="ProtocolView.ReliesOnLink"/>; otherwise null.</param>
/// <param name="Leads">The nodes of the other members if it is the leader; otherwise empty.</param>
internal sealed record Standing(Term Term, ServerId? Follows, IReadOnlyList<ServerId> Leads);

/// <summary>An input for the node's member of a group.</summary>
internal readonly record struct GroupInput(int Group, RaftInput Input);

using Akka.Event;
using AkkaRaft.Core;

namespace AkkaRaft.Messages;

/// <summary>
/// A request for one particular server, which replies with a <see cref="StatusAnswer"/>. It is never forwarded or batched, and is safe to
/// repeat.
/// </summary>
internal abstract record ServerRequest : ClientRequest, IRaftWireMessage, IDeadLetterSuppression;

/// <summary>Asks a server to start a snapshot, unless it has one that covers this index.</summary>
internal sealed record TakeSnapshotRequest(LogIndex Covering) : ServerRequest;

/// <summary>An operator's order to form the cluster, without waiting for the absent members. It must be repeated.</summary>
internal sealed record FormClusterRequest(IReadOnlyList<ServerId> Absent) : ServerRequest;

/// <summary>Requests a page of a server's log, from and to these indexes. Entries that the server has discarded are left out.</summary>
internal sealed record ReadLogRequest(LogIndex From, LogIndex To) : ServerRequest
{
    /// <summary>The entity whose commands are wanted, without its id around each. Empty for all entries.</summary>
    public string Entity { get; init; } = "";
}

/// <summary>
/// Requests the salt of a user's password. Unlike a query, it works while the state machine has halted, so that an operator can still prove
/// a password without sending it.
/// </summary>
internal sealed record SaltRequest(string User) : ServerRequest;

/// <summary>Requests a server's status. It changes nothing.</summary>
internal sealed record GetStatus(bool WithDigest = false) : ServerRequest
{
    /// <summary>Whether the sender has asked several times and received nothing.</summary>
    public bool IsUnheard { get; init; }
}

/// <summary>A message for a leader that checks or looks for new members. A server asks for another's status only for that.</summary>
internal interface IMembershipMessage;

internal sealed record StatusAnswer(long Id, RaftStatus Status, string? Refusal = null)
    : IRaftWireMessage, IMembershipMessage, IDeadLetterSuppression
{
    /// <summary>The answer to a <see cref="ReadLogRequest"/>. Null if the server cannot check the client's permission yet.</summary>
    public LogPage? Log { get; init; }

    /// <summary>The answer to a <see cref="SaltRequest"/>, in Base64. Empty if the server has no users.</summary>
    public string Salt { get; init; } = "";
}

internal sealed record LogPage(IReadOnlyList<RaftLogEntry> Entries)
{
    /// <summary>The last entry that the server has looked at and found not to be the requested entity's, or 0.</summary>
    public LogIndex PassedOver { get; init; }
}

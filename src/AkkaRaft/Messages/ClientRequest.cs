using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Messages;

/// <summary>What a client asks of a server. The answer carries the same <c>Id</c>.</summary>
internal abstract record ClientRequest
{
    public long Id { get; init; }

    /// <summary>The largest answer that fits into the client's frame; 0 for Akka's default frame.</summary>
    public int MaxAnswerBytes { get; init; }

    /// <summary>Authorizes an administrative request, or the opening or closing of a session. A command has its own token.</summary>
    public Secret Token { get; init; }

    /// <summary>How long the client still waits, like gRPC's timeout; 0 if it has not said. Clocks differ, so this is a duration.</summary>
    public TimeSpan TimeLeft { get; init; }

    /// <summary>The whole timeout, of which <see cref="TimeLeft"/> remains; 0 if the client has not said.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>How long before the end of <see cref="TimeLeft"/> the caller is expected to cancel; 0 if it is not.</summary>
    public TimeSpan GivesUpEarlyBy { get; init; }

    /// <summary>
    /// Whether the request passes its client's other requests, and is retried under overload, as with the renewal of a lease.
    /// </summary>
    public bool IsUrgent { get; init; }

    /// <summary>Whether the client confirms large results, and can read one that several answers share.</summary>
    public bool SendsReceipts { get; init; }

    /// <summary>The user's command or query, or null for any other request. Only requests that have one wait in queues.</summary>
    public Command? Payload => this switch
    {
        ProposeRequest { Entry: SessionCommand inSession } => inSession.Command,
        ProposeRequest { Entry: Command command } => command,
        QueryRequest query => query.Query,
        _ => null,
    };

    /// <summary>A hash of the payload's type. It is valid only in this process.</summary>
    public int PayloadType => Payload is { } payload ? HashCode.Combine(this is QueryRequest, payload.SerializerId, payload.Manifest) : 0;

    /// <summary>Returns a value for <see cref="TimeLeft"/>. It is positive even after the deadline, because 0 means none.</summary>
    public static TimeSpan TimeUntil(TimeSpan deadline, TimeSpan now) => TimeSpan.FromTicks(Math.Max(1, (deadline - now).Ticks));

    /// <summary>An upper estimate of the serialized size. The constants cover ids, tags and lengths.</summary>
    public int SizeBytes() => this switch
    {
        ProposeRequest proposal => 105 + Token.Length + proposal.Entry.SizeBytes + (proposal.TraceParent?.Length ?? 0),
        QueryRequest query => 125 + Token.Length + (query.Query?.SizeBytes ?? 0),
        _ => 4096,
    };
}

internal sealed record ProposeRequest(EntryPayload Entry) : ClientRequest
{
    public string? TraceParent { get; init; }

    /// <summary>For a command that is sent again: the term of the leader that it is sent to; otherwise 0.</summary>
    public Term RetriedIn { get; init; }

    /// <summary>Whether an event handler sends the command. Rejecting it because of that handler's backlog would block both.</summary>
    public bool IsFromHandler { get; init; }
}

/// <summary>A read. If <c>Query</c> is null, the server waits for the consistency level and returns only its applied index.</summary>
internal sealed record QueryRequest(Command? Query, Consistency Consistency = default) : ClientRequest
{
    /// <summary>For a blocking query that is sent again: how long it has waited already. That counts toward the server's limit.</summary>
    public TimeSpan Waited { get; init; }
}

internal sealed record TransferRequest(ServerId? Target) : ClientRequest
{
    /// <summary>See <see cref="Core.Engine.TransferLeadership.IsOptional"/>. Only the server's own host sets it.</summary>
    public bool IsOptional { get; init; }
}

/// <summary>A membership change. <c>ProbeTime</c> limits how long the leader tries to reach a new member.</summary>
internal sealed record ChangeMembersRequest(IReadOnlyList<MemberChange> Changes, TimeSpan ProbeTime = default) : ClientRequest;

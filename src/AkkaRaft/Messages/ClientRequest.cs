using System.Diagnostics;
using Akka.Actor;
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

    /// <summary>The actor to reply to. The receiving server sets this property and <see cref="IsForwarded"/>.</summary>
    public IActorRef Client { get; init; } = ActorRefs.Nobody;

    public bool IsForwarded { get; init; }

    /// <summary>Authorizes an administrative request, or the opening or closing of a session. A command has its own token.</summary>
    public Secret Token { get; init; }

    /// <summary>An upper estimate of the serialized size. The constants cover ids, tags and lengths.</summary>
    public int SizeBytes() => this switch
    {
        ProposeRequest proposal => 68 + Token.Length + proposal.Entry.SizeBytes + (proposal.TraceParent?.Length ?? 0),
        QueryRequest query => 90 + Token.Length + (query.Query?.SizeBytes ?? 0),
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

    /// <summary>The deserialized command. The leader caches it here to avoid decoding it twice.</summary>
    public object? Decoded { get; set; }

    public TimeSpan? SubmittedAt { get; set; }

    public Activity? Span { get; set; }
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

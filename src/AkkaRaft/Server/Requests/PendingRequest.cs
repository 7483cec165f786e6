using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>
/// All that a server knows about a request, from its arrival to its answer. The admission, the protocol and the state machine's actor pass
/// this object on, so none of them needs to look the request up.
/// </summary>
/// <param name="message">What the client has sent.</param>
/// <param name="client">The actor to answer.</param>
internal sealed class PendingRequest(ClientRequest message, IActorRef client) : IRequest, ICaller, IDecodedCommand
{
    public ClientRequest Message => message;

    public IActorRef Client => client;

    /// <summary>The entry that the client proposes, or null for any other request.</summary>
    public EntryPayload? Entry => (message as ProposeRequest)?.Entry;

    /// <summary>Whether the request must not be forwarded again.</summary>
    public bool IsForwarded { get; init; }

    /// <summary>When the client stops waiting, on this server's clock. Null if it has not said.</summary>
    public TimeSpan? Deadline { get; init; }

    public TimeSpan? GivesUpAt => message.GivesUpEarlyBy > TimeSpan.Zero ? Deadline - message.GivesUpEarlyBy : null;

    /// <summary>The level at which a query is served. It can be stronger than the one that the client has asked for.</summary>
    public Consistency Consistency { get; set; } = (message as QueryRequest)?.Consistency ?? default;

    public RequestStage Stage { get; set; }

    /// <summary>Whether the client has reported that the caller has left.</summary>
    public bool IsCanceled { get; set; }

    /// <summary>The place of an admitted request, until it ends.</summary>
    public Ticket<PendingRequest>? Ticket { get; set; }

    /// <summary>How long the request has waited for its admission.</summary>
    public TimeSpan QueueDelay { get; set; }

    /// <inheritdoc />
    public object? Decoded { get; set; }

    /// <summary>When the leader passed a proposal to the protocol.</summary>
    public TimeSpan? ProposedAt { get; set; }

    /// <summary>The span of a proposal's replication, if it is traced.</summary>
    public Activity? Span { get; set; }

    // The state machine's thread sets these two, and the server's thread reads them.

    /// <summary>Whether the state machine is working on this query.</summary>
    public bool IsRunning { get; set; }

    /// <summary>How long the state machine has worked on the request, or null.</summary>
    public TimeSpan? Cost { get; set; }
}

internal enum RequestStage
{
    /// <summary>The request waits for the end of its batch or for its admission, or the state machine has it as a query.</summary>
    Waiting,

    /// <summary>The protocol has the request, and will return it in an effect.</summary>
    Submitted,

    /// <summary>Its entry is committed, and waits for the state machine.</summary>
    Committed,

    /// <summary>It was answered or forwarded.</summary>
    Ended,
}

/// <summary>Queries with the same consistency level, which the protocol handles as one read.</summary>
internal sealed record QueryGroup(IReadOnlyList<PendingRequest> Queries) : IRequest;

using System.Diagnostics;
using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Client;

/// <summary>A batch of requests. A follower may forward a request to the leader, but no request is forwarded twice.</summary>
internal sealed record ClientMessage(params IReadOnlyList<ClientRequest> Requests) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>The target cluster, or empty if it is not known yet. Servers of other clusters must reject the requests.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>The sender's history, or 0 if it is not known yet. Servers of other histories must reject the requests.</summary>
    public long History { get; init; }

    public Forwarding? Forwarding { get; init; }

    /// <summary>Packs requests into messages of up to <c>maxBytes</c>. A larger request gets its own message.</summary>
    public static IEnumerable<ClientMessage> Split(List<ClientRequest> requests, int maxBytes, string clusterId, long history)
    {
        for (int first = 0, next = 1, sizeBytes = 0; next <= requests.Count; next++)
        {
            sizeBytes += requests[next - 1].SizeBytes();
            if (next == requests.Count || sizeBytes + requests[next].SizeBytes() > maxBytes)
            {
                yield return new ClientMessage(requests[first..next]) { ClusterId = clusterId, History = history };
                (first, sizeBytes) = (next, 0);
            }
        }
    }
}

internal sealed record Forwarding(string ClusterId, ServerId From, ServerId To);

internal abstract record ClientRequest
{
    public long Id { get; init; }

    /// <summary>The largest answer that fits into the client's frame; 0 for Akka's default frame.</summary>
    public int MaxAnswerBytes { get; init; }

    /// <summary>The actor to reply to. The receiving server sets this property and <see cref="IsForwarded"/>.</summary>
    public IActorRef Client { get; init; } = ActorRefs.Nobody;

    public bool IsForwarded { get; init; }

    /// <summary>The token that authorizes an administrative request if authentication is on.</summary>
    public string Token { get; init; } = "";

    public int SizeBytes() => this switch
    {
        ProposeRequest proposal => 56 + proposal.Entry.SizeBytes + (proposal.TraceParent?.Length ?? 0),
        QueryRequest query => 80 + Token.Length + (query.Query?.SizeBytes ?? 0),
        _ => 4096,
    };
}

internal sealed record ProposeRequest(EntryPayload Entry) : ClientRequest
{
    public string? TraceParent { get; init; }

    /// <summary>The deserialized command. The leader caches it here to avoid decoding it twice.</summary>
    public object? Decoded { get; set; }

    public TimeSpan? SubmittedAt { get; set; }

    public Activity? Span { get; set; }
}

/// <summary>A read. If <c>Query</c> is null, the server waits for the consistency level and returns only its applied index.</summary>
internal sealed record QueryRequest(Command? Query, Consistency Consistency = default) : ClientRequest;

internal sealed record TransferRequest(ServerId? Target) : ClientRequest;

/// <summary>A membership change. <c>ProbeTime</c> limits how long the leader tries to reach a new member.</summary>
internal sealed record ChangeMembersRequest(IReadOnlyList<MemberChange> Changes, TimeSpan ProbeTime = default) : ClientRequest;

/// <summary>Requests a server's status. It is sent outside any batch, so that a server can answer it during startup.</summary>
internal sealed record GetStatus(bool WithDigest = false) : ClientRequest, IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>
    /// For the TestKit: answer after the queued entries are applied, with a fresh digest. It is not serialized, so clients cannot set it.
    /// </summary>
    public bool AfterApplying { get; init; }

    /// <summary>Whether the sender has asked several times and received nothing.</summary>
    public bool IsUnheard { get; init; }

    /// <summary>Asks the server to start a snapshot unless it has one that covers this index. 0 requests no snapshot.</summary>
    public LogIndex WantedSnapshot { get; init; }

    public IReadOnlyList<ServerId> FormWithout { get; init; } = [];
}

internal sealed record StatusAnswer(long Id, RaftStatus Status, string? Refusal = null) : IRaftWireMessage, IDeadLetterSuppression;

/// <summary>A batch of answers. <c>History</c> is the server's <c>RaftStatus.History</c>, or 0 if unknown.</summary>
internal sealed record Answers(ServerId Server, Term Term, IReadOnlyList<Answer> Items, string ClusterId = "", long History = 0)
    : IRaftWireMessage;

internal abstract record Answer(long Id)
{
    public int SizeBytes => this switch
    {
        ResultAnswer { Result: { } result } => 32 + result.SizeBytes,
        NoResultAnswer none => 32 + (3 * none.Why.Length),
        FailureAnswer failed => 256 + (80 * failed.UnresponsiveMembers.Count) + (3 * (failed.Failure.Detail?.Length ?? 0)),
        _ => 32,
    };
}

internal sealed record ResultAnswer(long Id, LogIndex Index, Payload? Result, SessionId? OpenedSession = null) : Answer(Id);

/// <summary>The request ran, but its result cannot be delivered.</summary>
internal sealed record NoResultAnswer(long Id, LogIndex Index, string Why, bool TimedOut = false) : Answer(Id);

/// <summary>Tells the client that its blocking query is waiting at the server. The final answer follows later.</summary>
internal sealed record WaitingAnswer(long Id, TimeSpan AtMost) : Answer(Id);

internal sealed record FailureAnswer(
    long Id, RequestFailure Failure, string? LeaderAddress, IReadOnlyList<ServerId> UnresponsiveMembers) : Answer(Id)
{
    public static FailureAnswer Refusal(Term term, RejectionReason reason) => new(0, new Rejection(term, null, reason), null, []);
}

/// <summary>A serialized result.</summary>
internal sealed record Payload(int SerializerId, string Manifest, ReadOnlyMemory<byte> Data)
{
    public int SizeBytes => Data.Length + Manifest.Length + 32;

    public bool Equals(Payload? other) =>
        other is not null && SerializerId == other.SerializerId && Manifest == other.Manifest && Data.Span.SequenceEqual(other.Data.Span);

    public override int GetHashCode() => HashCode.Combine(SerializerId, Manifest, Data.Length);
}

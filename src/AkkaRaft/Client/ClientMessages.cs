using Akka.Event;

namespace AkkaRaft.Client;

internal sealed record Payload(int SerializerId, string Manifest, ReadOnlyMemory<byte> Data)
{
    public static readonly Payload None = new(RaftMessageSerializer.Id, "none", default);

    public int SizeBytes => Data.Length + Manifest.Length + 32;

    public bool Equals(Payload? other) =>
        other is not null && SerializerId == other.SerializerId && Manifest == other.Manifest && Data.Span.SequenceEqual(other.Data.Span);

    public override int GetHashCode() => HashCode.Combine(SerializerId, Manifest, Data.Length);
}

/// <summary>Marks a forwarded request. A request is forwarded at most once.</summary>
internal sealed record Forwarding(string ClusterId, ServerId From, ServerId To);

internal abstract record ClientMessage(Forwarding? Forwarding) : IRaftWireMessage
{
    public abstract IEnumerable<long> Ids { get; }

    /// <summary>Empty if unknown. Servers of other clusters must reject the request.</summary>
    public string ClusterId { get; init; } = "";
}

internal readonly record struct ClientRequest(long Id, Payload Payload)
{
    public SessionPart? Session { get; init; }

    /// <summary>0 if unspecified.</summary>
    public int MaxAnswerBytes { get; init; }

    public string? TraceParent { get; init; }

    public int SizeBytes => Payload.SizeBytes + 32 + (TraceParent?.Length ?? 0);
}

internal abstract record SessionPart;

internal sealed record SessionOpening(TimeSpan Timeout) : SessionPart;

internal sealed record SessionClosing(SessionId SessionId) : SessionPart;

/// <summary>The client has the answers to all commands up to <c>Acknowledged</c>.</summary>
internal sealed record SessionStep(SessionId SessionId, long Sequence, long Acknowledged) : SessionPart;

internal abstract record ClientRequests(Forwarding? Forwarding, IReadOnlyList<ClientRequest> Requests) : ClientMessage(Forwarding)
{
    public override IEnumerable<long> Ids => Requests.Select(request => request.Id);
}

internal sealed record ProposeRequests(Forwarding? Forwarding, IReadOnlyList<ClientRequest> Requests)
    : ClientRequests(Forwarding, Requests);

internal sealed record QueryRequests(Forwarding? Forwarding, IReadOnlyList<ClientRequest> Requests)
    : ClientRequests(Forwarding, Requests)
{
    public Consistency Consistency { get; init; }
}

internal sealed record TransferRequest(Forwarding? Forwarding, long Id, ServerId? Target) : ClientMessage(Forwarding)
{
    public override IEnumerable<long> Ids => [Id];
}

internal sealed record ChangeMembersRequest(Forwarding? Forwarding, long Id, IReadOnlyList<MemberChange> Changes)
    : ClientMessage(Forwarding)
{
    /// <summary>Limits the probe of a new member, so that the answer arrives before the client times out; 0 if unspecified.</summary>
    public TimeSpan ProbeTime { get; init; }

    public override IEnumerable<long> Ids => [Id];
}

internal sealed record DecideRequest(Forwarding? Forwarding, long Id, EntryPayload Decision) : ClientMessage(Forwarding)
{
    public override IEnumerable<long> Ids => [Id];
}

internal sealed record Answers(ServerId Server, Term Term, IReadOnlyList<Answer> Items) : IRaftWireMessage
{
    public string ClusterId { get; init; } = "";

    /// <summary>0 if unknown. Terms and indexes are comparable only within one history.</summary>
    public long History { get; init; }
}

internal abstract record Answer(long Id)
{
    public abstract int SizeBytes { get; }
}

internal sealed record ResultAnswer(long Id, LogIndex Index, Payload? Result) : Answer(Id)
{
    public SessionId? OpenedSession { get; init; }

    public override int SizeBytes => 32 + (Result?.SizeBytes ?? 0);
}

/// <summary>The request ran, but its result cannot be delivered.</summary>
internal sealed record NoResultAnswer(long Id, LogIndex Index, string Why) : Answer(Id)
{
    public bool TimedOut { get; init; }

    public override int SizeBytes => 32 + (3 * Why.Length);
}

/// <summary>The query is blocking at the server; another answer follows.</summary>
internal sealed record WaitingAnswer(long Id, TimeSpan AtMost) : Answer(Id)
{
    public override int SizeBytes => 32;
}

internal sealed record FailureAnswer(
    long Id, RequestFailure Failure, string? LeaderAddress, IReadOnlyList<ServerId> UnresponsiveMembers) : Answer(Id)
{
    public override int SizeBytes =>
        256 + (80 * UnresponsiveMembers.Count) + (3 * (Failure.Detail?.Length ?? 0));

    public static FailureAnswer Refusal(Term term, RejectionReason reason) => new(0, new Rejected(term, null, reason), null, []);
}

internal sealed record GetStatus(long Id, bool WithDigest) : IRaftWireMessage, Akka.Event.IDeadLetterSuppression
{
    /// <summary>Whether the sender has asked several times and received nothing.</summary>
    public bool IsUnheard { get; init; }

    /// <summary>Starts a snapshot unless one covers this index; 0 for none. The answer does not wait for it.</summary>
    public LogIndex WantedSnapshot { get; init; }

    public IReadOnlyList<ServerId> FormWithout { get; init; } = [];
}

internal sealed record StatusAnswer(long Id, RaftStatus Status) : IRaftWireMessage, IDeadLetterSuppression
{
    public string? Refusal { get; init; }
}

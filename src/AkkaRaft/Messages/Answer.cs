using Akka.Event;
using AkkaRaft.Core;

namespace AkkaRaft.Messages;

/// <summary>A batch of answers. <c>History</c> is the server's <c>RaftStatus.History</c>, or 0 if unknown.</summary>
internal sealed record Answers(ServerId Server, Term Term, IReadOnlyList<Answer> Items, string ClusterId = "", long History = 0)
    : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>The largest command or query that fits into the server's frame, in bytes. It is 0 if that is unknown.</summary>
    public int MaxRequestBytes { get; init; }

    /// <summary>The size of a large message that follows this one, or 0. The connection looks silent until all of it has arrived.</summary>
    public int BytesAhead { get; init; }

    /// <summary>The number that the client must send back as <see cref="ClientMessage.Receipt"/>, or 0.</summary>
    public long Receipt { get; init; }

    /// <summary>Whether a result that several items have is serialized only once.</summary>
    public bool SharesResults { get; init; }

    /// <summary>Returns the message that tells the server that these answers have arrived, or null if it needs none.</summary>
    public ClientMessage? Confirm() => Receipt == 0 ? null : new ClientMessage { Receipt = Receipt };
}

/// <summary>A server's answer to the request with this id.</summary>
internal abstract record Answer(long Id)
{
    /// <summary>How long the request has waited for its admission. The client sizes its window by it.</summary>
    public TimeSpan QueueDelay { get; init; }

    /// <summary>An upper estimate of the serialized size. A character takes up to three bytes in UTF-8.</summary>
    public int SizeBytes => this switch
    {
        ResultAnswer { Result: { } result } => 32 + result.SizeBytes,
        NoResultAnswer none => 32 + (3 * none.Why.Length),
        FailureAnswer failed => 256 + (80 * failed.UnresponsiveMembers.Count) + (3 * (failed.Failure.Detail?.Length ?? 0)),
        _ => 32,
    };
}

/// <summary>
/// The result of a request. For a command, the index is 0 if the state machine refused the caller, so that the command never entered the
/// log.
/// </summary>
internal sealed record ResultAnswer(long Id, LogIndex Index, Payload? Result, SessionId? OpenedSession = null) : Answer(Id);

/// <summary>The request ran, but its result cannot be delivered.</summary>
internal sealed record NoResultAnswer(long Id, LogIndex Index, string Why, bool TimedOut = false) : Answer(Id)
{
    /// <summary>Whether the server ran out of memory, so that another attempt may succeed. It is not serialized.</summary>
    public bool LacksMemory { get; init; }
}

/// <summary>Tells the client that its blocking query is waiting at the server. The final answer follows later.</summary>
internal sealed record WaitingAnswer(long Id, TimeSpan AtMost) : Answer(Id);

/// <summary>The server will not answer an overdue request. Only the answer may be lost, so a command may be in the log.</summary>
internal sealed record LostAnswer(long Id) : Answer(Id);

internal sealed record FailureAnswer(
    long Id, RequestFailure Failure, string? LeaderAddress, IReadOnlyList<ServerId> UnresponsiveMembers) : Answer(Id)
{
    /// <summary>Whether the request was rejected to reduce the load. The client does not retry it, because that would add load.</summary>
    public bool IsShed { get; init; }

    public static FailureAnswer Rejected(Term term, RejectionReason reason) => new(0, new Rejection(term, null, reason), null, []);

    public static FailureAnswer Rejected(Term term, RejectionReason reason, string detail) =>
        new(0, new Rejection(term, null, reason) { Detail = detail }, null, []);
}

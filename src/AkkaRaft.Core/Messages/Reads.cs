namespace AkkaRaft.Core.Messages;

/// <summary>
/// Asks the leader for a read index, so that the sender can serve reads locally (dissertation, section 6.4). <paramref name="ReadContext"/>
/// identifies the request, and the reply echoes it.
/// </summary>
public sealed record ReadIndexRequest(ServerId From, ServerId To, Term Term, long ReadContext) : RaftMessage(From, To, Term);

/// <summary>
/// Answers a <see cref="ReadIndexRequest"/> once leadership is confirmed. <paramref name="ReadIndex"/> covers every entry that was
/// committed when the request arrived.
/// </summary>
public sealed record ReadIndexReply(ServerId From, ServerId To, Term Term, long ReadContext, LogIndex ReadIndex)
    : RaftMessage(From, To, Term);

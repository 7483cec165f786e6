namespace AkkaRaft.Core.Messages;

/// <summary>Tells the target of a leadership transfer to start an election immediately (dissertation, section 3.10).</summary>
public sealed record TimeoutNow(ServerId From, ServerId To, Term Term) : RaftMessage(From, To, Term);

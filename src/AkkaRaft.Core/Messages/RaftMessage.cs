namespace AkkaRaft.Core.Messages;

/// <summary>A one-way message between servers, with the sender's current term. A reply is a separate message and may be lost.</summary>
public abstract record RaftMessage(ServerId From, ServerId To, Term Term);

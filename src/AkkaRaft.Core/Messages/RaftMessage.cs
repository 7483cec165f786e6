namespace AkkaRaft.Core.Messages;

/// <summary>A one-way message between servers, with the sender's current term. A reply is a separate message and may be lost.</summary>
public abstract record RaftMessage(ServerId From, ServerId To, Term Term);

/// <summary>The version of the protocol between servers. Every message carries it.</summary>
public static class ProtocolVersion
{
    /// <summary>The version that this server sends, and the latest that it reads.</summary>
    public const int Current = 1;
}

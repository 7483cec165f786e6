namespace AkkaRaft.Core.Messages;

/// <summary>The version of the protocol between servers. Every message carries it.</summary>
internal static class ProtocolVersion
{
    /// <summary>The version that this server sends, and the latest that it reads.</summary>
    public const int Current = 3;

    /// <summary>The oldest version that this server reads.</summary>
    public const int Oldest = 3;
}

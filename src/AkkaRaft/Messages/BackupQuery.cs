using AkkaRaft.Core;

namespace AkkaRaft.Messages;

/// <summary>A backup request. It is sent as a query, but never reaches the state machine. The token identifies the backup.</summary>
internal abstract record BackupQuery(long Token) : IServerQuery
{
    /// <summary>
    /// Names the backup in a log. The token lets anyone read the backup. A small part of it is enough to tell one backup from the next.
    /// </summary>
    public string Label => $"(number {(byte)Token})";

    public sealed override string ToString() => $"{GetType().Name} {Label}";
}

internal sealed record TakeBackup(long Token) : BackupQuery(Token);

internal sealed record ReadBackup(long Token, long Offset, int Length) : BackupQuery(Token);

internal sealed record DropBackup(long Token) : BackupQuery(Token);

internal sealed record BackupTaken(LogIndex LastIncludedIndex, Term LastIncludedTerm) : IRaftWireMessage;

/// <summary>A part of a backup. <c>Checksum</c> is empty, except that a part at the end has the SHA-256 of the whole backup.</summary>
internal sealed record BackupPart(ReadOnlyMemory<byte> Data, string Checksum) : IRaftWireMessage
{
    public static readonly BackupPart Empty = new(ReadOnlyMemory<byte>.Empty, "");
}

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

internal sealed record BackupTaken(LogIndex LastIncludedIndex, Term LastIncludedTerm, long SizeBytes, string Checksum) : IRaftWireMessage;

internal sealed record BackupPart(ReadOnlyMemory<byte> Data) : IRaftWireMessage;

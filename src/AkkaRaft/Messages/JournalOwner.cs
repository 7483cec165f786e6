using AkkaRaft.Core;

namespace AkkaRaft.Messages;

/// <summary>A journal's first record. It is written again before each trim, so a trimmed journal still names its owner.</summary>
internal sealed record JournalOwner(string ClusterId, ServerId ServerId) : IRaftWireMessage
{
    public long Incarnation { get; init; }

    /// <summary>The sequence number up to which records may be missing. A later gap means data loss.</summary>
    public long TrimmedUpTo { get; init; }

    /// <summary>The format of the state machine that wrote the entries; 0 if it declares none.</summary>
    public int StateFormat { get; init; }
}

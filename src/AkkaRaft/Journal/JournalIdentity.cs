namespace AkkaRaft.Journal;

internal sealed class JournalIdentity(RaftSettings settings)
{
    public bool HasOwner { get; private set; }

    /// <summary>A random id of the data directory. Every message carries it, so it is persisted before the first is sent.</summary>
    public long Incarnation { get; private set; } = Random.Shared.NextInt64(1, long.MaxValue / 2);

    public void Recover(long incarnation) => (Incarnation, HasOwner) = (incarnation, true);

    public JournalOwner Record(long trimmedUpTo = 0) =>
        new(settings.ClusterId, settings.ServerId) { Incarnation = Incarnation, TrimmedUpTo = trimmedUpTo };
}

/// <summary>A journal's first record. It is written again before each trim, so a trimmed journal still names its owner.</summary>
internal sealed record JournalOwner(string ClusterId, ServerId ServerId) : IRaftWireMessage
{
    public long Incarnation { get; init; }

    /// <summary>Records up to this sequence number may be missing. A later gap means data loss.</summary>
    public long TrimmedUpTo { get; init; }
}

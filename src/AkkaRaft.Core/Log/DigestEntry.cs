namespace AkkaRaft.Core.Log;

/// <summary>Makes every server compute the digest of its state at this entry. The leader's follows in a <see cref="DigestEntry"/>.</summary>
internal sealed record CompareStates : EntryPayload
{
    /// <summary>The shared instance.</summary>
    public static readonly CompareStates Instance = new();

    /// <inheritdoc />
    public override int SizeBytes => 0;
}

/// <summary>Records the state from which a leader has answered its clients. A server that gets another digest halts at this entry.</summary>
/// <param name="Compared">The <see cref="CompareStates"/> entry at which the digest was computed. It has the same term as this one.</param>
/// <param name="Version">The version of the hash function. A server with another version ignores the entry.</param>
/// <param name="Value">The digest, in ASCII; empty if the leader could not compute it.</param>
internal sealed record DigestEntry(LogIndex Compared, int Version, string Value) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => sizeof(long) + sizeof(int) + Value.Length;

    /// <summary>Whether a server with this version of the hash function must get the same value.</summary>
    public bool IsComparableIn(int version) => Version == version && Value.Length > 0;
}

/// <summary>An operator lets the servers that have diverged before this entry take the leader's state.</summary>
internal sealed record Resync : EntryPayload
{
    /// <summary>The shared instance.</summary>
    public static readonly Resync Instance = new();

    /// <inheritdoc />
    public override int SizeBytes => 0;
}

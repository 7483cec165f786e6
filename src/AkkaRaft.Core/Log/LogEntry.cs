using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Log;

/// <summary>An entry of the replicated log (Raft paper, section 5.3).</summary>
public sealed record LogEntry(LogIndex Index, Term Term, EntryPayload Payload)
{
    /// <summary>An estimate for the index, the term and the framing.</summary>
    private const int OverheadBytes = 3 * sizeof(long);

    /// <summary>The size that counts against byte limits: the payload plus a fixed overhead.</summary>
    public int SizeBytes => Payload.SizeBytes + OverheadBytes;
}

/// <summary>The content of a log entry.</summary>
public abstract record EntryPayload
{
    private protected EntryPayload()
    {
    }

    /// <summary>The size that counts against batch and frame limits.</summary>
    public abstract int SizeBytes { get; }
}

/// <summary>The empty entry that a new leader appends, to learn which entries are committed (Raft paper, section 8).</summary>
public sealed record NoOp : EntryPayload
{
    /// <summary>The shared instance.</summary>
    public static readonly NoOp Instance = new();

    /// <inheritdoc />
    public override int SizeBytes => 0;
}

/// <summary>A serialized command for the state machine, opaque to the protocol.</summary>
/// <param name="SerializerId">The identifier of the serializer that wrote <paramref name="Data"/>.</param>
/// <param name="Manifest">The serializer's type hint; may be empty.</param>
/// <param name="Data">The serialized command.</param>
public sealed record Command(int SerializerId, string Manifest, ReadOnlyMemory<byte> Data) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => Data.Length + Manifest.Length + (2 * sizeof(int));

    /// <summary>Compares by content.</summary>
    public bool Equals(Command? other) =>
        other is not null && SerializerId == other.SerializerId && Manifest == other.Manifest && Data.Span.SequenceEqual(other.Data.Span);

    /// <inheritdoc />
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(SerializerId);
        hash.Add(Manifest);
        hash.AddBytes(Data.Span);
        return hash.ToHashCode();
    }
}

/// <summary>A membership change. It takes effect on a server as soon as it is appended (dissertation, section 4.1).</summary>
public sealed record ConfigurationChange(ClusterConfiguration Configuration) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => Configuration.SizeBytes;
}

/// <summary>Opens a client's session (dissertation, section 6.3).</summary>
/// <param name="Timeout">The session expires after this much replicated time without a command.</param>
/// <param name="Id">The session id. Null in older logs, where the entry's index is the id.</param>
public sealed record OpenSession(TimeSpan Timeout, SessionId? Id = null) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => 2 * sizeof(long);

    /// <summary>Returns the id of the session that this entry opens, given the entry's index.</summary>
    public SessionId IdAt(LogIndex index) => Id ?? new SessionId(index.Value);
}

/// <summary>Closes a client's session and discards its cached answers.</summary>
public sealed record CloseSession(SessionId SessionId) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => sizeof(long);
}

/// <summary>A command that is applied at most once, even if the log contains duplicates (dissertation, section 6.3).</summary>
/// <param name="SessionId">The session that it belongs to.</param>
/// <param name="Sequence">The command's number within the session, starting at 1. Retries use the same number.</param>
/// <param name="Acknowledged">The client has received all answers up to this sequence number.</param>
/// <param name="Command">The command.</param>
public sealed record SessionCommand(SessionId SessionId, long Sequence, long Acknowledged, Command Command) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => Command.SizeBytes + (3 * sizeof(long));
}

/// <summary>
/// Advances replicated time, the clock that all servers derive from the log and use to expire sessions and leases. A leader counts only the
/// time since its election, so this clock never runs faster than real time.
/// </summary>
/// <param name="Elapsed">The time since the leader's previous <c>TimeEntry</c>, or since its election.</param>
public sealed record TimeEntry(TimeSpan Elapsed) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => sizeof(long);
}

/// <summary>Skips an entry that the state machine cannot apply. Every server skips it, including on replay.</summary>
/// <param name="Skipped">The entry to skip. It is committed, and no server has applied it.</param>
public sealed record SkipEntry(LogIndex Skipped) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => sizeof(long);
}

/// <summary>Activates a version of the state machine's rules, which applies to all later entries.</summary>
/// <param name="Version">The version. Every member's code supports it.</param>
public sealed record ActivateRules(int Version) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => sizeof(int);
}

/// <summary>Makes every server compute the digest of its state at this entry, so that the digests can be compared.</summary>
public sealed record CompareStates : EntryPayload
{
    /// <summary>The shared instance.</summary>
    public static readonly CompareStates Instance = new();

    /// <inheritdoc />
    public override int SizeBytes => 0;
}

namespace AkkaRaft.Core;

/// <summary>A server's permanent name, unique within its cluster and compared ordinally. It also names the journal.</summary>
public readonly record struct ServerId(string Value) : IComparable<ServerId>
{
    /// <inheritdoc />
    public int CompareTo(ServerId other) => string.CompareOrdinal(Value, other.Value);

    /// <inheritdoc />
    public override string ToString() => Value;
}

/// <summary>Identifies a client session. Ids are positive and random, so they are not reused after a restore or recovery.</summary>
internal readonly record struct SessionId(long Value) : IComparable<SessionId>
{
    /// <inheritdoc />
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <inheritdoc />
    public override string ToString() => Value.ToString();
}

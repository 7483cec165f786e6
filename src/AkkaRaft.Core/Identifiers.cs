namespace AkkaRaft.Core;

/// <summary>A logical clock that increases with each election (Raft paper, section 5.1). The first election is in term 1.</summary>
public readonly record struct Term(long Value) : IComparable<Term>
{
    /// <summary>The term of a server that has never taken part in an election.</summary>
    public static readonly Term Zero = new(0);

    /// <summary>The following term.</summary>
    public Term Next => new(Value + 1);

    /// <inheritdoc />
    public int CompareTo(Term other) => Value.CompareTo(other.Value);

    /// <summary>Whether <paramref name="left"/> is the earlier term.</summary>
    public static bool operator <(Term left, Term right) => left.Value < right.Value;

    /// <summary>Whether <paramref name="left"/> is the later term.</summary>
    public static bool operator >(Term left, Term right) => left.Value > right.Value;

    /// <summary>Whether <paramref name="left"/> is not the later term.</summary>
    public static bool operator <=(Term left, Term right) => left.Value <= right.Value;

    /// <summary>Whether <paramref name="left"/> is not the earlier term.</summary>
    public static bool operator >=(Term left, Term right) => left.Value >= right.Value;

    /// <inheritdoc />
    public override string ToString() => Value.ToString();
}

/// <summary>A position in the log. The first entry has index 1; 0 is the position before it (Raft paper, figure 2).</summary>
public readonly record struct LogIndex(long Value) : IComparable<LogIndex>
{
    /// <summary>The position before the first entry.</summary>
    public static readonly LogIndex Zero = new(0);

    /// <summary>The following position.</summary>
    public LogIndex Next => new(Value + 1);

    /// <summary>The preceding position.</summary>
    public LogIndex Previous => new(Value - 1);

    /// <summary>The larger of two positions.</summary>
    public static LogIndex Max(LogIndex left, LogIndex right) => left.Value >= right.Value ? left : right;

    /// <summary>The smaller of two positions.</summary>
    public static LogIndex Min(LogIndex left, LogIndex right) => left.Value <= right.Value ? left : right;

    /// <inheritdoc />
    public int CompareTo(LogIndex other) => Value.CompareTo(other.Value);

    /// <summary>The position <paramref name="count"/> entries later.</summary>
    public static LogIndex operator +(LogIndex index, long count) => new(index.Value + count);

    /// <summary>The number of entries between two positions.</summary>
    public static long operator -(LogIndex left, LogIndex right) => left.Value - right.Value;

    /// <summary>Whether <paramref name="left"/> comes first.</summary>
    public static bool operator <(LogIndex left, LogIndex right) => left.Value < right.Value;

    /// <summary>Whether <paramref name="left"/> comes later.</summary>
    public static bool operator >(LogIndex left, LogIndex right) => left.Value > right.Value;

    /// <summary>Whether <paramref name="left"/> does not come later.</summary>
    public static bool operator <=(LogIndex left, LogIndex right) => left.Value <= right.Value;

    /// <summary>Whether <paramref name="left"/> does not come first.</summary>
    public static bool operator >=(LogIndex left, LogIndex right) => left.Value >= right.Value;

    /// <inheritdoc />
    public override string ToString() => Value.ToString();
}

/// <summary>A server's permanent name, unique within its cluster and compared ordinally. It also names the journal.</summary>
public readonly record struct ServerId(string Value) : IComparable<ServerId>
{
    /// <inheritdoc />
    public int CompareTo(ServerId other) => string.CompareOrdinal(Value, other.Value);

    /// <inheritdoc />
    public override string ToString() => Value;
}

/// <summary>Identifies a client session. Ids are positive and random, so they are not reused after a restore or recovery.</summary>
public readonly record struct SessionId(long Value) : IComparable<SessionId>
{
    /// <inheritdoc />
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <inheritdoc />
    public override string ToString() => Value.ToString();
}

/// <summary>Matches a client request to its reply. Ids are local to one server, and unique until it restarts.</summary>
public readonly record struct RequestId(long Value)
{
    /// <inheritdoc />
    public override string ToString() => $"#{Value}";
}

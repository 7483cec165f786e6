using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace AkkaRaft.Core;

/// <summary>A logical clock that increases with each election (Raft paper, section 5.1). The first election is in term 1.</summary>
public readonly record struct Term(long Value) : IComparable<Term>
{
    /// <summary>The term of a server that has never taken part in an election.</summary>
    public static readonly Term Zero = new(0);

    /// <summary>The following term.</summary>
    [JsonIgnore]
    [IgnoreDataMember]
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

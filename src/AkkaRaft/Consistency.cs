using AkkaRaft.Core;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>
/// How fresh a query's result must be. The default, <see cref="Linearizable"/>, is served by the leader. Any server can serve the other
/// levels.
/// </summary>
public readonly record struct Consistency
{
    private Consistency(ReadConsistency kind, TimeSpan maxAge, LogIndex index)
    {
        Kind = kind;
        MaxAge = maxAge;
        Index = index;
    }

    /// <summary>The leader answers. The result reflects every command committed before the request.</summary>
    public static Consistency Linearizable => default;

    /// <summary>Like <see cref="Linearizable"/>, but the contacted server answers, after getting a read index from the leader.</summary>
    public static Consistency LinearizableLocal => new(ReadConsistency.LinearizableLocal, default, default);

    /// <summary>
    /// The contacted server answers from its own state, which may be arbitrarily stale. This works without a leader or quorum, but a server
    /// that restarted during the outage has only its last snapshot.
    /// </summary>
    public static Consistency Local => new(ReadConsistency.Local, default, default);

    /// <summary>The consistency level.</summary>
    public ReadConsistency Kind { get; }

    /// <summary>How old the answer may be, for <see cref="Stale"/>.</summary>
    public TimeSpan MaxAge { get; }

    /// <summary>The entry that the result must reflect, for <see cref="AtIndex"/>.</summary>
    public LogIndex Index { get; }

    internal bool IsLocal => Kind != ReadConsistency.Linearizable;

    /// <summary>The contacted server answers. The result reflects every command committed at least <paramref name="maxAge"/> ago.</summary>
    /// <param name="maxAge">The maximum staleness. Must be positive.</param>
    public static Consistency Stale(TimeSpan maxAge)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(maxAge, TimeSpan.Zero);
        return new(ReadConsistency.Stale, maxAge, default);
    }

    /// <summary>
    /// The contacted server answers once it has applied the index. Pass <see cref="Committed{T}.Index"/> to read your writes.
    /// </summary>
    public static Consistency AtIndex(LogIndex index)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(index, LogIndex.Zero);
        return new(ReadConsistency.AtIndex, default, index);
    }

    /// <inheritdoc />
    public override string ToString() => Kind switch
    {
        ReadConsistency.LinearizableLocal => "linearizable-local",
        ReadConsistency.Local => "local",
        ReadConsistency.Stale => $"stale:{SettingsReader.ToText(MaxAge)}",
        ReadConsistency.AtIndex => $"index:{Index}",
        _ => "linearizable",
    };
}

namespace AkkaRaft.Benchmarks.TypedHost;

/// <summary>A line of JSON on the host's standard input. The host answers each with a <see cref="HostResult"/>.</summary>
/// <param name="Kind">What to do.</param>
/// <param name="Records">The number of seats.</param>
/// <param name="Callers">How many commands are in progress at once.</param>
/// <param name="Seconds">How long a load runs.</param>
/// <param name="Commands">How many seats are replaced.</param>
/// <param name="Guests">How many records each command of a load has in a list; 0 for a command without a list.</param>
internal sealed record HostOrder(OrderKind Kind, int Records = 0, int Callers = 0, double Seconds = 0, int Commands = 0, int Guests = 0);

internal enum OrderKind
{
    /// <summary>Only report the role and the last applied entry.</summary>
    Status,

    /// <summary>Reserve one seat, and keep trying until that succeeds.</summary>
    FirstWrite,

    /// <summary>Reserve each seat once.</summary>
    Fill,

    /// <summary>Reserve random seats.</summary>
    Load,

    /// <summary>Count the seats.</summary>
    Count,

    /// <summary>Reserve a number of random seats.</summary>
    Replace,

    /// <summary>Take a snapshot on this host.</summary>
    Snapshot,

    /// <summary>Reserve random seats for as long as a snapshot on this host takes.</summary>
    SnapshotUnderLoad,
}

internal sealed record HostResult
{
    public bool IsLeader { get; init; }

    public long LastApplied { get; init; }

    public int Records { get; init; }

    public long Commands { get; init; }

    /// <summary>Commands that were rejected or indeterminate.</summary>
    public long Failures { get; init; }

    public double Seconds { get; init; }

    public double LongestMilliseconds { get; init; }

    public double CommandsPerSecond => Seconds > 0 ? Commands / Seconds : 0;
}

using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Engine;

/// <summary>What the protocol needs to know about the state machine that a server runs. It does not change while the server runs.</summary>
internal sealed record StateMachineProfile
{
    /// <summary>The id of the state machine's build, or 0 if it is unknown.</summary>
    public long BuildId { get; init; }

    /// <summary>The default values that the build leaves out of what it stores, or null. The text is opaque to the protocol.</summary>
    public string? Defaults { get; init; }

    /// <summary>The mark that the server has found at its start.</summary>
    public AppliedMark Mark { get; init; }

    /// <summary>
    /// Whether a leader may skip a command that throws. If not, every exception halts the state machine.
    /// </summary>
    public bool FailsCommands { get; init; }

    /// <summary>The latest version of the state machine that the code supports.</summary>
    public int LatestVersion { get; init; } = 1;

    /// <summary>Whether a leader activates a new version of the state machine as soon as every member supports it.</summary>
    public bool ActivatesVersions { get; init; }

    /// <summary>
    /// How many voters there must be before a new version is activated. Raise it if a host adds members by itself: they cannot object to an
    /// activation before they have joined.
    /// </summary>
    public int MinVotersForActivation { get; init; } = 1;

    /// <summary>The latest <see cref="ClusterFormat"/> that this server may give its cluster, if all other members read it.</summary>
    public int MaxFormat { get; init; } = ClusterFormat.Base;

    /// <summary>The least time between two comparisons of the state; null if the state machine has no digest.</summary>
    public TimeSpan? ComparisonInterval { get; init; }

    /// <summary>Whether the state machine keeps its own digest, so that a comparison does not read the whole state.</summary>
    public bool HasCheapDigest { get; init; }

    /// <inheritdoc cref="Log.DigestEntry.Version" />
    public int DigestVersion { get; init; }

    /// <summary>Whether the state machine supports snapshots, and the server has a place for them.</summary>
    public bool TakesSnapshots { get; init; }

    /// <summary>Whether commands need <see cref="Log.LogEntry.Time"/>.</summary>
    public bool UsesTime { get; init; }

    /// <summary>The time between entries that advance the state machine's clock, while it has a deadline.</summary>
    public TimeSpan TimeEntryInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The names of the event handlers that this server runs while it is the leader.</summary>
    public IReadOnlyList<string> EventHandlers { get; init; } = [];

    /// <summary>The size of an event handler's backlog, in bytes, at which a leader holds back timers.</summary>
    public long MaxEventBacklogBytes { get; init; } = long.MaxValue;

    /// <summary>The age at which a leader discards an event that no handler needs.</summary>
    public TimeSpan MaxEventAge { get; init; } = TimeSpan.MaxValue;
}

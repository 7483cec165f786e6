using Akka.Actor;

namespace AkkaRaft.Node;

internal sealed class AwaitStarted
{
    public static readonly AwaitStarted Instance = new();
}

internal sealed record ServerStarted(Term Term);

/// <summary>The server stays stopped until an operator acts: its settings or its data are wrong, or an invariant is violated.</summary>
internal sealed record ServerRefused(Exception Cause);

/// <summary>The server failed and can be restarted.</summary>
internal sealed record ServerFailed(string Why, bool OfJournal);

internal sealed class StopGracefully
{
    public static readonly StopGracefully Instance = new();
}

internal sealed class PrepareToStop
{
    public static readonly PrepareToStop Instance = new();
}

internal sealed class ReadyToStop
{
    public static readonly ReadyToStop Instance = new();
}

internal sealed record TimerTick(RaftTimer Timer, long Generation);

internal sealed record ApplyEntries(Term Term, TimeSpan CommittedAt, IReadOnlyList<EntryToApply> Entries);

internal readonly record struct EntryToApply(LogEntry Entry, PendingProposal? Proposal);

internal sealed record EntriesApplied(LogIndex UpTo, bool NeedsTime, int Sessions)
{
    public int Rules { get; init; } = 1;

    /// <summary>The last command or restored snapshot; 0 while the state is still the initial one.</summary>
    public LogIndex LastCommand { get; init; }

    public LogIndex LastCompared { get; init; }

    public bool HasDigest { get; init; }
}

internal sealed record ServeQueries(Term Term, LogIndex ReadIndex, IReadOnlyList<PendingQuery> Queries);

internal sealed record AddDigest(IActorRef Client, StatusAnswer Answer);

internal sealed record StateBegins(ClusterConfiguration Configuration);

internal sealed record CaptureState(LogIndex AtLeast, IActorRef Store);

/// <summary>The state machine does not support snapshots.</summary>
internal sealed class StateNotCaptured : ISnapshotOutcome
{
    public static readonly StateNotCaptured Instance = new();
}

internal sealed record RestoreState(SnapshotMetadata Snapshot);

internal sealed record ReinstallState(string Source, LogIndex DifferedAt);

using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Replicated;

/// <summary>A <see cref="ReplicatedState{TAnswer}"/> at one log index, without the user's state. A snapshot stores all of it.</summary>
/// <typeparam name="TAnswer">The type of a command's answer.</typeparam>
/// <param name="LastIncludedIndex">The last applied entry.</param>
/// <param name="LastIncludedTerm">The term of that entry.</param>
/// <param name="Configuration">The configuration at that entry.</param>
/// <param name="Sessions">The client sessions.</param>
internal sealed record ReplicatedCapture<TAnswer>(
    LogIndex LastIncludedIndex, Term LastIncludedTerm, ClusterConfiguration Configuration, SessionsCapture<TAnswer> Sessions)
{
    /// <summary>The active version of the state machine.</summary>
    public int StateMachineVersion { get; init; } = 1;

    /// <summary>The state machine's own clock.</summary>
    public TimeSpan StateMachineTime { get; init; }

    /// <summary>The entries that were skipped by a decision that comes after the last applied entry.</summary>
    public IReadOnlyList<LogIndex> Skipped { get; init; } = [];

    /// <summary>The highest entry whose decision has been applied, or 0.</summary>
    public LogIndex LastDecided { get; init; }

    /// <summary>The last entry whose timer was skipped, or 0. See <see cref="StateSummary.LastFailedTimer"/>.</summary>
    public LogIndex LastFailedTimer { get; init; }

    /// <summary>The no-op of the leader that appended the last applied entry.</summary>
    public NoOp Leader { get; init; } = NoOp.Instance;

    /// <summary>The time, timers and events.</summary>
    public ContextCapture Context { get; init; } = ContextCapture.Empty;
}

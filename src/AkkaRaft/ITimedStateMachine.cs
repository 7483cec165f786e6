using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>
/// A state machine that uses replicated time: a clock that the leader advances by appending time entries to the log. All servers see the
/// same time at the same index. The clock never runs faster than real time, and stops while there is no leader, so nothing expires early.
/// </summary>
/// <remarks>
/// This suits leases, which must not expire during an outage. It costs two entries per second while <see cref="NeedsTime"/> is true. For
/// anything else, use the timers of <see cref="IWithContext"/>. So must a <see cref="StateMachine{TState, TCommand, TQuery}"/>, because
/// <see cref="AdvanceTime"/> cannot reach its state.
/// </remarks>
internal interface ITimedStateMachine : IStateMachine
{
    /// <summary>Whether the state has a pending deadline. Time entries are appended only while they are needed.</summary>
    bool NeedsTime { get; }

    /// <summary>Advances the replicated time.</summary>
    /// <param name="index">The log index of the time entry.</param>
    /// <param name="now">The replicated time since the cluster was formed. It never decreases.</param>
    void AdvanceTime(LogIndex index, TimeSpan now);
}

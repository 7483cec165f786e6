namespace AkkaRaft;

/// <summary>
/// A state machine whose state can need an operator, such as one that refuses commands because it is full.
/// <see cref="StateMachine{TState, TCommand, TQuery}"/> implements this interface.
/// </summary>
internal interface IAlarmStateMachine : IStateMachine
{
    /// <summary>
    /// What is wrong and what to do, or null. The server reports it as the problem <see cref="ProblemKind.Alarm"/>, and keeps serving. This
    /// property is read on the state machine's thread after each batch of entries, so it must be quick, and must not change the state.
    /// </summary>
    string? Alarm { get; }
}

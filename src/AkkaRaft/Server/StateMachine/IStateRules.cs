using AkkaRaft.Core;

namespace AkkaRaft.Server.StateMachine;

/// <summary>
/// A <see cref="StateMachine{TState, TCommand, TQuery}"/> as a function of a state that is kept elsewhere, so that one instance serves many
/// entities. All members follow the active version of the rules, which also decides the state's type.
/// </summary>
internal interface IStateRules : IWithContext, IVersionedStateMachine
{
    Type StateType { get; }

    /// <summary>The initial state of the first version of the rules. Copy it before use.</summary>
    object? Initial { get; }

    /// <summary>Returns a copy that later commands cannot change.</summary>
    object? Copy(object? state);

    (object? State, object? Result) Apply(LogIndex index, object? state, object command);

    object? Query(object? state, object query);

    /// <summary>Turns a state of the previous version of the rules into one of the active version.</summary>
    object? Migrate(object? state);

    object? BeginHistory(object? state, HistoryStart history);
}

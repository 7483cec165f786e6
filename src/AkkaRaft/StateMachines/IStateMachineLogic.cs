using AkkaRaft.Core;

namespace AkkaRaft.StateMachines;

/// <summary>
/// One of the user's <see cref="StateMachine{TState, TCommand, TQuery}"/> classes, as a function of a state that is kept elsewhere.
/// <see cref="VersionChain"/> selects the class of the active version.
/// </summary>
internal interface IStateMachineLogic
{
    /// <summary>The class of the earlier versions, which has another type of state; null for the first class.</summary>
    IStateMachineLogic? Previous { get; }

    /// <summary>The first version that this class serves.</summary>
    int FirstVersion { get; }

    Type Class { get; }

    Type StateType { get; }

    /// <summary>The initial state. Only the first class has one.</summary>
    object? Initial { get; }

    void UseContext(IStateMachineContext context);

    void UseVersion(int version);

    (object? State, object? Result) Apply(LogIndex index, object? state, object command);

    object? Query(object? state, object query);

    /// <summary>Turns a state of the version before into one of this version.</summary>
    object? Migrate(object? state, int version);

    object? BeginHistory(object? state, HistoryStart history);

    string? AlarmOf(object? state);

    /// <summary>Copies the mutable parts of a state, if that is possible without JSON.</summary>
    bool TryCopy(object? state, out object? copy);
}

/// <summary>A state machine whose logic can serve states that it does not hold itself.</summary>
internal interface IHasVersions : IVersionedStateMachine
{
    VersionChain Versions { get; }
}

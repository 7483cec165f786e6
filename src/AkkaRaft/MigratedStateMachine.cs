using AkkaRaft.StateMachines;

namespace AkkaRaft;

/// <summary>
/// A state machine whose state has another type than before. The previous class keeps running until its successor's version is activated,
/// and still reads the snapshots and backups from before that. So neither class needs to know the other's shape, except for
/// <see cref="Migrate(TOldState)"/>.
/// </summary>
/// <typeparam name="TOldState">The state of the previous class.</typeparam>
/// <typeparam name="TState">The new state.</typeparam>
/// <typeparam name="TCommand">The base type of the commands.</typeparam>
/// <typeparam name="TQuery">The base type of the queries.</typeparam>
public abstract class MigratedStateMachine<TOldState, TState, TCommand, TQuery> : StateMachine<TState, TCommand, TQuery>
{
    private readonly int _firstVersion;
    private readonly string _name;
    private readonly IStateMachineLogic _previous;

    /// <summary>Creates the state machine.</summary>
    /// <param name="previous">
    /// A new instance of the previous class, which may itself be migrated. Do not change its behavior any more.
    /// </param>
    protected MigratedStateMachine(StateMachine<TOldState, TCommand, TQuery> previous)
    {
        ArgumentNullException.ThrowIfNull(previous);
        _previous = previous.OwnLogic;
        _firstVersion = previous.LatestVersion + 1;
        _name = previous.StateMachineName;
    }

    /// <summary>
    /// The latest version of the state machine that this code supports. By default, it is one more than that of the previous class.
    /// </summary>
    public override int LatestVersion => _firstVersion;

    /// <summary>
    /// The name that backups carry. It is the name of the previous class, so that the backups of that class can be restored.
    /// </summary>
    public override string StateMachineName => _name;

    private protected override IStateMachineLogic Previous => _previous;

    private protected override int FirstVersion => _firstVersion;

    /// <summary>Converts the state, at the entry that activates the new version. It can start timers and publish events.</summary>
    /// <param name="state">The last state of the previous class. In a new cluster, this is its initial state.</param>
    public abstract TState Migrate(TOldState state);

    private protected override TState StateBefore(int version, object? state) =>
        version == _firstVersion ? Migrate((TOldState)state!) : (TState)state!;
}

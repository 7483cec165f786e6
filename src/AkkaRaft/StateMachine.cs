using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire.Json;

namespace AkkaRaft;

/// <summary>Declares the result type of a command or query, so that <see cref="RaftClient"/> can return a typed result.</summary>
/// <typeparam name="TResult">Any type that System.Text.Json can serialize, or that is bound to an Akka serializer.</typeparam>
public interface IReturns<TResult>;

/// <summary>
/// A state machine written as a function: it takes a state and a command, and returns the next state and a result. AkkaRaft handles
/// serialization, snapshots and digests. Keep all data in the state or in tables: fields of your class are not replicated.
/// </summary>
/// <typeparam name="TState">
/// The state. Snapshots are written in the background, but commands wait while the mutable parts of the state are copied.
/// </typeparam>
/// <typeparam name="TCommand">The base type of the commands. It must list its subtypes with <c>[JsonDerivedType]</c>.</typeparam>
/// <typeparam name="TQuery">The base type of the queries. It must list its subtypes with <c>[JsonDerivedType]</c>.</typeparam>
public abstract class StateMachine<TState, TCommand, TQuery>
    : IStateMachine<TCommand, TQuery>, ISnapshotStateMachine, IVersionedStateMachine, IHistoryStateMachine, IWithContext,
        IAlarmStateMachine, ICheckedStateMachine, IHasVersions
{
    private readonly object? _initial;
    private IStateMachineContext? _context;

    /// <summary>Creates the state machine in its initial state.</summary>
    /// <param name="initial">The initial state. It is copied.</param>
    /// <exception cref="SerializationException">The state would not survive a JSON round trip.</exception>
    protected StateMachine(TState initial)
        : this()
    {
        try
        {
            _initial = StateJson.CopyExactly(initial, typeof(TState));
        }
        catch (UnrestorableStateException refusal)
        {
            throw new SerializationException($"The initial state cannot be stored as JSON: {refusal.Message}", refusal.InnerException);
        }
    }

    /// <summary>
    /// Creates the state machine without a state, for a <see cref="MigratedStateMachine{TOldState, TState, TCommand, TQuery}"/>, which gets
    /// its state later.
    /// </summary>
    private protected StateMachine()
    {
        JsonShape.Check(typeof(TState));
        InitializeStaticFields(GetType());
    }

    /// <inheritdoc />
    public virtual int LatestVersion => 1;

    /// <inheritdoc />
    public virtual string StateMachineName => GetType().Name;

    /// <summary>
    /// Whether a server reads each snapshot and backup back, and compares it with the state, before it keeps the file. That happens in the
    /// background, and needs memory for a second state. A state of plain records skips it. Return false only if a second state does
    /// not fit.
    /// </summary>
    public virtual bool VerifiesSnapshots => true;

    /// <summary>The version of the state machine that is active. In a replay it is the version that was active at the time.</summary>
    protected int StateMachineVersion { get; private set; } = 1;

    /// <summary>
    /// The log index of the command that is being applied. It is unique and increases, so it can serve as an id. A restored or recovered
    /// cluster reuses indexes; see <see cref="BeginHistory"/>.
    /// </summary>
    protected LogIndex Index { get; private set; }

    /// <inheritdoc cref="IStateMachineContext.Now" />
    protected DateTimeOffset Now => Context.Now;

    /// <inheritdoc cref="IStateMachineContext.Timers" />
    protected IStateMachineTimers Timers => Context.Timers;

    /// <summary>
    /// In a region, the id of the entity whose state is passed to <see cref="Apply"/>, <see cref="Query"/>, <see cref="Migrate"/> or
    /// <see cref="BeginHistory"/>. <see cref="Accepts"/> and <see cref="VersionFor"/> have no entity.
    /// </summary>
    /// <exception cref="InvalidOperationException">The state machine does not run as an entity.</exception>
    protected string EntityId => Entity.Entity;

    IStateMachineContext IWithContext.Context
    {
        get => Context;
        set => Versions.UseContext(value);
    }

    bool IStateMachine.ApplyIsAtomic => !Versions.IsMutable;

    string? IAlarmStateMachine.Alarm => Held.Alarm;

    VersionChain IHasVersions.Versions => Versions;

    /// <summary>The logic of this class alone, without those of the classes that it was migrated from.</summary>
    internal IStateMachineLogic OwnLogic => field ??= new Adapter(this);

    /// <inheritdoc cref="IStateMachineLogic.Previous" />
    private protected virtual IStateMachineLogic? Previous => null;

    /// <inheritdoc cref="IStateMachineLogic.FirstVersion" />
    private protected virtual int FirstVersion => 1;

    private VersionChain Versions => field ??= new VersionChain(OwnLogic);

    /// <summary>The state, if this instance runs as a single group. A region uses only its logic.</summary>
    private SingleState Held => field ??= new SingleState(Versions);

    private IStateMachineContext Context => _context ?? throw new InvalidOperationException(
        $"{GetType().Name} is not running in a server, so it has no time, timers, events or tables. Test it with RaftTestKit, or set"
        + $" {nameof(IWithContext)}.{nameof(IWithContext.Context)}.");

    private IEntityContext Entity => _context as IEntityContext ?? throw new InvalidOperationException(
        $"{GetType().Name} has no entity here. EntityId and DeleteEntity work in a region, in the methods that get a state. In a spec,"
        + $" create the state machine with RaftEntity.ForSpec(\"id\", new {GetType().Name}()).");

    /// <summary>
    /// Applies a committed command. Report expected failures in the result. An exception fails only the command. If the state is mutable,
    /// every server must then rebuild it from its last snapshot and the log.
    /// </summary>
    /// <param name="state">The current state.</param>
    /// <param name="command">The deserialized command.</param>
    /// <returns>The next state, and the result that the command declares with <see cref="IReturns{TResult}"/>.</returns>
    public abstract (TState State, object? Result) Apply(TState state, TCommand command);

    /// <summary>Answers a query. An exception fails only the query.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="query">The query.</param>
    /// <returns>The result that the query declares with <see cref="IReturns{TResult}"/>.</returns>
    public abstract object? Query(TState state, TQuery query);

    /// <inheritdoc />
    public virtual Acceptance Accepts(TCommand command) => Acceptance.Yes;

    /// <inheritdoc cref="IVersionedStateMachine.VersionFor" />
    public virtual int VersionFor(TCommand command) => 1;

    /// <summary>Adjusts the state when a restored or recovered cluster begins. Override it if the state issues unique numbers.</summary>
    /// <param name="state">The restored state.</param>
    /// <param name="history">The new history. Pass your counters to <see cref="HistoryStart.ContinueAfter"/>.</param>
    /// <returns>The next state.</returns>
    public virtual TState BeginHistory(TState state, HistoryStart history) => state;

    /// <summary>
    /// Changes the state at the entry that activates a version of the state machine. It can start timers and publish events.
    /// </summary>
    /// <param name="state">The state as the earlier version left it.</param>
    /// <param name="version">The version that begins. This method is called once for each version after the first.</param>
    /// <returns>The next state.</returns>
    public virtual TState Migrate(TState state, int version) => state;

    /// <summary>
    /// Says what is wrong with a state and what to do, or returns null. The server reports it as <see cref="ProblemKind.Alarm"/>, and
    /// keeps serving. It asks after each batch of entries, so this must be quick. A region does not call
    /// it for its entities.
    /// </summary>
    /// <param name="state">The current state.</param>
    public virtual string? AlarmOf(TState state) => null;

    /// <inheritdoc cref="IStateMachineContext.Publish" />
    protected void Publish(object @event) => Context.Publish(@event);

    /// <inheritdoc cref="IStateMachineContext.Open" />
    protected TableRows<TKey, TValue> Open<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull => Context.Open(table);

    /// <summary>
    /// In a region, deletes the entity when <see cref="Apply"/>, <see cref="Migrate"/> or <see cref="BeginHistory"/> returns. The returned
    /// state is dropped, and all timers of the entity are canceled, also those that this command starts. The result and the events are
    /// delivered as usual. If the method throws, nothing is deleted. A later command finds the initial state.
    /// </summary>
    /// <exception cref="InvalidOperationException">The state machine does not run as an entity, or is answering a query.</exception>
    protected void DeleteEntity() => Entity.Delete();

    /// <summary>Returns the state with which a version of the state machine begins.</summary>
    private protected virtual TState StateBefore(int version, object? state) => (TState)state!;

    object? IStateMachine<TCommand, TQuery>.Apply(LogIndex index, TCommand command) => Held.Apply(index, command!);

    object? IStateMachine<TCommand, TQuery>.Query(TQuery query) => Held.Query(query!);

    int IVersionedStateMachine.VersionFor(object command) => VersionFor((TCommand)command);

    void IVersionedStateMachine.UseVersion(int version) => Versions.Use(version);

    void IVersionedStateMachine.Migrate(int version) => Held.Migrate(version);

    void IHistoryStateMachine.BeginHistory(LogIndex index, HistoryStart history) => Held.BeginHistory(history);

    IStateCapture ISnapshotStateMachine.Capture() => Held.Capture();

    void ISnapshotStateMachine.Restore(Stream source) => Held.Restore(source);

    ICheckedCapture ICheckedStateMachine.CaptureChecked() => Held.CaptureChecked();

    /// <summary>
    /// Creates the tables that the user's class declares, so that a mistake in one stops the start. .NET would wait for their first use,
    /// and then fail each command.
    /// </summary>
    private static void InitializeStaticFields(Type type)
    {
        try
        {
            RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        }
        catch (TypeInitializationException failure) when (failure.InnerException is { } cause)
        {
            ExceptionDispatchInfo.Throw(cause);
        }
    }

    /// <summary>Calls the user's typed methods with untyped states.</summary>
    private sealed class Adapter(StateMachine<TState, TCommand, TQuery> user) : IStateMachineLogic
    {
        public IStateMachineLogic? Previous => user.Previous;

        public int FirstVersion => user.FirstVersion;

        public Type Class => user.GetType();

        public Type StateType => typeof(TState);

        public object? Initial => user._initial;

        public void UseContext(IStateMachineContext context) => user._context = context;

        public void UseVersion(int version) => user.StateMachineVersion = version;

        public (object? State, object? Result) Apply(LogIndex index, object? state, object command)
        {
            user.Index = index;
            return user.Apply((TState)state!, (TCommand)command);
        }

        public object? Query(object? state, object query) => user.Query((TState)state!, (TQuery)query);

        public object? Migrate(object? state, int version) => user.Migrate(user.StateBefore(version, state), version);

        public object? BeginHistory(object? state, HistoryStart history) => user.BeginHistory((TState)state!, history);

        public string? AlarmOf(object? state) => user.AlarmOf((TState)state!);

        public bool TryCopy(object? state, out object? copy)
        {
            var isCopied = StateCopy.TryCopy((TState)state!, out var typed);
            copy = typed;
            return isCopied;
        }
    }
}

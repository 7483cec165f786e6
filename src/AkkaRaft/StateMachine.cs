using System.Runtime.Serialization;
using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Server.StateMachine;
using AkkaRaft.Wire.Json;

namespace AkkaRaft;

/// <summary>Declares the result type of a command or query, so that <see cref="RaftClient"/> can return a typed result.</summary>
/// <typeparam name="TResult">Any type that System.Text.Json can serialize, or that is bound to an Akka serializer.</typeparam>
public interface IReturns<TResult>;

/// <summary>
/// A state machine written as a function: it takes a state and a command, and returns the next state and a result. AkkaRaft handles
/// serialization, snapshots and digests. Keep all data in the state: fields of your class are not replicated.
/// </summary>
/// <typeparam name="TState">
/// The state. Snapshots are written in the background, but commands wait while the mutable parts of the state are copied.
/// </typeparam>
/// <typeparam name="TCommand">The base type of the commands. It must list its subtypes with <c>[JsonDerivedType]</c>.</typeparam>
/// <typeparam name="TQuery">The base type of the queries. It must list its subtypes with <c>[JsonDerivedType]</c>.</typeparam>
public abstract class StateMachine<TState, TCommand, TQuery>
    : IStateMachine<TCommand, TQuery>, ISnapshotStateMachine, IVersionedStateMachine, IHistoryStateMachine, IWithContext,
        ICheckedStateMachine, IStateRules
{
    private IStateMachineContext? _context;
    private TState _state;

    /// <summary>Creates the state machine in its initial state.</summary>
    /// <param name="initial">The initial state. It is copied.</param>
    /// <exception cref="SerializationException">The state would not survive a JSON round trip.</exception>
    protected StateMachine(TState initial)
    {
        JsonShape.Check(typeof(TState));
        if (StateCheck.ProblemOf(initial, typeof(TState)) is { } problem)
        {
            throw new SerializationException($"The initial state cannot be stored as JSON: {problem}");
        }

        _state = Read(Write(initial));
    }

    /// <summary>For a <see cref="MigratedStateMachine{TOldState, TState, TCommand, TQuery}"/>, which gets its state later.</summary>
    private protected StateMachine()
    {
        JsonShape.Check(typeof(TState));
        _state = default!;
    }

    /// <inheritdoc />
    public virtual int LatestRulesVersion => 1;

    /// <inheritdoc />
    public virtual string StateMachineName => GetType().Name;

    /// <summary>The version of the rules that is active. In a replay it is the version that was active at the time.</summary>
    protected int RulesVersion { get; private set; } = 1;

    /// <summary>
    /// The log index of the command that is being applied. It is unique and increases, so it can serve as an id. A restored or recovered
    /// cluster reuses indexes; see <see cref="BeginHistory"/>.
    /// </summary>
    protected LogIndex Index { get; private set; }

    /// <inheritdoc cref="IStateMachineContext.Now" />
    protected DateTimeOffset Now => Context.Now;

    /// <inheritdoc cref="IStateMachineContext.Timers" />
    protected IStateMachineTimers Timers => Context.Timers;

    IStateMachineContext IWithContext.Context
    {
        get => Context;
        set => UseContext(value);
    }

    bool IStateMachine.ApplyIsAtomic => Deputy?.ApplyIsAtomic ?? !JsonShape.Check(typeof(TState)).IsMutable;

    Type IStateRules.StateType => DeputyRules?.StateType ?? typeof(TState);

    object? IStateRules.Initial => DeputyRules is { } deputy ? deputy.Initial : _state;

    internal TState CurrentState => _state;

    /// <summary>The state machine of earlier rules, while they are active. It then does all the work that depends on the state.</summary>
    private protected virtual IStateMachine<TCommand, TQuery>? Deputy => null;

    private IStateRules? DeputyRules => Deputy as IStateRules;

    private IStateMachineContext Context => _context ?? throw new InvalidOperationException(
        $"{GetType().Name} is not running in a server, so it has no time, timers or events. Test it with RaftTestKit, or set"
        + $" {nameof(IWithContext)}.{nameof(IWithContext.Context)}.");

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

    /// <inheritdoc cref="IVersionedStateMachine.RulesFor" />
    public virtual int RulesFor(TCommand command) => 1;

    /// <summary>Called when a restored or recovered cluster begins. Override it if the state issues unique numbers.</summary>
    /// <param name="state">The restored state.</param>
    /// <param name="history">The new history. Pass your counters to <see cref="HistoryStart.ContinueAfter"/>.</param>
    /// <returns>The next state.</returns>
    public virtual TState BeginHistory(TState state, HistoryStart history) => state;

    /// <summary>Changes the state at the entry that activates a version of the rules. It can start timers and publish events.</summary>
    /// <param name="state">The state as the earlier rules left it.</param>
    /// <param name="version">The version that begins. This method is called once for each version after the first.</param>
    /// <returns>The next state.</returns>
    public virtual TState Migrate(TState state, int version) => state;

    /// <inheritdoc cref="IStateMachineContext.Publish" />
    protected void Publish(object @event) => Context.Publish(@event);

    private protected virtual void UseContext(IStateMachineContext context) => _context = context;

    private protected virtual void UseRules(int version) => RulesVersion = version;

    /// <summary>Returns the state with which a version of the rules begins.</summary>
    private protected virtual TState StateBefore(int version) => _state;

    /// <summary>The same for a state that is kept elsewhere.</summary>
    private protected virtual TState StateBefore(int version, object? state) => (TState)state!;

    void IHistoryStateMachine.BeginHistory(LogIndex index, HistoryStart history)
    {
        if (Deputy is IHistoryStateMachine deputy)
        {
            deputy.BeginHistory(index, history);
            return;
        }

        _state = BeginHistory(_state, history);
    }

    object? IStateMachine<TCommand, TQuery>.Apply(LogIndex index, TCommand command)
    {
        if (Deputy is { } deputy)
        {
            return deputy.Apply(index, command);
        }

        Index = index;
        (_state, var result) = Apply(_state, command);
        return result;
    }

    object? IStateMachine<TCommand, TQuery>.Query(TQuery query) => Deputy is { } deputy ? deputy.Query(query) : Query(_state, query);

    int IVersionedStateMachine.RulesFor(object command) => RulesFor((TCommand)command);

    void IVersionedStateMachine.UseRules(int version) => UseRules(version);

    void IVersionedStateMachine.Migrate(int version)
    {
        if (Deputy is IVersionedStateMachine deputy)
        {
            deputy.Migrate(version);
            return;
        }

        _state = Migrate(StateBefore(version), version);
    }

    IStateCapture ISnapshotStateMachine.Capture()
    {
        if (Deputy is ISnapshotStateMachine deputy)
        {
            return deputy.Capture();
        }

        // An immutable state is its own copy.
        return StateCopy.TryCopy(_state, out var copy) ? new Unchanging(copy) : new Serialized(Write(_state));
    }

    void ISnapshotStateMachine.Restore(Stream source)
    {
        if (Deputy is ISnapshotStateMachine deputy)
        {
            deputy.Restore(source);
            return;
        }

        _state = DeepStack.Run(() => JsonSerializer.Deserialize<TState>(source, RaftJson.States)!);
    }

    Func<string?> ICheckedStateMachine.BeginCheck()
    {
        if (Deputy is ICheckedStateMachine deputy)
        {
            return deputy.BeginCheck();
        }

        var state = _state;
        if (!JsonShape.Check(typeof(TState)).IsMutable)
        {
            return () => StateCheck.ProblemOf(state, typeof(TState));
        }

        var problem = StateCheck.ProblemOf(state, typeof(TState));
        return () => problem;
    }

    object? IStateRules.Copy(object? state)
    {
        if (DeputyRules is { } deputy)
        {
            return deputy.Copy(state);
        }

        return StateCopy.TryCopy((TState)state!, out var copy) ? copy : Read(Write((TState)state!));
    }

    (object? State, object? Result) IStateRules.Apply(LogIndex index, object? state, object command)
    {
        if (DeputyRules is { } deputy)
        {
            return deputy.Apply(index, state, command);
        }

        Index = index;
        return Apply((TState)state!, (TCommand)command);
    }

    object? IStateRules.Query(object? state, object query) =>
        DeputyRules is { } deputy ? deputy.Query(state, query) : Query((TState)state!, (TQuery)query);

    object? IStateRules.Migrate(object? state) =>
        DeputyRules is { } deputy ? deputy.Migrate(state) : Migrate(StateBefore(RulesVersion, state), RulesVersion);

    object? IStateRules.BeginHistory(object? state, HistoryStart history) =>
        DeputyRules is { } deputy ? deputy.BeginHistory(state, history) : BeginHistory((TState)state!, history);

    private static byte[] Write(TState state) => DeepStack.Run(() => JsonSerializer.SerializeToUtf8Bytes(state, RaftJson.States));

    private static TState Read(byte[] json) => DeepStack.Run(() => JsonSerializer.Deserialize<TState>(json, RaftJson.States)!);

    private sealed class Unchanging(TState state) : IStateCapture, IStateDigest
    {
        public string Digest => $"{ValueDigest.Of(state, typeof(TState)):x32}";

        public void WriteTo(Stream target) => DeepStack.Run(() => JsonSerializer.Serialize(target, state, RaftJson.States));
    }

    private sealed class Serialized(byte[] json) : IStateCapture, IStateDigest
    {
        public string Digest => $"{ValueDigest.Of(Read(json), typeof(TState)):x32}";

        public void WriteTo(Stream target) => target.Write(json);
    }
}

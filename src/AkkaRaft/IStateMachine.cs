namespace AkkaRaft;

/// <summary>
/// The replicated state. Every server applies the same commands in the same order, and must reach the same state: do not use clocks,
/// random numbers or I/O. Start with <see cref="StateMachine{TState, TCommand, TQuery}"/>, or with
/// <see cref="IStateMachine{TCommand, TQuery}"/> for a large mutable state.
/// </summary>
/// <remarks>One thread at a time calls <see cref="Apply"/> and <see cref="Query"/>.</remarks>
public interface IStateMachine
{
    /// <summary>The base type of the commands. Other commands are rejected before they enter the log.</summary>
    Type CommandType => typeof(object);

    /// <summary>The base type of the queries.</summary>
    Type QueryType => typeof(object);

    /// <summary>
    /// Applies a committed command. Report expected failures in the result, because an exception halts the state machine
    /// (<see cref="StateMachineFailure"/>).
    /// </summary>
    /// <param name="index">The command's log index. It increases from call to call, with gaps.</param>
    /// <param name="command">The deserialized command.</param>
    /// <returns>The result for the client.</returns>
    object? Apply(LogIndex index, object command);

    /// <summary>Checks a command before it enters the log. It runs on another thread, so it must not read the state.</summary>
    /// <param name="command">The deserialized command.</param>
    Acceptance Accepts(object command) => Acceptance.Yes;

    /// <summary>Answers a query without changing the state. An exception fails only the query.</summary>
    /// <param name="query">The deserialized query.</param>
    /// <returns>The result for the client.</returns>
    object? Query(object query);
}

/// <summary>A state machine with typed commands and queries. Requests of other types never reach it.</summary>
/// <typeparam name="TCommand">
/// The base type of the commands. It must list its subtypes with <c>[JsonDerivedType]</c>, or have an Akka serializer.
/// </typeparam>
/// <typeparam name="TQuery">The base type of the queries. The same requirement applies.</typeparam>
public interface IStateMachine<TCommand, TQuery> : IStateMachine
{
    Type IStateMachine.CommandType => typeof(TCommand);

    Type IStateMachine.QueryType => typeof(TQuery);

    /// <inheritdoc cref="IStateMachine.Apply" />
    object? Apply(LogIndex index, TCommand command);

    /// <inheritdoc cref="IStateMachine.Accepts" />
    Acceptance Accepts(TCommand command) => Acceptance.Yes;

    /// <inheritdoc cref="IStateMachine.Query" />
    object? Query(TQuery query);

    object? IStateMachine.Apply(LogIndex index, object command) => Apply(index, (TCommand)command);

    Acceptance IStateMachine.Accepts(object command) => Accepts((TCommand)command);

    object? IStateMachine.Query(object query) => Query((TQuery)query);
}

/// <summary>Whether a command may enter the log.</summary>
public readonly record struct Acceptance
{
    /// <summary>Accepts the command.</summary>
    public static Acceptance Yes => default;

    /// <summary>Why the command is rejected; null if it is accepted.</summary>
    public string? Reason { get; private init; }

    /// <summary>Rejects the command.</summary>
    /// <param name="reason">The text for the client's <see cref="ProposalRejectedException"/>.</param>
    public static Acceptance No(string reason) => new() { Reason = reason ?? throw new ArgumentNullException(nameof(reason)) };
}

/// <summary>
/// A state machine with versioned rules, which are the logic that applies commands. Once every member's code supports a new version, all
/// servers switch to it at the same log entry. A replay applies each entry with the version that was active when the entry was committed.
/// </summary>
public interface IVersionedStateMachine : IStateMachine
{
    /// <summary>
    /// The latest version of the rules that this code supports; the first version is 1. Support all earlier versions too: they are needed
    /// until the new version is active, and to replay older entries.
    /// </summary>
    int LatestRules { get; }

    /// <summary>Switches to the given version of the rules for all later commands. Also called after a snapshot is restored.</summary>
    /// <param name="version">The version; never greater than <see cref="LatestRules"/>.</param>
    void UseRules(int version);

    /// <summary>
    /// The version of the rules that a command requires. Until that version is active, the command is rejected before it enters the log.
    /// Any thread can call this, so the result must depend only on the command.
    /// </summary>
    int RulesFor(object command) => 1;
}

/// <summary>
/// Provides the hash that servers use to compare their states; by default, AkkaRaft hashes a snapshot. Implement this interface on the
/// state machine if hashing is cheap, or on its <see cref="IStateCapture"/> to hash in the background.
/// </summary>
public interface IStateDigest
{
    /// <summary>A hash of the whole state. Equal states must have the same hash on every server.</summary>
    string Digest { get; }
}

/// <summary>
/// A state machine whose state can be written out, so that older entries can be deleted. Without it, the log grows forever.
/// </summary>
public interface ISnapshotStateMachine : IStateMachine
{
    /// <summary>
    /// Captures the current state, between two commands. Commands wait for this call, so keep it cheap: share an immutable structure, or
    /// copy on write. Several captures can be in use at once: for a snapshot, a backup and a digest.
    /// </summary>
    IStateCapture Capture();

    /// <summary>Restores what <see cref="IStateCapture.WriteTo"/> wrote. Called on a new state machine, before any command.</summary>
    /// <exception cref="InvalidDataException">The snapshot is unreadable, or a newer version wrote it.</exception>
    void Restore(Stream source);
}

/// <summary>The state of a state machine at one moment; commands that come later do not change it.</summary>
public interface IStateCapture : IDisposable
{
    /// <summary>Writes the state on a background thread. The format is up to you; start it with a version number.</summary>
    void WriteTo(Stream target);

    void IDisposable.Dispose()
    {
    }
}

/// <summary>
/// A state machine that uses replicated time: a clock that the leader advances by appending time entries to the log. All servers see the
/// same time at the same index. The clock never runs faster than real time, and stops while there is no leader, so nothing expires early.
/// </summary>
public interface ITimedStateMachine : IStateMachine
{
    /// <summary>Whether the state has a pending deadline. Time entries are appended only while they are needed.</summary>
    bool NeedsTime { get; }

    /// <summary>Advances the replicated time.</summary>
    /// <param name="index">The log index of the time entry.</param>
    /// <param name="now">The replicated time since the cluster was formed. It never decreases.</param>
    void AdvanceTime(LogIndex index, TimeSpan now);
}

/// <summary>
/// A state machine that issues unique numbers, such as revisions or fencing tokens. A restored or recovered cluster begins a new history:
/// it reuses log indexes, and has no record of the numbers that were issued after the backup.
/// </summary>
public interface IHistoryStateMachine : IStateMachine
{
    /// <summary>Called at the log index where a new history begins, before any command of that history.</summary>
    /// <param name="index">The log index.</param>
    /// <param name="history">The new history. Pass your counters to <see cref="HistoryStart.ContinueAfter"/>.</param>
    void BeginHistory(LogIndex index, HistoryStart history);
}

/// <summary>
/// Return this from <see cref="IStateMachine.Query"/> if there is no answer yet. The server reruns the query until it has an answer or
/// 30 seconds have passed.
/// </summary>
/// <remarks>
/// <see cref="Instance"/> reruns the query after each batch of commands, so thousands of waiting queries slow down writes. To avoid that,
/// derive a class and call <see cref="Wake"/> when the query may have an answer.
/// </remarks>
public class BlockingQuery
{
    /// <summary>Reruns the query after each batch of commands.</summary>
    public static readonly BlockingQuery Instance = new();

    /// <summary>Creates a blocking query that waits until <see cref="Wake"/> is called.</summary>
    protected BlockingQuery()
    {
    }

    internal Action<object>? Woken { get; set; }

    /// <summary>Runs a query after the current batch of commands. Only the first call has an effect.</summary>
    /// <param name="query">The original query, or one that continues where it stopped.</param>
    protected void Wake(object query)
    {
        var woken = Woken;
        Woken = null;
        woken?.Invoke(query);
    }

    /// <summary>Called when the wait ends and the query will not run again. Release any references to this object.</summary>
    /// <returns>The query's result, or null to fail the query with a timeout.</returns>
    protected internal virtual object? End() => null;
}

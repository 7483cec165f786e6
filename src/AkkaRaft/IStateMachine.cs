using AkkaRaft.Core;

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
    /// Applies a committed command. Return a result for an expected failure: an exception halts the state machine
    /// (<see cref="StateMachineFailure"/>).
    /// </summary>
    /// <param name="index">The command's log index. It increases from call to call, with gaps.</param>
    /// <param name="command">The command, as read back from its bytes.</param>
    /// <returns>The result for the client.</returns>
    object? Apply(LogIndex index, object command);

    /// <summary>Checks a command before it enters the log. It runs on another thread, so it must not read the state.</summary>
    /// <param name="command">The command, as read back from its bytes.</param>
    Acceptance Accepts(object command) => Acceptance.Yes;

    /// <summary>Answers a query without changing the state. An exception fails only the query.</summary>
    /// <param name="query">The query, as read back from its bytes.</param>
    /// <returns>The result for the client.</returns>
    object? Query(object query);
}

/// <summary>A state machine with typed commands and queries. Requests of other types never reach it.</summary>
/// <typeparam name="TCommand">The base type of the commands: it lists them with <c>[JsonDerivedType]</c>, or has an Akka serializer.</typeparam>
/// <typeparam name="TQuery">The base type of the queries, likewise.</typeparam>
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
/// A state machine whose rules change. A new version of the rules begins at one entry of the log, on every server, after every member runs code
/// that supports it. A replay applies each entry by the version that was active when the entry was committed.
/// </summary>
public interface IVersionedStateMachine : IStateMachine
{
    /// <summary>
    /// The latest version of the rules that this code supports; the first version is 1. Support all earlier versions too: they are needed
    /// until the new version is active, and to replay older entries.
    /// </summary>
    int LatestRules { get; }

    /// <summary>Applies the following commands by another version of the rules. Also called after a snapshot was restored.</summary>
    /// <param name="version">The version; never greater than <see cref="LatestRules"/>.</param>
    void UseRules(int version);

    /// <summary>
    /// The version of the rules that a command requires. Until that version is active, the command is rejected before it enters the log. Any thread
    /// can call this, so the answer can depend on the command alone.
    /// </summary>
    /// <param name="command">The command, as its serializer read it.</param>
    int RulesFor(object command) => 1;
}

/// <summary>
/// Replaces the digest that AkkaRaft computes from a snapshot. Implement it on the state machine if the digest is cheap, or on its
/// <see cref="IStateCapture"/> to have it computed in the background.
/// </summary>
public interface IStateDigest
{
    /// <summary>A hash of the whole state: equal for equal states, on each server.</summary>
    string Digest { get; }
}

/// <summary>
/// A state machine whose state can be written out, so that older entries can be deleted. Without it, the log grows forever.
/// </summary>
public interface ISnapshotStateMachine : IStateMachine
{
    /// <summary>
    /// Captures the state as it is now, between two commands. It must be cheap, as commands wait for it: share an immutable structure, or
    /// copy on write. Several captures can be in use at once: for a snapshot, a backup and a digest.
    /// </summary>
    IStateCapture Capture();

    /// <summary>Takes over the state that a capture wrote. Called on a new state machine, before any command.</summary>
    /// <param name="source">What <see cref="IStateCapture.WriteTo"/> wrote.</param>
    /// <exception cref="InvalidDataException">It cannot be read, or a newer version wrote it.</exception>
    void Restore(Stream source);
}

/// <summary>The state of a state machine at one moment; commands that come later do not change it.</summary>
public interface IStateCapture : IDisposable
{
    /// <summary>Writes the state out, on a thread of its own while commands are applied.</summary>
    /// <param name="target">Takes the bytes; the format is the state machine's own and should begin with a version.</param>
    void WriteTo(Stream target);

    void IDisposable.Dispose()
    {
    }
}

/// <summary>
/// A state machine that uses replicated time, which is equal on all servers at the same log index. It never runs faster than real time,
/// and stops while there is no leader, so nothing expires early.
/// </summary>
public interface ITimedStateMachine : IStateMachine
{
    /// <summary>Whether something waits for time to pass. While nothing does, no time is put into the log.</summary>
    bool NeedsTime { get; }

    /// <summary>Time has passed.</summary>
    /// <param name="index">The place in the log at which it has.</param>
    /// <param name="now">The replicated time since the cluster's beginning; it never falls.</param>
    void AdvanceTime(LogIndex index, TimeSpan now);
}

/// <summary>
/// A state machine that issues unique numbers, such as revisions or fencing tokens. After a restore or a recovery, a new history begins:
/// log indexes are used again, and numbers that were issued after the backup are unknown.
/// </summary>
public interface IHistoryStateMachine : IStateMachine
{
    /// <summary>Another history begins, from this state. Called before all commands of that history.</summary>
    /// <param name="index">The place in the log at which it begins.</param>
    void BeginHistory(LogIndex index);
}

/// <summary>
/// What <see cref="IStateMachine.Query"/> returns while there is no answer yet. The server keeps the query, and runs it again until there is one, or
/// until <c>akka-raft.query-wait-max</c> is over.
/// </summary>
/// <remarks>
/// <see cref="Instance"/> has the query run after each batch of commands, so thousands of waiting queries slow down writes. To avoid that, derive a
/// class and call <see cref="Wake"/> when the query may have an answer: until then the query costs nothing.
/// </remarks>
public class BlockingQuery
{
    /// <summary>Runs the query again each time commands were applied.</summary>
    public static readonly BlockingQuery Instance = new();

    /// <summary>Creates a wait that <see cref="Wake"/> ends.</summary>
    protected BlockingQuery()
    {
    }

    /// <summary>Takes the query to run next.</summary>
    internal Action<object>? Woken { get; set; }

    /// <summary>Has a query run after the commands that are being applied. Only the first call has an effect.</summary>
    /// <param name="query">The query: the original one, or one that continues where that one stopped.</param>
    protected void Wake(object query)
    {
        var woken = Woken;
        Woken = null;
        woken?.Invoke(query);
    }

    /// <summary>The wait is over, and nobody will run the query again. Release what refers to it.</summary>
    /// <returns>The answer; null if the query fails because it has timed out.</returns>
    protected internal virtual object? End() => null;
}

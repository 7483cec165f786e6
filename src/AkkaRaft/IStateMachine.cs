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
    /// The name that backups carry; the name of the class by default. A state machine of another name refuses them, so return the old name
    /// if you rename the class.
    /// </summary>
    string StateMachineName => GetType().Name;

    /// <summary>
    /// Whether <see cref="Apply"/> leaves the state unchanged if it throws. If not, each exception makes every server rebuild the state
    /// from its last snapshot and the log, while later commands wait.
    /// </summary>
    bool ApplyIsAtomic => false;

    /// <summary>
    /// Applies a committed command. Report expected failures in the result. An exception fails only the command
    /// (<see cref="CommandFailedException"/>); see <see cref="ApplyIsAtomic"/> for what that costs.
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

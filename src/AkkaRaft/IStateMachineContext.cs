namespace AkkaRaft;

/// <summary>
/// A state machine that uses the time, timers, events or tables. <see cref="StateMachine{TState, TCommand, TQuery}"/> implements this
/// interface.
/// </summary>
public interface IWithContext : IStateMachine
{
    /// <summary>
    /// The time, timers, events and tables. The server sets this property before the first command. To test <c>Apply</c> without a server,
    /// set your own.
    /// </summary>
    IStateMachineContext Context { get; set; }
}

/// <summary>
/// The part of the replicated state that the server keeps for a state machine. It is in snapshots, backups and digests. Timers, events and
/// rows take effect when <c>Apply</c> returns, and are discarded if it throws.
/// </summary>
public interface IStateMachineContext
{
    /// <summary>
    /// When the leader accepted the current command, in UTC. It is the same on all servers and in replays, and never goes back. In a query,
    /// it is the time of the last command or timer, which may be long ago.
    /// </summary>
    DateTimeOffset Now { get; }

    /// <summary>Starts and cancels timers.</summary>
    IStateMachineTimers Timers { get; }

    /// <summary>Publishes an event to subscribers and event handlers.</summary>
    /// <param name="event">
    /// Up to 64 KiB when serialized. Like a command, its type must be listed with <c>[JsonDerivedType]</c> or have an Akka serializer.
    /// </param>
    /// <exception cref="System.Runtime.Serialization.SerializationException">The event cannot be serialized, or is too large.</exception>
    /// <exception cref="InvalidOperationException">No command is being applied, or it has added 16 MiB of events and timers.</exception>
    void Publish(object @event);

    /// <summary>Returns the rows of a table. This costs next to nothing, so call it in each command and query.</summary>
    /// <exception cref="NotSupportedException">The state machine runs in a region, or this is your own context.</exception>
    TableRows<TKey, TValue> Open<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull =>
        throw new NotSupportedException($"{GetType().Name} has no tables. Test a state machine with tables in a RaftTestKit.");
}

/// <summary>
/// Named timers, like Akka's <c>ITimerScheduler</c> but replicated. A timer that is due becomes a command at one log index on all servers:
/// exactly once, and never before its time by <see cref="IStateMachineContext.Now"/>. Starting a timer replaces one of the same name.
/// </summary>
/// <remarks>
/// All methods except <see cref="IsTimerActive"/> throw <see cref="InvalidOperationException"/> outside of a command. A timer's name can
/// have 4 KiB, and its serialized command 4 MiB. One command can add 16 MiB of timers and events.
/// </remarks>
public interface IStateMachineTimers
{
    /// <summary>Applies a command once.</summary>
    /// <param name="name">The timer's name.</param>
    /// <param name="command">A command of this state machine. It is not checked by <c>Accepts</c>, and its result is ignored.</param>
    /// <param name="delay">The time from now. With zero or less, the timer is due at once.</param>
    void StartSingleTimer(string name, object command, TimeSpan delay);

    /// <summary>Applies a command after each interval. After an outage it fires once, not once per missed interval.</summary>
    /// <param name="name">The timer's name.</param>
    /// <param name="command">A command of this state machine. It is not checked by <c>Accepts</c>, and its result is ignored.</param>
    /// <param name="interval">At least a millisecond.</param>
    void StartPeriodicTimer(string name, object command, TimeSpan interval) => StartPeriodicTimer(name, command, interval, interval);

    /// <summary>Applies a command after an initial delay, and then after each interval.</summary>
    void StartPeriodicTimer(string name, object command, TimeSpan initialDelay, TimeSpan interval);

    /// <summary>Cancels a timer, if it is active. Its command is not applied afterwards, even if the timer is already due.</summary>
    void Cancel(string name);

    /// <summary>Whether a timer will fire. A single timer is no longer active while its own command is applied.</summary>
    bool IsTimerActive(string name);
}

using System.Runtime.Serialization;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.Tables;

namespace AkkaRaft.StateMachines;

/// <summary>Checks and serializes the timers and events that the user's code asks for, and passes them to the replicated state.</summary>
internal sealed class StateMachineContext(StateMachineFactory stateMachines, ReplicatedState<Answer> state, TableState tables)
    : IStateMachineContext, IStateMachineTimers, IGroupContext
{
    /// <summary>
    /// The largest serialized event. An event must fit into Akka's default frame. This is not a setting, because all servers must fail the
    /// same commands.
    /// </summary>
    private const int MaxEventBytes = 64 * 1024;

    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(1);

    public DateTimeOffset Now => state.Context.Now;

    public IStateMachineTimers Timers => this;

    /// <summary>When the first timer is due, or null.</summary>
    public DateTime? FirstDue => state.Summary.FirstDue;

    public TableState Tables => tables;

    public bool IsEarly => tables.IsEarly();

    public TableRows<TKey, TValue> Open<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull
    {
        var rows = new TableRows<TKey, TValue>(table, tables);
        stateMachines.Defaults.RequireOf(table);
        return rows;
    }

    public void Publish(object @event)
    {
        ArgumentNullException.ThrowIfNull(@event);
        var payload = stateMachines.Codec.Encode(@event, IsEarly);
        if (payload.Data.Length > MaxEventBytes)
        {
            throw new SerializationException(
                $"The event {@event.GetType().Name} has {payload.Data.Length} bytes, and the limit is {MaxEventBytes}."
                + " Publish an id instead.");
        }

        state.Context.Publish(payload);
    }

    public void StartSingleTimer(string name, object command, TimeSpan delay) => Start(name, command, delay, period: TimeSpan.Zero);

    public void StartPeriodicTimer(string name, object command, TimeSpan initialDelay, TimeSpan interval)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, ShortestInterval);
        Start(name, command, initialDelay, interval);
    }

    public void Cancel(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        state.Context.CancelTimer(name);
    }

    public void CancelTimers(string prefix) => state.Context.CancelTimers(prefix);

    public bool IsTimerActive(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return state.Context.IsTimerActive(name);
    }

    private void Start(string name, object command, TimeSpan delay, TimeSpan period)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(command);

        // A snapshot stores the name as UTF-8, which would turn two names with half a surrogate pair into one.
        if (!StoredText.IsValid(name))
        {
            throw new ArgumentException("A timer's name must be valid Unicode.", nameof(name));
        }

        state.Context.StartTimer(name, stateMachines.EncodeOwn(command, IsEarly), delay, period);
    }
}

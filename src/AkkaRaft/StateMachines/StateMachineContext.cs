using System.Runtime.Serialization;
using System.Text;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.Tables;

namespace AkkaRaft.StateMachines;

/// <summary>Checks and serializes the timers and events that the user's code asks for, and passes them to the replicated state.</summary>
internal sealed class StateMachineContext(StateMachineFactory stateMachines, ReplicatedState<Answer> state, TableState tables)
    : IStateMachineContext, IStateMachineTimers, IGroupContext
{
    // These limits are not settings, because all servers must fail the same commands.

    /// <summary>The largest serialized event. An event must fit into Akka's default frame.</summary>
    private const int MaxEventBytes = 64 * 1024;

    /// <summary>In a region, this includes the entity's id.</summary>
    private const int MaxTimerNameBytes = 4 * 1024;

    /// <summary>A timer may carry the largest command that the guide lets a client send.</summary>
    private const int MaxTimerCommandBytes = 4 << 20;

    /// <summary>What one command may add as events and timers. Subscribers would miss more with the default retention.</summary>
    private const int MaxRequestedBytes = 16 << 20;

    /// <summary>What each event and timer counts in addition to its bytes. It limits their number.</summary>
    private const int OverheadBytes = 64;

    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(1);

    public DateTimeOffset Now => state.Context.Now;

    public IStateMachineTimers Timers => this;

    /// <summary>When the first timer is due, or null.</summary>
    public DateTime? FirstDue => state.Summary.FirstDue;

    public TableState Tables => tables;

    public bool IsEarly => tables.IsEarly();

    /// <summary>An entry of an earlier format may have been acknowledged without these limits, so its replay must succeed too.</summary>
    private bool HasLimits => state.Configuration.Format >= ClusterFormat.CommandLimits;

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

        Count(payload.Data.Length);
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

        var nameBytes = Encoding.UTF8.GetByteCount(name);
        if (HasLimits && nameBytes > MaxTimerNameBytes)
        {
            throw new ArgumentException(
                $"A timer's name has {nameBytes} bytes, and the limit is {MaxTimerNameBytes}. Use an id or a hash.", nameof(name));
        }

        var payload = stateMachines.EncodeOwn(command, IsEarly);
        if (HasLimits && payload.Data.Length > MaxTimerCommandBytes)
        {
            throw new SerializationException(
                $"A timer's command has {payload.Data.Length} bytes, and the limit is {MaxTimerCommandBytes}."
                + " Keep the data in the state, and pass its id.");
        }

        Count(nameBytes + payload.Data.Length);
        state.Context.StartTimer(name, payload, delay, period);
    }

    /// <summary>Counts an event or a timer toward its command's limit. A migration has none, because it visits the whole state.</summary>
    private void Count(int bytes)
    {
        if (!HasLimits || !tables.IsInCommand)
        {
            return;
        }

        var requested = state.Context.RequestedBytes + bytes + OverheadBytes;
        if (requested > MaxRequestedBytes)
        {
            throw new InvalidOperationException(
                $"A command may add {MaxRequestedBytes >> 20} MiB of events and timers. Do a part, and start a timer for the rest.");
        }

        state.Context.RequestedBytes = requested;
    }
}

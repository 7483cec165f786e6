using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Sharding.Entities;

/// <summary>Gives each entity its own timers and events within those of its group, and notes what its code has asked for.</summary>
/// <param name="onlyEntity">The group's only entity, or null. Its timers and events need no id.</param>
internal sealed class EntityContext(string? onlyEntity) : IStateMachineContext, IStateMachineTimers, IEntityContext
{
    private bool _isQuery;

    public IStateMachineContext Group { get; set; } = null!;

    public string Entity { get; private set; } = "";

    /// <summary>Whether to discard timers, events and deletions, because the state is created only for a query.</summary>
    public bool IsMuted { get; set; }

    /// <summary>Whether the entity's code has asked for its deletion.</summary>
    public bool IsDeleted { get; set; }

    public bool HasStartedTimer { get; private set; }

    public bool HasPublished { get; private set; }

    public bool IsEarly => Group is IGroupContext { IsEarly: true };

    public DateTimeOffset Now => Group.Now;

    public IStateMachineTimers Timers => this;

    private IStateMachineContext? Target => IsMuted ? null : Group;

    /// <summary>The prefix of the current entity's timers. The length keeps names apart, whatever characters an id has.</summary>
    private string TimerPrefix => onlyEntity is null ? $"{Entity.Length}:{Entity}:" : "";

    /// <summary>
    /// Makes an entity the current one, and forgets what the last one has asked for. Call this before an entity's code runs.
    /// </summary>
    public void Begin(string entity, bool isQuery = false)
    {
        Entity = entity;
        _isQuery = isQuery;
        IsDeleted = false;
        HasStartedTimer = false;
        HasPublished = false;
    }

    public void Delete()
    {
        if (_isQuery && !IsMuted)
        {
            throw new InvalidOperationException("A query cannot delete its entity. Call DeleteEntity in Apply.");
        }

        IsDeleted = true;
    }

    public void CancelAllTimers() => ((IGroupContext)Group).CancelTimers(TimerPrefix);

    public TableRows<TKey, TValue> Open<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull =>
        throw new NotSupportedException("The entities of a region have no tables. Keep the data in their states, or use WithRaft.");

    public void Publish(object @event)
    {
        Target?.Publish(Wrap(@event));
        HasPublished = true;
    }

    public void StartSingleTimer(string name, object command, TimeSpan delay)
    {
        Target?.Timers.StartSingleTimer(NameOf(name), Wrap(command), delay);
        HasStartedTimer = true;
    }

    public void StartPeriodicTimer(string name, object command, TimeSpan initialDelay, TimeSpan interval)
    {
        Target?.Timers.StartPeriodicTimer(NameOf(name), Wrap(command), initialDelay, interval);
        HasStartedTimer = true;
    }

    public void Cancel(string name) => Target?.Timers.Cancel(NameOf(name));

    public bool IsTimerActive(string name) => Group.Timers.IsTimerActive(NameOf(name));

    private object Wrap(object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return onlyEntity is null ? new EntityMessage(Entity, message) : message;
    }

    private string NameOf(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return TimerPrefix + name;
    }
}

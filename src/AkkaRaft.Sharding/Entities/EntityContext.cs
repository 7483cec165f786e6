using AkkaRaft.Messages;

namespace AkkaRaft.Sharding.Entities;

/// <summary>Gives each entity its own timers and events within those of its group.</summary>
internal sealed class EntityContext : IStateMachineContext, IStateMachineTimers
{
    public IStateMachineContext Group { get; set; } = null!;

    /// <summary>The entity whose code is running.</summary>
    public string Entity { get; set; } = "";

    /// <summary>Whether to discard timers and events, because the state is created only for a query.</summary>
    public bool IsMuted { get; set; }

    public DateTimeOffset Now => Group.Now;

    public IStateMachineTimers Timers => this;

    private IStateMachineContext? Target => IsMuted ? null : Group;

    public void Publish(object @event) => Target?.Publish(Wrap(@event));

    public void StartSingleTimer(string name, object command, TimeSpan delay) =>
        Target?.Timers.StartSingleTimer(NameOf(name), Wrap(command), delay);

    public void StartPeriodicTimer(string name, object command, TimeSpan initialDelay, TimeSpan interval) =>
        Target?.Timers.StartPeriodicTimer(NameOf(name), Wrap(command), initialDelay, interval);

    public void Cancel(string name) => Target?.Timers.Cancel(NameOf(name));

    public bool IsTimerActive(string name) => Group.Timers.IsTimerActive(NameOf(name));

    private EntityMessage Wrap(object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return new EntityMessage(Entity, message);
    }

    /// <summary>The length keeps names apart, whatever characters an id has.</summary>
    private string NameOf(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return $"{Entity.Length}:{Entity}:{name}";
    }
}

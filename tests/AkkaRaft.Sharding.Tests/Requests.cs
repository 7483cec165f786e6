using AkkaRaft.StateMachines;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Stands in for the server, and records the group's requests.</summary>
internal sealed class Requests : IStateMachineContext, IStateMachineTimers, IGroupContext
{
    private readonly HashSet<string> _timers = [];

    public List<object> Events { get; } = [];

    public List<string> Canceled { get; } = [];

    public bool IsEarly { get; init; }

    public DateTimeOffset Now => default;

    public IStateMachineTimers Timers => this;

    public void Publish(object @event) => Events.Add(@event);

    public void StartSingleTimer(string name, object command, TimeSpan delay) => _timers.Add(name);

    public void StartPeriodicTimer(string name, object command, TimeSpan initialDelay, TimeSpan interval) => _timers.Add(name);

    public void Cancel(string name) => _timers.Remove(name);

    public void CancelTimers(string prefix) => Canceled.Add(prefix);

    public bool IsTimerActive(string name) => _timers.Contains(name);
}

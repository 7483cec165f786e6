using System.Runtime.Serialization;
using System.Text;
using AkkaRaft.Core;
using AkkaRaft.Core.Events;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Timers;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Server.StateMachine;

/// <summary>
/// A state machine's time, timers and events. It collects what a command asks for, and carries that out only if the command succeeds.
/// </summary>
internal sealed class CommandContext(RaftSettings settings, StateMachineFactory stateMachines, ContextCapture restored)
    : IStateMachineContext, IStateMachineTimers
{
    /// <summary>
    /// An event must fit into Akka's default frame. This is not a setting, because all servers must fail the same commands.
    /// </summary>
    private const int MaxEventBytes = 64 * 1024;

    /// <summary>
    /// How many timers the leader fires at once. It is below the limit on uncommitted entries, to leave room for commands.
    /// </summary>
    private const int MaxTimersAtOnce = 512;

    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(1);

    private readonly TimerTable _timers = new(restored.Timers);
    private readonly List<TimerChange> _timerChanges = [];
    private readonly List<Command> _published = [];
    private DateTime _now = DateTime.SpecifyKind(restored.Now, DateTimeKind.Utc);
    private ReplicatedTimer? _firing;
    private bool _isOpen;

    public DateTimeOffset Now => _now;

    public IStateMachineTimers Timers => this;

    public EventLog Events { get; } = new(settings.EventRetentionBytes, restored.Events);

    public ReplicatedTimer? DueTimer => _timers.FirstDue(_now);

    /// <summary>Empty if there are neither timers nor events.</summary>
    public string Digest => (_timers.Digest + Events.Digest) is not 0 and var hash ? $"{hash:x16}" : "";

    public ContextProgress Progress =>
        new(_now, _timers.Count, _timers.First?.Due, _timers.CountDue(_now, MaxTimersAtOnce), Events.Last, Events.Handlers);

    public ContextCapture Capture() => new(_now, _timers.Capture(), Events.Capture());

    /// <summary>An entry without a time, or from a leader whose clock is behind, leaves the time as it is.</summary>
    public void AdvanceTo(DateTime time)
    {
        if (time > _now)
        {
            _now = time;
        }
    }

    /// <summary>Call this before the user's code runs.</summary>
    public void Begin(ReplicatedTimer? firing = null)
    {
        _isOpen = true;
        _firing = firing;
    }

    /// <summary>Forgets what the user's code has asked for.</summary>
    public void Discard()
    {
        _isOpen = false;
        _firing = null;
        _timerChanges.Clear();
        _published.Clear();
    }

    /// <summary>Carries out what the user's code has asked for.</summary>
    public void Commit(LogIndex index, long history)
    {
        // The timer that has fired comes first, because its command may start it again.
        if (_firing is { } fired)
        {
            _timers.OnFired(fired, _now);
        }

        foreach (var (name, command, delay, period) in _timerChanges)
        {
            if (command is null)
            {
                _timers.Cancel(name);
            }
            else
            {
                _timers.Start(name, command, _now, delay, period);
            }
        }

        foreach (var payload in _published)
        {
            var stored = Events.Publish(payload, index, _now, history);
            settings.OnEvent?.Invoke(stored);
        }

        Discard();
    }

    public void Publish(object @event)
    {
        ArgumentNullException.ThrowIfNull(@event);
        RequireCommand();
        var payload = stateMachines.Codec.Encode(@event);
        if (payload.Data.Length > MaxEventBytes)
        {
            throw new SerializationException(
                $"The event {@event.GetType().Name} has {payload.Data.Length} bytes, and the limit is {MaxEventBytes}."
                + " Publish an id instead.");
        }

        _published.Add(payload);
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
        RequireCommand();
        _timerChanges.Add(new TimerChange(name, Command: null, default, default));
    }

    public bool IsTimerActive(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var changed = _timerChanges.FindLastIndex(change => change.Name == name);
        if (changed >= 0)
        {
            return _timerChanges[changed].Command is not null;
        }

        var hasJustFired = _firing is { } firing && firing.Name == name && firing.Period == TimeSpan.Zero;
        return _timers.IsActive(name) && !hasJustFired;
    }

    private void Start(string name, object command, TimeSpan delay, TimeSpan period)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(command);
        RequireCommand();

        // A snapshot stores the name as UTF-8, which would turn two names with half a surrogate pair into one.
        if (name.AsSpan().ContainsAnyInRange('\ud800', '\udfff') && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name)) != name)
        {
            throw new ArgumentException("A timer's name must be valid Unicode.", nameof(name));
        }

        var wait = delay > TimeSpan.Zero ? delay : TimeSpan.Zero;
        _timerChanges.Add(new TimerChange(name, stateMachines.EncodeOwn(command), wait, period));
    }

    private void RequireCommand()
    {
        if (!_isOpen)
        {
            throw new InvalidOperationException("Timers and events can be used only while a command is applied, and not in a query.");
        }
    }

    /// <summary>Without a command, the change cancels the timer.</summary>
    private readonly record struct TimerChange(string Name, Command? Command, TimeSpan Delay, TimeSpan Period);
}

/// <summary>What the server needs to know about timers and events. <c>DueTimers</c> counts those that are due at <c>Now</c>.</summary>
internal readonly record struct ContextProgress(
    DateTime Now, int Timers, DateTime? FirstDue, int DueTimers, long LastEvent, IReadOnlyList<HandlerProgress> Handlers)
{
    public static ContextProgress None => new(default, Timers: 0, FirstDue: null, DueTimers: 0, LastEvent: 0, []);
}

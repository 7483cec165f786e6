using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// A state machine's time, timers and events. It collects what a command asks for, and carries that out only if the command succeeds.
/// </summary>
internal sealed class CommandContext
{
    private readonly List<TimerChange> _timerChanges = [];
    private readonly List<Command> _published = [];
    private ReplicatedTimer? _firing;
    private bool _isOpen;

    internal CommandContext(ContextCapture restored, long eventRetentionBytes)
    {
        Now = DateTime.SpecifyKind(restored.Now, DateTimeKind.Utc);
        Timers = new TimerTable(restored.Timers);
        Events = new EventLog(eventRetentionBytes, restored.Events);
        IsHeld = restored.IsHeld;
    }

    /// <summary>The latest time in the applied entries, in UTC.</summary>
    public DateTime Now { get; private set; }

    /// <summary>The published events.</summary>
    public EventLog Events { get; }

    /// <summary>Whether no timer fires and no handler gets an event. See <see cref="HoldChange"/>.</summary>
    public bool IsHeld { get; internal set; }

    /// <summary>A hash of the timers and events; 0 if there are neither.</summary>
    public ulong Digest => Timers.Digest + Events.Digest;

    /// <summary>The size of the events and timers that the current command has asked for, as its shell counts it.</summary>
    public long RequestedBytes { get; set; }

    internal TimerTable Timers { get; }

    /// <summary>The timer that a <see cref="FireTimer"/> entry fires, or null.</summary>
    internal ReplicatedTimer? DueTimer => Timers.FirstDue(Now);

    /// <summary>Advances the time. An entry without a time, or from a leader whose clock is behind, leaves it as it is.</summary>
    public void AdvanceTo(DateTime time)
    {
        if (time > Now)
        {
            Now = time;
        }
    }

    /// <summary>Publishes an event if the current command succeeds.</summary>
    /// <exception cref="InvalidOperationException">No command is being applied.</exception>
    public void Publish(Command payload)
    {
        RequireCommand();
        _published.Add(payload);
    }

    /// <summary>Starts a timer if the current command succeeds. It replaces a timer of the same name.</summary>
    /// <param name="name">The timer's name.</param>
    /// <param name="command">The command to apply.</param>
    /// <param name="delay">The time until it is due. With zero or less, it is due at once.</param>
    /// <param name="period">The time between firings; zero for a single timer.</param>
    /// <exception cref="InvalidOperationException">No command is being applied.</exception>
    public void StartTimer(string name, Command command, TimeSpan delay, TimeSpan period)
    {
        RequireCommand();
        _timerChanges.Add(new TimerChange(name, command, delay > TimeSpan.Zero ? delay : TimeSpan.Zero, period));
    }

    /// <summary>Cancels a timer if the current command succeeds.</summary>
    /// <exception cref="InvalidOperationException">No command is being applied.</exception>
    public void CancelTimer(string name)
    {
        RequireCommand();
        _timerChanges.Add(new TimerChange(name, Command: null, default, default));
    }

    /// <summary>Cancels the timers whose names begin with a prefix, if the current command succeeds.</summary>
    /// <exception cref="InvalidOperationException">No command is being applied.</exception>
    public void CancelTimers(string prefix)
    {
        RequireCommand();
        _timerChanges.Add(new TimerChange(prefix, Command: null, default, default, IsPrefix: true));
    }

    /// <summary>Whether a timer will fire, counting the changes of the current command.</summary>
    public bool IsTimerActive(string name)
    {
        var changed = _timerChanges.FindLastIndex(change => change.Concerns(name));
        if (changed >= 0)
        {
            return _timerChanges[changed].Command is not null;
        }

        var hasJustFired = _firing is { } firing && firing.Name == name && firing.Period == TimeSpan.Zero;
        return Timers.IsActive(name) && !hasJustFired;
    }

    /// <summary>Returns an immutable copy.</summary>
    public ContextCapture Capture() => new(Now, Timers.Capture(), Events.Capture()) { IsHeld = IsHeld };

    /// <summary>Begins to collect what a command asks for. Call this before the user's code runs.</summary>
    internal void Begin(ReplicatedTimer? firing = null)
    {
        _isOpen = true;
        _firing = firing;
    }

    /// <summary>Forgets what the user's code has asked for.</summary>
    internal void Discard()
    {
        _isOpen = false;
        _firing = null;
        _timerChanges.Clear();
        _published.Clear();
        RequestedBytes = 0;
    }

    /// <summary>Carries out what the user's code has asked for.</summary>
    internal void Commit(LogIndex index, long history, Action<StoredEvent>? onPublished)
    {
        // The timer that has fired comes first, because its command may start it again.
        if (_firing is { } fired)
        {
            Timers.OnFired(fired, Now);
        }

        foreach (var (name, command, delay, period, isPrefix) in _timerChanges)
        {
            if (isPrefix)
            {
                Timers.CancelAll(name);
            }
            else if (command is null)
            {
                Timers.Cancel(name);
            }
            else
            {
                Timers.Start(name, command, Now, delay, period);
            }
        }

        foreach (var payload in _published)
        {
            var stored = Events.Publish(payload, index, Now, history);
            onPublished?.Invoke(stored);
        }

        Discard();
    }

    private void RequireCommand()
    {
        if (!_isOpen)
        {
            throw new InvalidOperationException("Timers and events can be used only while a command is applied, and not in a query.");
        }
    }

    /// <summary>A change of a timer that the user's code has asked for.</summary>
    /// <remarks>Without a command, the change cancels the timer, or all timers with that prefix.</remarks>
    private readonly record struct TimerChange(string Name, Command? Command, TimeSpan Delay, TimeSpan Period, bool IsPrefix = false)
    {
        public bool Concerns(string timer) => IsPrefix ? timer.StartsWith(Name, StringComparison.Ordinal) : timer == Name;
    }
}

/// <summary>A <see cref="CommandContext"/> at one log index.</summary>
/// <param name="Now">The latest time in the applied entries, in UTC.</param>
/// <param name="Timers">The pending timers, in the order in which they are due.</param>
/// <param name="Events">The events and their handlers.</param>
internal sealed record ContextCapture(DateTime Now, IReadOnlyCollection<ReplicatedTimer> Timers, EventsCapture Events)
{
    /// <summary>The context before the first entry.</summary>
    public static readonly ContextCapture Empty = new(default, [], EventsCapture.Empty);

    /// <inheritdoc cref="CommandContext.IsHeld" />
    public bool IsHeld { get; init; }
}

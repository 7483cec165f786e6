using Akka.Actor;
using Akka.Dispatch;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Node.Observer;

/// <summary>
/// Slows or pauses protocol time, the clock that drives Raft's timers. One-shot timers slow down with the clock, so the protocol behaves
/// the same at any speed. Repeating timers run in real time.
/// </summary>
internal sealed class SlowScheduler : SchedulerBase, IDisposable
{
    private readonly IScheduler _real;
    private readonly Lock _lock = new();
    private readonly PriorityQueue<SlowTimer, DueTime> _queue = new();
    private readonly Timer _timer;

    // Both clocks at the last change of speed.
    private TimeSpan _changedAt;
    private TimeSpan _changedAtReal;

    /// <summary>The protocol time at which the clock pauses, or null if it keeps running.</summary>
    private TimeSpan? _until;
    private double _speed = 1;
    private long _order;

    public SlowScheduler(ActorSystem system)
        : base(system.Settings.Config, BoundedLog.For(system))
    {
        _real = system.Scheduler;
        _changedAtReal = _real.HighResMonotonicClock;
        _changedAt = _changedAtReal;
        _timer = new Timer(_ => Fire());
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock
    {
        get
        {
            lock (_lock)
            {
                var now = _changedAt + ((_real.HighResMonotonicClock - _changedAtReal) * _speed);
                return _until is { } until && now > until ? until : now;
            }
        }
    }

    protected override DateTimeOffset TimeNow => _real.Now;

    /// <summary>Sets the speed (1 is real time, 0 is paused), and pauses after <paramref name="lasting"/> of protocol time.</summary>
    public void Run(double speed, TimeSpan? lasting)
    {
        lock (_lock)
        {
            var now = MonotonicClock;
            _changedAt = now;
            _changedAtReal = _real.HighResMonotonicClock;
            _until = now + lasting;
            _speed = speed;
            SetTimer();
        }
    }

    public void Dispose() => _timer.Dispose();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable)
    {
        lock (_lock)
        {
            _queue.Enqueue(new SlowTimer(action, cancelable), new DueTime(MonotonicClock + delay, _order));
            _order++;
            SetTimer();
        }
    }

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        _real.ScheduleTellRepeatedly(initialDelay, interval, receiver, message, sender, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        _real.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        _real.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);

    /// <summary>Fires the timers that are due. Doing so under the lock is safe, because Tell does not block.</summary>
    private void Fire()
    {
        lock (_lock)
        {
            while (_queue.TryPeek(out var due, out var key) && (due.IsCancelled || key.At <= MonotonicClock))
            {
                _queue.Dequeue();
                if (!due.IsCancelled)
                {
                    due.Fire();
                }
            }

            SetTimer();
        }
    }

    private void SetTimer()
    {
        if (_speed == 0 || !_queue.TryPeek(out _, out var next))
        {
            return;
        }

        if (_until is { } pause && next.At > pause)
        {
            return;
        }

        // Fire() checks the time again, so a clamped or outdated wait is harmless.
        var wait = Math.Clamp((next.At - MonotonicClock).TotalMilliseconds / _speed, 0, int.MaxValue);
        _timer.Change((int)Math.Ceiling(wait), Timeout.Infinite);
    }

    private readonly record struct SlowTimer(Action Fire, ICancelable? Cancelable)
    {
        public bool IsCancelled => Cancelable is { IsCancellationRequested: true };
    }

    /// <summary>Orders timers by time, and those with the same time in the order that they were scheduled.</summary>
    private readonly record struct DueTime(TimeSpan At, long Order) : IComparable<DueTime>
    {
        public int CompareTo(DueTime other) => At == other.At ? Order.CompareTo(other.Order) : At.CompareTo(other.At);
    }
}

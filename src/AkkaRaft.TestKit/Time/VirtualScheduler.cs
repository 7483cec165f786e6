using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using AkkaRaft.Dispatch;

namespace AkkaRaft.TestKit.Time;

/// <summary>
/// A scheduler that fires one event at a time, in order, as the test advances time. Akka's TestScheduler fires all events of a step at
/// once, so timers a millisecond apart would race.
/// </summary>
internal sealed class VirtualScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), ITaskRunner
{
    private static readonly DateTimeOffset Origin = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<Due, DueTime> _queue = new();

    private TimeSpan _elapsed;
    private TimeSpan _shift;
    private long _order;
    private SpecTasks? _tasks;
    private Random _ids = new(0);

    /// <inheritdoc />
    public override TimeSpan MonotonicClock => _lock.Run(() => _elapsed);

    /// <inheritdoc />
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    TaskScheduler ITaskRunner.Tasks => _tasks ??= new SpecTasks(Thread);

    TimeProvider ITaskRunner.Clock => new SchedulerClock(this);

    bool ITaskRunner.IsAwaitedInRealTime => Thread.IsAwaitedInRealTime;

    /// <summary>
    /// The thread of the spec's actors. It is kept here, because the scheduler is the only part of a system that its dispatchers can reach.
    /// </summary>
    internal SpecThread Thread { get; } = new();

    /// <summary>Sees each message before it enters a mailbox. If it returns true, it has kept the message, to deliver it later.</summary>
    internal Func<SeededDispatcher.Delivery, bool>? HoldsBack { get; set; }

    /// <inheritdoc />
    protected override DateTimeOffset TimeNow => _lock.Run(() => Origin + _elapsed + _shift);

    long ITaskRunner.NewId() => _lock.Run(() => _ids.NextInt64(1, long.MaxValue));

    internal void SeedIds(int seed) => _lock.Run(() => _ids = SeededQueue.RandomOf(seed, "ids"));

    /// <summary>Sets the UTC clock forward or back. Scheduled events follow the monotonic clock, which stays as it is.</summary>
    internal void Shift(TimeSpan by) => _lock.Run(() => _shift += by);

    /// <summary>Fires the next event. If none is due by the given time, advances the clock to that time and returns false.</summary>
    internal bool FireNext(TimeSpan until)
    {
        var due = _lock.Run(() => Dequeue(until));
        due?.Fire();
        return due is not null;
    }

    /// <summary>Advances the clock. It never moves back, although an overdue event has an earlier time.</summary>
    internal void MoveTo(TimeSpan elapsed)
    {
        lock (_lock)
        {
            if (elapsed > _elapsed)
            {
                _elapsed = elapsed;
            }
        }
    }

    /// <inheritdoc />
    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(delay, null, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Add(delay, null, action, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Add(delay, null, action.Run, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Add(initialDelay, interval, action, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Add(initialDelay, interval, action.Run, cancelable);

    private void Add(TimeSpan delay, TimeSpan? interval, Action fire, ICancelable? cancelable)
    {
        lock (_lock)
        {
            _queue.Enqueue(new Due(fire, interval, cancelable), new DueTime(_elapsed + delay, _order));
            _order++;
        }
    }

    private Due? Dequeue(TimeSpan until)
    {
        while (_queue.TryPeek(out var due, out var key) && key.At <= until)
        {
            _queue.Dequeue();
            if (due.Cancelable is not { IsCancellationRequested: true })
            {
                MoveTo(key.At);
                if (due.Interval is { } interval)
                {
                    Add(interval, interval, due.Fire, due.Cancelable);
                }

                return due;
            }
        }

        MoveTo(until);
        return null;
    }

    /// <summary>Orders events by time, and those with the same time in the order that they were scheduled.</summary>
    private readonly record struct DueTime(TimeSpan At, long Order) : IComparable<DueTime>
    {
        public int CompareTo(DueTime other) => At == other.At ? Order.CompareTo(other.Order) : At.CompareTo(other.At);
    }

    private sealed record Due(Action Fire, TimeSpan? Interval, ICancelable? Cancelable);
}

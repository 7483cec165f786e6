using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace AkkaRaft.Transport;

/// <summary>
/// A scheduler that sleeps until the next timer is due. Akka's default scheduler wakes two threads on every tick, even on an idle node, and
/// fires timers up to a tick late.
/// </summary>
internal sealed class DeadlineScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private const int MinSweepCount = 64;
    private static readonly long StartedAt = Stopwatch.GetTimestamp();
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Guards the fields below. Pulsed when the thread must wake early.</summary>
    private readonly object _gate = new();

    private readonly PriorityQueue<ScheduledWork, DueTime> _queue = new();

    private readonly Thread _thread;
    private long _lastNumber;
    private int _sweepAtCount = MinSweepCount;
    private TimeSpan _sweptAt;

    /// <summary>When the sleeping thread will wake up. While the thread is awake, this time is in the past.</summary>
    private TimeSpan _wakesAt;

    private bool _isStopped;

    public DeadlineScheduler(Config scheduler, ILoggingAdapter log)
        : base(scheduler, log)
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "akka.scheduler" };
        _thread.Start();
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock => Stopwatch.GetElapsedTime(StartedAt);

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    /// <summary>Stops the scheduler and fires the remaining timers immediately, like Akka's default scheduler.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isStopped)
            {
                return;
            }

            _isStopped = true;
            Monitor.Pulse(_gate);
        }

        if (Thread.CurrentThread != _thread && !_thread.Join(ShutdownTimeout))
        {
            Log.Warning("A scheduled action did not finish within {0}.", ShutdownTimeout);
            return;
        }

        while (_queue.TryDequeue(out var work, out _))
        {
            TryRun(work);
        }
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(delay, TimeSpan.Zero, new Tell(receiver, message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(initialDelay, interval, new Tell(receiver, message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(delay, TimeSpan.Zero, new ActionRunnable(action), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Schedule(delay, TimeSpan.Zero, action, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, new ActionRunnable(action), cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action, cancelable);

    private void Schedule(TimeSpan delay, TimeSpan interval, IRunnable action, ICancelable? cancelable)
    {
        var deadline = HighResMonotonicClock + delay;
        lock (_gate)
        {
            if (_isStopped)
            {
                throw new SchedulerException("Cannot schedule a timer: the actor system has stopped.");
            }

            Enqueue(new ScheduledWork(action, interval, cancelable), deadline);
            if (deadline < _wakesAt)
            {
                Monitor.Pulse(_gate);
            }
        }
    }

    private void Enqueue(ScheduledWork work, TimeSpan deadline)
    {
        // Drop cancelled timers whenever the queue has doubled. This bounds the queue's size, at constant amortized cost.
        // It may never double again after a burst, and a cancelled timer holds its actor. So time triggers a sweep too.
        if (_queue.Count >= _sweepAtCount || HighResMonotonicClock - _sweptAt >= SweepInterval)
        {
            var live = _queue.UnorderedItems.Where(item => !item.Element.IsCancelled).ToList();
            _queue.Clear();
            _queue.EnqueueRange(live);
            _queue.TrimExcess();
            _sweepAtCount = int.MaxValue;
            _sweptAt = HighResMonotonicClock;
        }

        // The threshold follows the queue down, but rises only after a sweep.
        _sweepAtCount = Math.Clamp(2 * _queue.Count, MinSweepCount, _sweepAtCount);
        _lastNumber++;
        _queue.Enqueue(work, new DueTime(deadline, _lastNumber));
    }

    private void Run()
    {
        while (AwaitDue() is var (work, dueAt))
        {
            if (TryRun(work) && work.Interval > TimeSpan.Zero)
            {
                // A timer keeps its rate although each run is a little late. After a pause, it does not make up for the missed runs.
                var now = HighResMonotonicClock;
                var next = dueAt + work.Interval;
                lock (_gate)
                {
                    Enqueue(work, next > now ? next : now + work.Interval);
                }
            }
        }
    }

    /// <summary>Sleeps until a timer is due or cancelled, and returns it. Returns null once the scheduler has stopped.</summary>
    private (ScheduledWork Work, TimeSpan DueAt)? AwaitDue()
    {
        lock (_gate)
        {
            while (!_isStopped)
            {
                var wait = Timeout.InfiniteTimeSpan;
                _wakesAt = TimeSpan.MaxValue;
                if (_queue.TryPeek(out var next, out var due))
                {
                    wait = due.Deadline - HighResMonotonicClock;
                    if (wait <= TimeSpan.Zero || next.IsCancelled)
                    {
                        return (_queue.Dequeue(), due.Deadline);
                    }

                    // Monitor.Wait takes whole milliseconds. Round up so that no timer fires early.
                    wait = TimeSpan.FromMilliseconds(Math.Min(Math.Ceiling(wait.TotalMilliseconds), int.MaxValue));
                    _wakesAt = due.Deadline;
                }

                Monitor.Wait(_gate, wait);
                _wakesAt = TimeSpan.MinValue;
            }

            return null;
        }
    }

    private bool TryRun(ScheduledWork work)
    {
        if (work.IsCancelled)
        {
            return false;
        }

        try
        {
            work.Action.Run();
            return true;
        }
        catch (Exception cause)
        {
            Log.Error(cause, "The scheduled {0} failed, and will not run again.", work.Action);
            return false;
        }
    }

    /// <summary>Orders timers by deadline, and those with the same deadline in the order that they were scheduled.</summary>
    private readonly record struct DueTime(TimeSpan Deadline, long Number) : IComparable<DueTime>
    {
        public int CompareTo(DueTime other) =>
            Deadline == other.Deadline ? Number.CompareTo(other.Number) : Deadline.CompareTo(other.Deadline);
    }

    private sealed record ScheduledWork(IRunnable Action, TimeSpan Interval, ICancelable? Cancelable)
    {
        public bool IsCancelled => Cancelable is { IsCancellationRequested: true };
    }

    private sealed record Tell(ICanTell Receiver, object Message, IActorRef Sender) : IRunnable
    {
        public void Run() => Receiver.Tell(Message, Sender);

        // Some dispatchers run this as a thread pool work item.
        public void Execute() => Run();
    }
}

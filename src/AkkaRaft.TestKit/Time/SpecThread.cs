using System.Diagnostics;
using Akka.Dispatch;

namespace AkkaRaft.TestKit.Time;

/// <summary>
/// The one thread on which a spec's actors and tasks run. It works only while the spec waits for it, so the two never race. The spec's own
/// thread could do that work too, but then nobody would be left to report an actor that blocks.
/// </summary>
/// <remarks>
/// When the spec sends a message itself, it waits until the actors are idle again. That keeps <c>Ask</c> and Akka's own waits working,
/// which know nothing of this thread. Only requests to the cluster are put off until the spec's next wait, so that they can race.
/// </remarks>
internal sealed class SpecThread
{
    /// <summary>The unit of waiting in real time. Waits count ticks, so that a pause of the whole process counts as only one.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    // After this many ticks without a word from the spec, the spec is evidently waiting in some other way.
    private const int TicksUntilQuiet = 4;

    [ThreadStatic]
    private static SpecThread? _current;

    private readonly object _gate = new();
    private readonly Queue<Job> _jobs = [];
    private readonly Queue<Action> _deferred = [];
    private Thread? _thread;
    private int _unfinishedJobs;
    private Exception? _failure;

    private volatile IRunnable? _running;
    private volatile Job? _job;
    private long _steps;

    /// <summary>Whether this thread is in a condition or an async method of the spec, and not in an actor or in the kit.</summary>
    private bool _isInSpecCode;

    public SeededQueue Queue { get; } = new();

    /// <summary>How long one message or task may take, in real time.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How many messages and tasks may run before the actors are idle. A command takes about thirty.</summary>
    public long MaxSteps { get; set; } = 20_000_000;

    public bool IsCurrent => _current == this;

    /// <summary>Whether the spec's own code, and not one of its other threads, is waiting for the current work.</summary>
    public bool WorksForSpec => _job is { IsAwaitedBySpec: true };

    /// <summary>
    /// Whether the spec has awaited a request directly, or in one of Akka's own waits. It will probably do so again, so later requests
    /// leave at once.
    /// </summary>
    public bool IsAwaitedInRealTime { get; private set; }

    /// <summary>Runs a function on this thread, and then all work that is ready.</summary>
    /// <exception cref="RaftTestException">A message or task blocks the thread.</exception>
    public T Run<T>(Func<T> function)
    {
        if (IsCurrent)
        {
            return RunHere(function, isSpecCode: false);
        }

        T result = default!;
        var job = Submit(() => result = function(), out _);
        var ticksUntilStuck = Debugger.IsAttached ? int.MaxValue : (int)(Timeout / Tick);
        if (!Await(job, ticksUntilStuck, isStuck: () => true))
        {
            throw new RaftTestException(
                $"{NameOf(_running)} has blocked the spec for {Timeout.TotalSeconds} s. All actors of a spec share one thread, so none may"
                + " wait for another. Use await or PipeTo, or give the actor a dispatcher with type = PinnedDispatcher.");
        }

        job.Done.Task.Block();
        return result;
    }

    public void Run(Action action) => Run(() =>
    {
        action();
        return true;
    });

    /// <summary>Runs code of the spec. If that sends a message, the actors run at once, as they do for the spec's own thread.</summary>
    public T RunSpecCode<T>(Func<T> code) => RunHere(code, isSpecCode: true);

    /// <summary>
    /// Lets this thread run work that has just been added. Unless an actor or the kit calls this method, it returns when the actors are
    /// idle.
    /// </summary>
    public void OnAdded()
    {
        if (IsCurrent)
        {
            if (_isInSpecCode)
            {
                Run(RunUntilIdle);
            }

            return;
        }

        // Do not wait behind other work, which may itself be waiting for the caller. An actor that blocks may be waiting for it too.
        var job = Submit(() => { }, out var isAlone);
        if (isAlone)
        {
            Await(job, TicksUntilQuiet, isStuck: () => _thread?.ThreadState.HasFlag(System.Threading.ThreadState.WaitSleepJoin) == true);
        }

        // The test method goes on now. If it resumed on this thread later, it would stay here until its end.
        job.IsAwaitedBySpec = false;
    }

    /// <summary>Sends a request at the spec's next wait.</summary>
    public void Defer(Action send)
    {
        lock (_gate)
        {
            if (!IsAwaitedInRealTime && !IsCurrent)
            {
                _deferred.Enqueue(send);
                Wake();
                return;
            }
        }

        if (IsCurrent)
        {
            // As the kit's own work, it does not start the actors. So the requests of two async methods can race too.
            Run(send);
        }
        else
        {
            send();
        }
    }

    /// <summary>Reports a fault from inside an actor, where an exception would only restart that actor.</summary>
    public void Fail(Exception failure) => Interlocked.CompareExchange(ref _failure, failure, null);

    /// <summary>Returns the first fault since the last call, or null.</summary>
    public Exception? TakeFailure() => Interlocked.Exchange(ref _failure, null);

    /// <summary>Sends the deferred requests. Call it on this thread.</summary>
    public void SendDeferred()
    {
        while (NextDeferred() is { } send)
        {
            send();
        }
    }

    /// <summary>Runs one message or task at a time, until none is ready. Call it on this thread.</summary>
    public void RunUntilIdle()
    {
        // One of the spec's async methods may be running here, and may wait in turn.
        var outerWork = _running;
        var outerContext = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        for (var steps = 1L; Queue.Take() is { } work; steps++)
        {
            RunStep(work);
            if (steps == MaxSteps)
            {
                Fail(new RaftTestException(
                    $"The actors are not idle after {steps} messages, so virtual time cannot advance. {NameOf(work)} ran last. An actor"
                    + " that polls must schedule its next message."));
                break;
            }
        }

        _running = outerWork;
        SynchronizationContext.SetSynchronizationContext(outerContext);
    }

    private static string NameOf(IRunnable? work) => work switch
    {
        SeededDispatcher.Turn turn => turn.Actor.ToString(),
        null => "A condition or a scheduled action",
        _ => "A task",
    };

    private T RunHere<T>(Func<T> function, bool isSpecCode)
    {
        var wasSpecCode = _isInSpecCode;
        _isInSpecCode = isSpecCode;
        try
        {
            return function();
        }
        finally
        {
            _isInSpecCode = wasSpecCode;
        }
    }

    private void RunStep(IRunnable work)
    {
        _running = work;
        Interlocked.Increment(ref _steps);
        try
        {
            work.Run();
        }
        catch (Exception failure)
        {
            // Actors and tasks keep their exceptions, but an async void method throws here.
            Fail(failure);
        }
    }

    private Action? NextDeferred()
    {
        lock (_gate)
        {
            return _deferred.TryDequeue(out var send) ? send : null;
        }
    }

    /// <summary>Waits for a job. Returns false if the thread has been stuck at one step for <c>maxTicks</c>.</summary>
    private bool Await(Job job, int maxTicks, Func<bool> isStuck)
    {
        for (var ticks = 0; ticks < maxTicks;)
        {
            var steps = Interlocked.Read(ref _steps);
            if (HasEnded(job))
            {
                return true;
            }

            ticks = steps == Interlocked.Read(ref _steps) && isStuck() ? ticks + 1 : 0;
        }

        return false;
    }

    /// <summary>Waits up to one tick for a job, and returns whether it has ended.</summary>
    /// <remarks>Unlike other ways to block, <c>Task.Wait</c> makes the thread pool replace the blocked thread at once.</remarks>
    private static bool HasEnded(Job job) => Task.WhenAny(job.Done.Task).Wait(Tick);

    private Job Submit(Action action, out bool isAlone)
    {
        var job = new Job(action) { IsAwaitedBySpec = SynchronizationContext.Current is SpecContext };
        lock (_gate)
        {
            isAlone = _unfinishedJobs == 0;
            _unfinishedJobs++;
            _jobs.Enqueue(job);
            Wake();
        }

        return job;
    }

    private void Wake()
    {
        if (_thread is null)
        {
            _thread = new Thread(RunJobs) { IsBackground = true, Name = "akka-raft-testkit" };
            _thread.UnsafeStart();
        }

        Monitor.Pulse(_gate);
    }

    private void RunJobs()
    {
        _current = this;
        while (NextJob() is { } job)
        {
            _job = job;
            Exception? failure = null;
            try
            {
                job.Action();
            }
            catch (Exception cause)
            {
                failure = cause;
            }

            RunUntilIdle();

            // Count first. Once the caller continues, its next message must find this thread free.
            lock (_gate)
            {
                _unfinishedJobs--;
            }

            job.End(failure);
        }
    }

    /// <summary>
    /// Waits for the next job, or returns null if the thread should end. A later job starts another thread, so nobody has to dispose of
    /// this one.
    /// </summary>
    private Job? NextJob()
    {
        lock (_gate)
        {
            for (var ticks = 0; _jobs.Count == 0 && ticks < TicksUntilQuiet;)
            {
                ticks = Monitor.Wait(_gate, Tick) ? 0 : ticks + 1;
            }

            if (_jobs.TryDequeue(out var job))
            {
                return job;
            }

            if (_deferred.Count == 0)
            {
                _thread = null;
                return null;
            }

            IsAwaitedInRealTime = true;
            _unfinishedJobs++;
            return new Job(SendDeferred);
        }
    }

    private sealed class Job(Action action)
    {
        public volatile bool IsAwaitedBySpec;

        public Action Action => action;

        public TaskCompletionSource Done { get; } = new();

        public void End(Exception? failure)
        {
            if (failure is null)
            {
                Done.SetResult();
            }
            else
            {
                Done.SetException(failure);
            }
        }
    }
}

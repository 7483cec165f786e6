using System.Runtime.ExceptionServices;

namespace AkkaRaft.Wire.Json;

/// <summary>Runs recursive work on a state in a thread with a large stack. A stack overflow would end the process.</summary>
internal static class DeepStack
{
    /// <summary>The deepest nesting of objects and collections in a state. It also ends the recursion in a cycle.</summary>
    public const int MaxDepth = 50_000;

    /// <summary>
    /// The size of a thread's stack: about 10 kB for each level. This is address space: only the part that is used takes memory.
    /// </summary>
    private const int StackBytes = 512 * 1024 * 1024;

    /// <summary>How long a thread waits for more work. Then it ends, which frees the stack that a deep state has used.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(1);

    /// <summary>The work that no thread has taken yet. It is also the lock for <see cref="_idleThreads"/>.</summary>
    private static readonly Queue<Job> Waiting = new();
    private static int _idleThreads;

    [ThreadStatic]
    private static bool _isDeep;

    public static T Run<T>(Func<T> work)
    {
        T result = default!;
        Run(() => { result = work(); });
        return result;
    }

    public static void Run(Action work)
    {
        if (_isDeep)
        {
            work();
            return;
        }

        using var job = new Job(work);
        lock (Waiting)
        {
            // Starting a thread costs more than the work on a small state. But a job never waits for another, which may take minutes.
            if (_idleThreads <= Waiting.Count)
            {
                new Thread(RunJobs, StackBytes) { IsBackground = true, Name = "state" }.UnsafeStart();
            }

            Waiting.Enqueue(job);
            Monitor.Pulse(Waiting);
        }

        job.Wait();
    }

    private static void RunJobs()
    {
        _isDeep = true;
        while (TryRunNext())
        {
        }
    }

    /// <summary>
    /// Waits for a job and runs it. Returns false if none comes. This is a method of its own, so that an idle thread keeps no reference to
    /// its last job's state.
    /// </summary>
    private static bool TryRunNext()
    {
        Job? job;
        lock (Waiting)
        {
            if (Waiting.Count == 0)
            {
                _idleThreads++;
                Monitor.Wait(Waiting, IdleTime);
                _idleThreads--;
            }

            Waiting.TryDequeue(out job);
        }

        job?.Run();
        return job is not null;
    }

    private sealed class Job(Action work) : IDisposable
    {
        private readonly ManualResetEventSlim _done = new(initialState: false, spinCount: 0);
        private ExceptionDispatchInfo? _failure;

        public void Run()
        {
            try
            {
                work();
            }
            catch (Exception cause)
            {
                _failure = ExceptionDispatchInfo.Capture(cause);
            }

            _done.Set();
        }

        public void Wait()
        {
            _done.Wait();
            _failure?.Throw();
        }

        public void Dispose() => _done.Dispose();
    }
}

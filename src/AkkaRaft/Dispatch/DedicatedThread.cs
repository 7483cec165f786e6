using System.Collections.Concurrent;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>Runs work in order on one thread, which sleeps at once when there is none.</summary>
internal sealed class DedicatedThread : ExecutorService
{
    private readonly ConcurrentQueue<IRunnable> _work = new();
    private readonly ThreadSignal _signal = new();
    private int _isAsleep;
    private volatile bool _isShutDown;

    public DedicatedThread(string id)
        : base(id)
    {
        var thread = new Thread(Run) { IsBackground = true, Name = id };
        thread.Start();
    }

    public override void Execute(IRunnable run)
    {
        if (_isShutDown)
        {
            throw new RejectedExecutionException($"The thread of the dispatcher {Id} has ended.");
        }

        _work.Enqueue(run);
        Wake();
    }

    public override void Shutdown()
    {
        _isShutDown = true;
        Wake();
    }

    private void Wake()
    {
        // The enqueued work must be visible before _isAsleep is read.
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _isAsleep) == 1 && Interlocked.Exchange(ref _isAsleep, 0) == 1)
        {
            _signal.Set();
        }
    }

    private void Run()
    {
        while (!_isShutDown || !_work.IsEmpty)
        {
            while (_work.TryDequeue(out var run))
            {
                run.Run();
            }

            // A producer that enqueues after this point sees the flag and wakes us. The check below finds work enqueued earlier.
            Interlocked.Exchange(ref _isAsleep, 1);
            if (_work.IsEmpty && !_isShutDown)
            {
                _signal.Wait();
            }

            Volatile.Write(ref _isAsleep, 0);
        }
    }
}

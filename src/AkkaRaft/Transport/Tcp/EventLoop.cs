using System.Collections.Concurrent;
using Akka.Dispatch;

namespace AkkaRaft.Transport;

/// <summary>One thread that alternates between queued work and socket I/O, so that handling a message needs no thread switch.</summary>
internal sealed class EventLoop : ExecutorService
{
    /// <summary>The maximum number of work items between two polls, so that queued work cannot starve the connections.</summary>
    private const int MaxRuns = 64;

    // Twice the work items that a request and its reply need on their way through Akka.Remote and a server.
    private const int RunsPerFrame = 16;

    private readonly ConcurrentQueue<IRunnable> _work = new();
    private readonly Epoll _epoll = new();
    private readonly ConcurrentDictionary<int, LoopStream> _streams = new();
    private readonly Queue<Action> _beforePoll = [];
    private readonly Thread _thread;
    private int _lastNumber;
    private long _runs;
    private int _isAsleep;
    private volatile bool _isShutDown;
    private volatile bool _hasEnded;

    public EventLoop(string id)
        : base(id)
    {
        _thread = new Thread(Run) { IsBackground = true, Name = id };
        _thread.Start();
    }

    public bool IsShutDown => _isShutDown;

    public bool IsCurrent => Thread.CurrentThread == _thread;

    public override void Execute(IRunnable run)
    {
        if (!TryExecute(run))
        {
            throw new RejectedExecutionException($"The thread of the dispatcher {Id} has ended.");
        }
    }

    public bool TryExecute(IRunnable run)
    {
        if (_isShutDown)
        {
            return false;
        }

        _work.Enqueue(run);
        Wake();
        return !_hasEnded;
    }

    public override void Shutdown()
    {
        _isShutDown = true;
        Wake();
    }

    /// <summary>Returns the number under which a stream gets its events.</summary>
    public int Add(LoopStream stream)
    {
        // Numbers are not reused, because the loop may still hold an event of a closed stream.
        var number = Interlocked.Increment(ref _lastNumber);
        _streams[number] = stream;
        return number;
    }

    public void Remove(int number) => _streams.TryRemove(number, out _);

    public void Watch(nint descriptor, int number, EpollEvents before, EpollEvents after) =>
        _epoll.Watch(descriptor, number, before, after);

    /// <summary>Runs an action after the current batch of work. Call it only on the loop's thread.</summary>
    public void RunBeforePoll(Action action) => _beforePoll.Enqueue(action);

    /// <summary>The count of work items by which frames that arrive now should be handled. Call it only on the loop's thread.</summary>
    public long RunsAfter(int frames) => _runs + ((long)frames * RunsPerFrame);

    /// <summary>Whether the loop has no work, or has reached a count from <see cref="RunsAfter"/>. Call it only on its thread.</summary>
    public bool HasCaughtUp(long runs) => _runs >= runs || _work.IsEmpty;

    private void Wake()
    {
        // Publish the enqueued work before reading _isAsleep, or a wake-up could be lost.
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _isAsleep) == 1 && Interlocked.Exchange(ref _isAsleep, 0) == 1)
        {
            _epoll.Wake();
        }
    }

    private void Run()
    {
        while (!_isShutDown || !_work.IsEmpty)
        {
            for (var runs = 0; runs < MaxRuns && _work.TryDequeue(out var run); runs++)
            {
                run.Run();
                _runs++;
            }

            while (_beforePoll.TryDequeue(out var action))
            {
                action();
            }

            Poll();
        }

        _hasEnded = true;
        foreach (var stream in _streams.Values)
        {
            stream.Dispose();
        }
    }

    private void Poll()
    {
        var waits = false;
        if (_work.IsEmpty)
        {
            // Other threads wake the loop only while _isAsleep is set. Set the flag first, then recheck the queue so no work is missed.
            Interlocked.Exchange(ref _isAsleep, 1);
            waits = _work.IsEmpty && !_isShutDown;
        }

        var count = _epoll.Wait(waits);
        Volatile.Write(ref _isAsleep, 0);
        for (var place = 0; place < count; place++)
        {
            if (_streams.TryGetValue(_epoll.NumberAt(place), out var stream))
            {
                stream.OnReady(_epoll.EventsAt(place));
            }
        }
    }
}

/// <summary>The event flags of epoll(7).</summary>
[Flags]
internal enum EpollEvents : uint
{
    Readable = 0x001,
    Writable = 0x004,
    EdgeTriggered = 1u << 31,
}

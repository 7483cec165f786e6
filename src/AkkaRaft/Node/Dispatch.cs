using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace AkkaRaft.Node;

/// <summary>
/// Gives each actor its own thread. Unlike Akka's PinnedDispatcher, it does not spin before sleeping: on a busy machine with few cores,
/// spinning costs more CPU than the work itself.
/// </summary>
internal sealed class DedicatedThreadDispatcher(Config config, IDispatcherPrerequisites prerequisites)
    : MessageDispatcherConfigurator(config, prerequisites)
{
    private readonly Executors _executors = new(config, prerequisites);

    public override MessageDispatcher Dispatcher() => new Dispatcher(
        this,
        Config.GetString("id"),
        Config.GetInt("throughput"),
        Config.GetTimeSpan("throughput-deadline-time").Ticks,
        _executors,
        Config.GetTimeSpan("shutdown-timeout"));

    private sealed class Executors(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new DedicatedThread(id);
    }

    private sealed class DedicatedThread : ExecutorService
    {
        private readonly ConcurrentQueue<IRunnable> _work = new();
        private readonly ThreadSignal _signal = new();
        private int _isAsleep;
        private volatile bool _isShutDown;

        public DedicatedThread(string id)
            : base(id) => new Thread(Run) { IsBackground = true, Name = id }.Start();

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
}

/// <summary>
/// Wakes one waiting thread; a signal sent before the wait is kept. On Linux it uses a libc semaphore, which costs each side one system
/// call. <see cref="Monitor"/> needs several, and the woken thread then has to wait for the lock.
/// </summary>
#pragma warning disable CA1001 // A SemaphoreSlim needs no disposal unless its wait handle is used.
internal sealed class ThreadSignal
#pragma warning restore CA1001
{
    /// <summary>The space allocated for the semaphore. It exceeds the size of sem_t in every libc.</summary>
    private const int SemaphoreBytes = 64;

    private readonly nint _semaphore;
    private readonly SemaphoreSlim? _elsewhere;

    public ThreadSignal()
    {
        if (!OperatingSystem.IsLinux())
        {
            _elsewhere = new SemaphoreSlim(0);
            return;
        }

        _semaphore = Marshal.AllocHGlobal(SemaphoreBytes);
        if (Initialize(_semaphore, 0, 0) != 0)
        {
            throw new InvalidOperationException($"sem_init failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    ~ThreadSignal() => Marshal.FreeHGlobal(_semaphore);

    public void Set()
    {
        if (_elsewhere is not null)
        {
            _elsewhere.Release();
        }
        else
        {
            _ = Post(_semaphore);
            GC.KeepAlive(this);
        }
    }

    /// <summary>Waits for a signal. It may return without one, so the caller must check its condition again.</summary>
    public void Wait()
    {
        if (_elsewhere is not null)
        {
            _elsewhere.Wait();
        }
        else
        {
            _ = Wait(_semaphore);
            GC.KeepAlive(this);
        }
    }

    [DllImport("libc", EntryPoint = "sem_init", SetLastError = true)]
    private static extern int Initialize(nint semaphore, int shared, uint value);

    [DllImport("libc", EntryPoint = "sem_post")]
    private static extern int Post(nint semaphore);

    [DllImport("libc", EntryPoint = "sem_wait")]
    private static extern int Wait(nint semaphore);
}

/// <summary>
/// A mailbox that drops <see cref="PoisonPill"/> and <see cref="Kill"/>. Any remote sender can send them, and an actor cannot refuse them
/// itself. Local code can still stop the actor through its actor system.
/// </summary>
internal sealed class GuardedMailbox(Akka.Actor.Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<GuardedMessageQueue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new GuardedMessageQueue();
}

/// <summary>The unbounded queue of a <see cref="GuardedMailbox"/>. It supports stashing, and counts the client messages in it.</summary>
internal sealed class GuardedMessageQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly UnboundedDequeMessageQueue _queue = new();
    private int _requests;

    public bool HasMessages => _queue.HasMessages;

    public int Count => _queue.Count;

    public static bool HasRequests(IActorContext actor) =>
        ((ActorCell)actor).Mailbox?.MessageQueue is GuardedMessageQueue queue && Volatile.Read(ref queue._requests) > 0;

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (envelope.Message is not (PoisonPill or Kill))
        {
            Track(envelope, 1);
            _queue.Enqueue(receiver, envelope);
        }
    }

    public void EnqueueFirst(Envelope envelope)
    {
        Track(envelope, 1);
        _queue.EnqueueFirst(envelope);
    }

    public bool TryDequeue(out Envelope envelope)
    {
        var found = _queue.TryDequeue(out envelope);
        Track(envelope, -1);
        return found;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);

    private void Track(Envelope envelope, int change) => Interlocked.Add(ref _requests, envelope.Message is ClientMessage ? change : 0);
}

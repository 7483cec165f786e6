using Akka.Configuration;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>
/// Runs all its actors on up to <c>threads</c> threads of its own, in the order of a <see cref="RunQueue"/>. They start on demand and never
/// spin. Only one is woken at a time, so short work stays on few threads, while actors that block soon get one each.
/// </summary>
internal sealed class SharedThreadsDispatcher : MessageDispatcherConfigurator
{
    private readonly MessageDispatcher _dispatcher;

    public SharedThreadsDispatcher(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = DispatcherFactory.Create(this, id => new Pool(id, Config.GetInt("threads")));

    public override MessageDispatcher Dispatcher() => _dispatcher;

    private sealed class Pool(string id, int maxThreads) : ExecutorService(id)
    {
        private readonly Lock _gate = new();
        private readonly RunQueue _work = new();
        private readonly Stack<Worker> _idle = new();
        private int _threads;

        /// <summary>The worker that has been woken, and has not looked for work yet.</summary>
        private Worker? _waking;
        private bool _isShutDown;

        public override void Execute(IRunnable run)
        {
            Worker? next;
            lock (_gate)
            {
                if (_isShutDown)
                {
                    throw new RejectedExecutionException($"The threads of the dispatcher {Id} have ended.");
                }

                _work.Enqueue(run);
                next = NextToWake();
            }

            next?.Signal.Set();
        }

        public override void Shutdown()
        {
            lock (_gate)
            {
                _isShutDown = true;
                while (_idle.TryPop(out var worker))
                {
                    worker.Signal.Set();
                }
            }
        }

        private Worker? NextToWake()
        {
            if (_waking is not null || _work.IsEmpty)
            {
                return null;
            }

            if (!_idle.TryPop(out _waking) && _threads < maxThreads)
            {
                _threads++;
                var worker = new Worker();
                new Thread(() => Run(worker)) { IsBackground = true, Name = Id }.UnsafeStart();
                _waking = worker;
            }

            return _waking;
        }

        private void Run(Worker worker)
        {
            while (TryTake(worker, out var run, out var next))
            {
                next?.Signal.Set();
                if (run is null)
                {
                    worker.Signal.Wait();
                }
                else
                {
                    run.Run();
                }
            }
        }

        /// <summary>
        /// Takes a worker's next piece of work. Returns false if the thread should end. Without work, the worker must wait for its signal.
        /// </summary>
        private bool TryTake(Worker worker, out IRunnable? run, out Worker? next)
        {
            using var scope = _gate.EnterScope();
            run = null;
            next = null;
            if (_waking == worker)
            {
                _waking = null;
                worker.IsIdle = false;
            }

            if (worker.IsIdle && !_isShutDown)
            {
                // The wait ended without a signal, or with an old one.
                return true;
            }

            if (_work.TryDequeue(out run))
            {
                // This work may block, so another thread must look after the rest.
                next = NextToWake();
                return true;
            }

            worker.IsIdle = true;
            _idle.Push(worker);
            return !_isShutDown;
        }
    }

    private sealed class Worker
    {
        public ThreadSignal Signal { get; } = new();

        public bool IsIdle { get; set; }
    }
}

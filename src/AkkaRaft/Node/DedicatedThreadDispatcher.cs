using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Akka.Configuration;
using Akka.Dispatch;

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

    [SuppressMessage("Design", "CA1001", Justification = "The event needs no disposal unless its wait handle is used.")]
    private sealed class DedicatedThread : ExecutorService
    {
        private readonly ConcurrentQueue<IRunnable> _work = new();
        private readonly ManualResetEventSlim _signal = new(initialState: false, spinCount: 0);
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
            _signal.Set();
        }

        public override void Shutdown()
        {
            _isShutDown = true;
            _signal.Set();
        }

        private void Run()
        {
            while (!_isShutDown || !_work.IsEmpty)
            {
                // Reset before reading the queue, so that no signal is lost.
                _signal.Wait();
                _signal.Reset();
                while (_work.TryDequeue(out var run))
                {
                    run.Run();
                }
            }
        }
    }
}

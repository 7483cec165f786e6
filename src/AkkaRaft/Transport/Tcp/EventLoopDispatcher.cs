using Akka.Configuration;
using Akka.Dispatch;

namespace AkkaRaft.Transport;

/// <summary>Runs actors on the <see cref="EventLoop"/> that also serves the connections. An actor that blocks here stops all I/O.</summary>
internal sealed class EventLoopDispatcher : MessageDispatcherConfigurator
{
    private readonly LoopDispatcher _dispatcher;

    public EventLoopDispatcher(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new LoopDispatcher(this, new LoopProvider(config, prerequisites));

    public override MessageDispatcher Dispatcher() => _dispatcher;

    /// <summary>Returns the loop that runs the actors of Akka.Remote, or null if they have another dispatcher.</summary>
    public static EventLoop? LoopOf(Akka.Actor.ActorSystem system)
    {
        var id = system.Settings.Config.GetString("akka.remote.use-dispatcher");
        return string.IsNullOrEmpty(id) ? null : (system.Dispatchers.Lookup(id) as LoopDispatcher)?.Loop;
    }

    private sealed class LoopDispatcher(EventLoopDispatcher configurator, LoopProvider loops) : Dispatcher(
        configurator,
        configurator.Config.GetString("id"),
        configurator.Config.GetInt("throughput"),
        configurator.Config.GetTimeSpan("throughput-deadline-time").Ticks,
        loops,
        configurator.Config.GetTimeSpan("shutdown-timeout"))
    {
        public EventLoop Loop => loops.Current(Id);
    }

    /// <summary>Provides the event loop. Akka shuts a loop down when its last actor stops, so later actors get a new one.</summary>
    private sealed class LoopProvider(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        private readonly Lock _gate = new();
        private EventLoop? _loop;

        public override ExecutorService Produce(string id) => Current(id);

        public EventLoop Current(string id)
        {
            lock (_gate)
            {
                if (_loop is null || _loop.IsShutDown)
                {
                    _loop = new EventLoop(id);
                }

                return _loop;
            }
        }
    }
}

using Akka.Configuration;
using Akka.Dispatch;

namespace AkkaRaft.Remote;

/// <summary>Runs Akka.Remote on an event loop: one thread handles socket I/O, the remoting actors and the Raft actors.</summary>
public static class EventLoopRemoting
{
    private static readonly Config Settings = ConfigurationFactory.FromResource(
        "AkkaRaft.Remote.reference.conf", typeof(EventLoopRemoting).Assembly);

    /// <summary>
    /// Adds the event loop's settings as a fallback. Call it before adding <c>Raft.DefaultConfig</c>. With TLS, or on systems other than
    /// Linux, it returns the configuration unchanged and Akka uses its default transport. The two transports interoperate.
    /// </summary>
    public static Config WithEventLoop(this Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return OperatingSystem.IsLinux() && !config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl")
            ? config.WithFallback(Settings)
            : config;
    }
}

/// <summary>Runs actors on the <see cref="EventLoop"/> that also serves the connections. An actor that blocks here stops all I/O.</summary>
internal sealed class EventLoopDispatcher : MessageDispatcherConfigurator
{
    private readonly LoopDispatcher _dispatcher;

    public EventLoopDispatcher(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new LoopDispatcher(this, new Loops(config, prerequisites));

    public override MessageDispatcher Dispatcher() => _dispatcher;

    public static EventLoop LoopOf(Akka.Actor.ActorSystem system)
    {
        var id = system.Settings.Config.GetString("akka.remote.use-dispatcher");
        return system.Dispatchers.Lookup(id) is LoopDispatcher dispatcher
            ? dispatcher.Loop
            : throw new ConfigurationException(
                $"{nameof(EventLoopTransport)} needs an event loop: "
                + $"set {id}.type = \"{typeof(EventLoopDispatcher).FullName}, AkkaRaft.Remote\".");
    }

    private sealed class LoopDispatcher(EventLoopDispatcher configurator, Loops loops) : Dispatcher(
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
    private sealed class Loops(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
    {
        private readonly Lock _making = new();
        private EventLoop? _loop;

        public override ExecutorService Produce(string id) => Current(id);

        public EventLoop Current(string id)
        {
            lock (_making)
            {
                return _loop is { IsShutDown: false } ? _loop : _loop = new EventLoop(id);
            }
        }
    }
}

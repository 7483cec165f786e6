using Akka.Configuration;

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

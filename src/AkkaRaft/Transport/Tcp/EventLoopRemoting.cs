using Akka.Configuration;

namespace AkkaRaft.Transport;

/// <summary>Runs Akka.Remote on an event loop: one thread handles socket I/O, the remoting actors and the Raft actors.</summary>
public static class EventLoopRemoting
{
    private static readonly Config Settings = ConfigurationFactory.FromResource(
        "AkkaRaft.event-loop.conf", typeof(EventLoopRemoting).Assembly);

    /// <summary>
    /// Adds the event loop's settings as a fallback. Call it before adding <c>Raft.DefaultConfig</c>. On systems other than Linux, it
    /// returns the configuration unchanged. Nodes with and without the event loop interoperate.
    /// </summary>
    /// <remarks>For TLS on the event loop, call <c>WithRaftTls</c>. Akka's own certificate settings are refused at the start.</remarks>
    public static Config WithEventLoop(this Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return OperatingSystem.IsLinux() ? config.WithFallback(Settings) : config;
    }
}

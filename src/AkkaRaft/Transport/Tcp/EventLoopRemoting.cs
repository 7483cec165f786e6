using Akka.Configuration;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>Runs Akka.Remote on an event loop: one thread handles socket I/O, the remoting actors and the Raft actors.</summary>
public static class EventLoopRemoting
{
    internal const string Key = "akka-raft.event-loop";
    internal const string ProgramKey = "akkaraft.event-loop";

    private const string DispatcherKey = "akka.remote.use-dispatcher";
    private const string RemoteDispatcher = "akka.remote.default-remote-dispatcher";

    private static readonly Config Settings = ConfigurationFactory.FromResource(
        "AkkaRaft.event-loop.conf", typeof(EventLoopRemoting).Assembly);

    /// <summary>
    /// Adds the event loop's settings, as <c>akka-raft.event-loop = on</c> does in <c>Raft.CreateSetup</c> and in a host. They replace
    /// AkkaRaft's defaults, but not the application's values. On systems other than Linux, it returns the configuration unchanged. Nodes
    /// with and without the event loop interoperate.
    /// </summary>
    /// <remarks>TLS needs <c>akka-raft.tls</c> or <c>WithRaftTls</c>. Akka's own certificate settings are refused at the start.</remarks>
    public static Config WithEventLoop(this Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return OperatingSystem.IsLinux() ? SettingsOver(() => config).WithFallback(config) : config;
    }

    /// <summary>Whether a configuration asks for the event loop, and does not have its settings yet.</summary>
    internal static bool IsMissingIn(Config config) =>
        new SettingsReader(config).Switch(Key, byDefault: false) && OperatingSystem.IsLinux() && !IsAddedTo(config);

    /// <summary>Returns the event loop's settings. Put them first: each gives way to the application's value by itself.</summary>
    internal static Config SettingsOver(Func<Config> application) => DefaultValue.Yielding(Settings, application);

    /// <summary>Checks that a system does what <c>akka-raft.event-loop</c> says.</summary>
    /// <exception cref="RaftConfigurationException">The key has not been read, or another setting contradicts it.</exception>
    internal static void Check(Config config)
    {
        if (IsMissingIn(config))
        {
            throw new RaftConfigurationException(
                Key,
                "on",
                "it has not been read. Create the actor system with ActorSystem.Create(name, Raft.CreateSetup(config)). In Akka.Hosting,"
                + " add that HOCON before WithRaft, WithRaftClient and WithRaftRegion");
        }

        // The two names differ by one hyphen.
        if (new SettingsReader(config).Switch(ProgramKey, byDefault: false) && OperatingSystem.IsLinux() && !IsAddedTo(config))
        {
            throw new RaftConfigurationException(ProgramKey, "on", $"only the command-line program reads it. Write {Key} instead");
        }

        if (new SettingsReader(config).Switch(Key, byDefault: false))
        {
            RequireOwnDispatcher(config, Key);
        }
        else if (IsAddedTo(config) && DefaultValue.IsOverridden(config, Key))
        {
            throw new RaftConfigurationException(
                Key, "off", "the event loop has been turned on before, by WithEventLoop or by other HOCON. Remove one of the two");
        }
    }

    /// <summary>Refuses another dispatcher for Akka.Remote. The server would run on it, and there would be no loop.</summary>
    internal static void RequireOwnDispatcher(Config config, string switchKey)
    {
        if (!IsAddedTo(config) || !IsOurs(TcpTransport.ClassKey))
        {
            return;
        }

        var dispatcher = config.GetString(DispatcherKey, RemoteDispatcher);
        var typeKey = $"{dispatcher}.type";
        new SettingsReader(config).Require(
            IsOurs(typeKey),
            dispatcher == RemoteDispatcher ? typeKey : DispatcherKey,
            $"the event loop needs its own dispatcher. Remove this setting, or set {switchKey} = off");

        bool IsOurs(string key) =>
            config.GetString(key)?.StartsWith($"{typeof(EventLoopRemoting).Namespace}.", StringComparison.Ordinal) == true;
    }

    private static bool IsAddedTo(Config config) => DefaultValue.IsIn(config, $"{RemoteDispatcher}.type");
}

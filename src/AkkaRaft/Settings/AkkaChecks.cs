using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;

namespace AkkaRaft.Settings;

/// <summary>
/// Checks the settings of Akka that AkkaRaft reads or relies on. Akka reports its other settings itself. Call <see cref="Check"/> before
/// the actor system is created, because Akka would fail first, without naming the key.
/// </summary>
internal static class AkkaChecks
{
    public const string Tcp = "akka.remote.dot-netty.tcp";
    public const string TickKey = "akka.scheduler.tick-duration";

    /// <summary>The default tick of Akka's scheduler, which is also its minimum.</summary>
    public static readonly TimeSpan ShortestTick = TimeSpan.FromMilliseconds(10);

    private const string SchedulerKey = "akka.scheduler.implementation";
    private const string StopTimeoutKey = "akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout";

    // DotNetty's transport refuses smaller frames.
    private const int SmallestFrameBytes = 32_000;

    private static readonly Lazy<Config> Defaults = new(() => AkkaDefaults.Actor
        .WithFallback(ConfigurationFactory.FromResource("Akka.Remote.Configuration.Remote.conf", typeof(RemoteSettings).Assembly))
        .WithFallback(AkkaDefaults.Persistence));

    /// <summary>Checks a whole configuration. It need not include Akka's defaults.</summary>
    /// <exception cref="RaftConfigurationException">A value is invalid; the message names the key.</exception>
    public static void Check(Config config)
    {
        RefuseUnsupported(config);
        var reader = new SettingsReader(config.WithFallback(Defaults.Value));
        CheckActors(reader);
        CheckPersistence(reader);

        // Akka.Hosting chooses the provider in code, but WithRemoting also sets the port.
        CheckTransport(reader, hasRemoting: SettingsChecks.HasRemoting(reader) || config.HasPath($"{Tcp}.port"));
    }

    /// <summary>Refuses what Akka can do, but neither AkkaRaft's servers nor its clients can.</summary>
    public static void RefuseUnsupported(Config config)
    {
        // Artery, the second transport of Akka.NET 1.6, would ignore our settings for TLS, frames and reconnecting.
        Refuse(config, "akka.remote.artery.enabled", "AkkaRaft supports only classic remoting. Turn Artery off");

        // Local deployment would exempt our own actors, but not the replay filter that Akka.Persistence starts for the server.
        Refuse(
            config,
            "akka.actor.serialize-creators",
            "AkkaRaft's actors are created with arguments that cannot be serialized. Turn it off");
    }

    /// <summary>
    /// Refuses <c>akka.actor.serialize-messages</c>. A server's messages include the core's inputs, which cannot have Akka's marker for
    /// local messages.
    /// </summary>
    public static void RefuseSerializedMessages(Config config) => Refuse(
        config,
        "akka.actor.serialize-messages",
        "a server's actors send each other objects that cannot be serialized. Turn it off. Commands are serialized and read back in any"
        + " case");

    /// <summary>Whether the system uses Akka's own scheduler, whose timers fire only at its ticks.</summary>
    public static bool HasTicks(Config config) =>
        config.GetString(SchedulerKey)?.Contains(nameof(HashedWheelTimerScheduler), StringComparison.Ordinal) ?? true;

    public static void RequireDispatcher(SettingsReader reader, string key) => reader.Require(
        reader.Text(key) is { Length: > 0 } section && reader.Config.HasPath(section),
        key,
        "the path of a dispatcher's section is expected, such as akka.actor.default-dispatcher");

    private static void Refuse(Config config, string key, string why)
    {
        if (config.HasPath(key) && new SettingsReader(config).Switch(key))
        {
            throw new RaftConfigurationException(key, "on", why);
        }
    }

    private static void CheckActors(SettingsReader reader)
    {
        // Akka would hang while it starts.
        const string mailboxKey = "akka.actor.default-mailbox.mailbox-type";
        reader.Require(
            !reader.Text(mailboxKey).StartsWith("Akka.Dispatch.Bounded", StringComparison.Ordinal),
            mailboxKey,
            "Akka's guardians cannot start with a bounded mailbox. Remove this setting, and give your own actors one with WithMailbox");

        reader.Require(
            reader.Time(TickKey) >= ShortestTick || !HasTicks(reader.Config),
            TickKey,
            $"Akka's scheduler needs at least {SettingsReader.ToText(ShortestTick)}");

        // A server stops during the coordinated shutdown.
        reader.Time("akka.coordinated-shutdown.default-phase-timeout", maxDays: 365);
        if (reader.Config.HasPath(StopTimeoutKey))
        {
            reader.Time(StopTimeoutKey, maxDays: 365);
        }
    }

    private static void CheckTransport(SettingsReader reader, bool hasRemoting)
    {
        var config = reader.Config;
        RequirePort($"{Tcp}.port");
        RequirePort($"{Tcp}.public-port");
        reader.Switch(RemotePort.TlsKey);
        reader.Switch(RemoteGuards.UntrustedKey);

        // Akka.Remote would start with a bad value, and each connection between the servers would fail.
        reader.Time("akka.remote.transport-failure-detector.heartbeat-interval", maxDays: 365);
        reader.Time("akka.remote.transport-failure-detector.acceptable-heartbeat-pause", maxDays: 365);

        // Akka.Remote would hang while it starts.
        var adapters = KeyChecks.KeysOf(config, "akka.remote.adapters");
        reader.Require(
            config.GetStringList($"{Tcp}.applied-adapters").All(adapters.Contains),
            $"{Tcp}.applied-adapters",
            $"akka.remote.adapters has only {string.Join(", ", adapters)}");

        if (hasRemoting && reader.Text($"{Tcp}.transport-class").Contains(".DotNetty.", StringComparison.Ordinal))
        {
            reader.Size(SettingsChecks.FrameKey, min: SmallestFrameBytes, max: int.MaxValue);
        }

        void RequirePort(string key) => reader.Require(
            int.TryParse(reader.Text(key), out var port) && port is >= 0 and <= IPEndPoint.MaxPort,
            key,
            "a port from 0 to 65535 is expected");
    }

    /// <summary>A server is a persistent actor. It needs Akka.Persistence to start, and a permit for its recovery.</summary>
    private static void CheckPersistence(SettingsReader reader)
    {
        reader.Number("akka.persistence.max-concurrent-recoveries");
        RequirePlugins("akka.persistence.journal.auto-start-journals");
        RequirePlugins("akka.persistence.snapshot-store.auto-start-snapshot-stores");

        void RequirePlugins(string key)
        {
            // An empty name stands for the default plugin.
            var plugins = reader.Config.GetStringList(key).Where(plugin => plugin.Length > 0);
            if (plugins.FirstOrDefault(plugin => !reader.Config.HasPath($"{plugin}.class")) is { } missing)
            {
                throw reader.Wrong(key, $"the configuration has no plugin {missing}. Add its section with a class, or remove it here");
            }
        }
    }
}

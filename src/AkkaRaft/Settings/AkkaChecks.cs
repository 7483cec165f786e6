using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using Akka.Persistence;
using Akka.Remote;
using Akka.Remote.Transport;
using Akka.Remote.Transport.DotNetty;

namespace AkkaRaft.Settings;

/// <summary>
/// Refuses the settings of Akka, Akka.Remote and Akka.Persistence with which an actor system cannot run. Akka would fail without naming
/// the key, or hang, or start and then fail in an actor. So call <see cref="Check"/> before the system is created.
/// </summary>
internal static class AkkaChecks
{
    public const string Tcp = "akka.remote.dot-netty.tcp";
    public const string TickKey = "akka.scheduler.tick-duration";

    /// <summary>The default tick of Akka's scheduler, which is also its minimum.</summary>
    public static readonly TimeSpan ShortestTick = TimeSpan.FromMilliseconds(10);

    private const string SchedulerKey = "akka.scheduler.implementation";

    // DotNetty's transport refuses smaller frames.
    private const int SmallestFrameBytes = 32_000;

    private static readonly string[] Levels = ["DEBUG", "INFO", "WARNING", "ERROR", "OFF"];

    private static readonly string[] DispatcherSections =
    [
        "akka.actor.default-dispatcher", "akka.actor.internal-dispatcher", "akka.remote.default-remote-dispatcher",
        "akka.remote.backoff-remote-dispatcher",
    ];

    private static readonly Lazy<Config> Defaults = new(() => AkkaDefaults.Actor
        .WithFallback(ConfigurationFactory.FromResource("Akka.Remote.Configuration.Remote.conf", typeof(RemoteSettings).Assembly))
        .WithFallback(AkkaDefaults.Persistence));

    /// <summary>Checks a whole configuration. It need not include Akka's defaults.</summary>
    /// <exception cref="RaftConfigurationException">A value is invalid; the message names the key.</exception>
    public static void Check(Config config)
    {
        CheckForms(config);
        RefuseUnsupported(config);
        var reader = new SettingsReader(config.WithFallback(Defaults.Value));
        CheckLogging(reader);
        CheckActors(reader);
        CheckDispatchers(reader);
        CheckScheduler(reader);
        CheckRemoting(reader);
        CheckFailureDetectors(reader);
        CheckPersistence(reader);

        // Akka.Hosting chooses the provider in code, but WithRemoting also sets the port.
        CheckTransport(reader, hasRemoting: SettingsChecks.HasRemoting(reader) || config.HasPath($"{Tcp}.port"));
    }

    /// <summary>The first step of <see cref="Check"/>, for code that reads Akka's settings while it builds a configuration.</summary>
    public static void CheckForms(Config config) => ValueForms.Check(config, "akka", Defaults.Value.GetValue("akka"));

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

    private static void CheckLogging(SettingsReader reader)
    {
        RequireLevel("akka.loglevel");
        RequireLevel("akka.stdout-loglevel");
        RequireLevel("akka.remote.log-remote-lifecycle-events", "ON", "TRUE", "YES", "FALSE", "NO");
        RequireCount("akka.log-dead-letters", "on", "true", "yes");
        RequireCount("akka.remote.log-buffer-size-exceeding");
        foreach (var logger in reader.Config.GetStringList("akka.loggers"))
        {
            ClassNames.Load<object>(reader, "akka.loggers", logger);
        }

        ClassNames.Check<ILogMessageFormatter>(reader, "akka.logger-formatter", "");
        ClassNames.Check<MinimalLogger>(reader, "akka.stdout-logger-class", "");
        RequireDispatcher(reader, "akka.loggers-dispatcher");

        void RequireLevel(string key, params string[] more) => reader.Require(
            Levels.Concat(more).Contains(reader.Text(key).ToUpperInvariant()), key, "DEBUG, INFO, WARNING, ERROR or OFF is expected");

        void RequireCount(string key, params string[] more)
        {
            // Unlike a log level, these words must be in lower case.
            var text = reader.Text(key);
            var isWord = text is "off" or "false" or "no" || more.Contains(text);
            reader.Require(isWord || int.TryParse(text, out _), key, "off in lower case, or an integer is expected");
        }
    }

    private static void CheckActors(SettingsReader reader)
    {
        ClassNames.Check<IActorRefProvider>(reader, "akka.actor.provider", "local", "remote", "cluster");
        ClassNames.Check<SupervisorStrategyConfigurator>(
            reader,
            "akka.actor.guardian-supervisor-strategy",
            "Akka.Actor.DefaultSupervisorStrategy",
            "Akka.Actor.StoppingSupervisorStrategy");

        const string mailboxKey = "akka.actor.default-mailbox.mailbox-type";
        var mailbox = ClassNames.Check<MailboxType>(reader, mailboxKey);
        reader.Require(
            mailbox != typeof(BoundedMailbox) && mailbox != typeof(BoundedDequeBasedMailbox),
            mailboxKey,
            "Akka's guardians cannot start with a bounded mailbox. Remove this setting, and give your own actors one with WithMailbox");

        const string shutdown = "akka.coordinated-shutdown";
        reader.Require(
            reader.Switch($"{shutdown}.terminate-actor-system") || !reader.Switch($"{shutdown}.run-by-actor-system-terminate"),
            $"{shutdown}.terminate-actor-system",
            $"it must be on unless {shutdown}.run-by-actor-system-terminate is off too");
    }

    private static void CheckDispatchers(SettingsReader reader)
    {
        foreach (var section in DispatcherSections)
        {
            if (reader.Config.HasPath($"{section}.type"))
            {
                ClassNames.Check<MessageDispatcherConfigurator>(
                    reader, $"{section}.type", "Dispatcher", "ForkJoinDispatcher", "TaskDispatcher", "PinnedDispatcher",
                    "SynchronizedDispatcher");
            }

            if (reader.Config.HasPath($"{section}.executor"))
            {
                ClassNames.Check<ExecutorServiceConfigurator>(
                    reader, $"{section}.executor", "", "default-executor", "thread-pool-executor", "fork-join-executor", "task-executor",
                    "channel-executor", "current-context-executor");
            }
        }
    }

    private static void CheckScheduler(SettingsReader reader)
    {
        ClassNames.Check<IScheduler>(reader, SchedulerKey);
        reader.Require(
            !HasTicks(reader.Config) || reader.Config.GetTimeSpan(TickKey) >= ShortestTick,
            TickKey,
            $"Akka's scheduler needs at least {SettingsReader.ToText(ShortestTick)}");
    }

    private static void CheckRemoting(SettingsReader reader)
    {
        const string transportsKey = "akka.remote.enabled-transports";
        var transports = reader.Config.GetStringList(transportsKey);
        reader.Require(
            transports.Count > 0 && transports.All(section => reader.Config.HasPath($"{section}.transport-class")),
            transportsKey,
            $"a list of transports' sections is expected, such as [\"{Tcp}\"]");
        if (reader.Text("akka.remote.use-dispatcher").Length > 0)
        {
            RequireDispatcher(reader, "akka.remote.use-dispatcher");
        }

        var adapters = reader.Config.GetValue("akka.remote.adapters").GetObject().Items.Keys;
        reader.Require(
            reader.Config.GetStringList($"{Tcp}.applied-adapters").All(adapters.Contains),
            $"{Tcp}.applied-adapters",
            $"akka.remote.adapters has only {string.Join(", ", adapters)}");
    }

    private static void CheckTransport(SettingsReader reader, bool hasRemoting)
    {
        RequirePort($"{Tcp}.port");
        RequirePort($"{Tcp}.public-port");
        reader.Require(
            reader.Text($"{Tcp}.byte-order").ToLowerInvariant() is "little-endian" or "big-endian",
            $"{Tcp}.byte-order",
            "little-endian or big-endian is expected");
        var transport = ClassNames.Check<Akka.Remote.Transport.Transport>(reader, $"{Tcp}.transport-class")!;
        if (hasRemoting && transport.Namespace == typeof(DotNettySslSetup).Namespace)
        {
            reader.Size(SettingsChecks.FrameKey, min: SmallestFrameBytes, max: int.MaxValue);
        }

        void RequirePort(string key) =>
            reader.Require(reader.Config.GetInt(key) is >= 0 and <= IPEndPoint.MaxPort, key, "a port from 0 to 65535 is expected");
    }

    /// <summary>
    /// Checks the settings of the failure detectors. Akka.Remote creates a detector only for a connection or a watch. With a bad value,
    /// each of them would fail.
    /// </summary>
    private static void CheckFailureDetectors(SettingsReader reader)
    {
        const string transport = "akka.remote.transport-failure-detector";
        const string watch = "akka.remote.watch-failure-detector";
        ClassNames.Check<FailureDetector>(reader, $"{transport}.implementation-class");
        ClassNames.Check<FailureDetector>(reader, $"{watch}.implementation-class");
        reader.Time($"{transport}.heartbeat-interval", maxDays: 365);
        reader.Time($"{watch}.heartbeat-interval", maxDays: 365);
        reader.Time($"{watch}.min-std-deviation");
        reader.Number($"{watch}.max-sample-size");
        reader.Require(reader.Config.GetDouble($"{watch}.threshold") > 0, $"{watch}.threshold", "a number above 0 is expected");
    }

    private static void CheckPersistence(SettingsReader reader)
    {
        reader.Number("akka.persistence.max-concurrent-recoveries");
        ClassNames.Check<IStashOverflowStrategyConfigurator>(reader, "akka.persistence.internal-stash-overflow-strategy");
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

using Xunit;

namespace AkkaRaft.Testing;

/// <summary>
/// The settings of Akka, Akka.Remote and Akka.Persistence that services and their tests commonly change, and mistakes in those that
/// AkkaRaft relies on. Each works, or is refused by name. Three theories run this table: in a node, in a host and in a spec.
/// </summary>
/// <remarks>A row that works costs a start, so it combines related settings. A refusal costs next to nothing.</remarks>
public static class AkkaSettings
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    private static readonly AkkaSetting[] Rows =
    [
        // Logging.
        new("all logging", """
            akka { loglevel = debug, stdout-loglevel = DEBUG, log-config-on-start = on, log-dead-letters = on }
            akka { log-dead-letters-during-shutdown = on, log-dead-letters-suspend-duration = infinite }
            akka.actor.debug { receive = on, autoreceive = on, lifecycle = on, fsm = on, event-stream = on, unhandled = on }
            akka.actor.debug { router-misconfiguration = on, log-timers = on }
            akka.actor.telemetry.enabled = on
            akka.remote { log-remote-lifecycle-events = INFO, log-frame-size-exceeding = 1000b, log-buffer-size-exceeding = off }
            akka.remote { log-sent-messages = on, log-received-messages = on }
            JOURNAL.replay-filter.debug = on
            """),
        new("no logging", """
            akka { loglevel = OFF, stdout-loglevel = off, loggers = [], log-dead-letters = 0, log-serializer-override-on-start = off }
            akka.remote.log-remote-lifecycle-events = off
            """),
        new("other loggers", """
            akka { loggers = ["Akka.Event.DefaultLogger", "Akka.Event.TraceLogger, Akka"], logger-startup-timeout = 1m }
            akka { logger-async-start = on, logger-formatter = "Akka.Event.DefaultLogMessageFormatter, Akka" }
            akka.loggers-dispatcher = akka.actor.internal-dispatcher
            """),

        // Actors.
        Refused("akka.actor.serialize-creators", "on"),
        Refused("akka.actor.serialize-messages", "on"),

        // Akka.Remote 1.5.75 starts its own transport within ask-timeout. ApplicationLimitsTests has 1 ms, without remoting.
        new("short timeouts", "akka.actor { ask-timeout = 1s, creation-timeout = 1s, unstarted-push-timeout = 1s }"),
        new("strict guardian and serialization", """
            akka.actor.guardian-supervisor-strategy = "Akka.Actor.StoppingSupervisorStrategy"
            akka.actor.serialization-settings.allow-unregistered-types = off
            akka.extensions = ["Akka.Persistence.Persistence, Akka.Persistence"]
            """),
        new("remote provider", $$"""
            akka.actor.provider = "Akka.Remote.RemoteActorRefProvider, Akka.Remote"
            {{Tcp}} { hostname = "127.0.0.1", port = PORT }
            """),
        new("cluster provider", $$"""
            akka.actor.provider = cluster
            {{Tcp}} { hostname = "127.0.0.1", port = PORT }
            """),
        Refused("akka.actor.provider", "local") with { Spec = null },
        new("serializer that is not there", """
            akka.actor.serializers.hyperion = "Akka.Serialization.HyperionSerializer, Akka.Serialization.Hyperion"
            akka.actor.serialization-bindings { "System.Object" = hyperion }
            """),

        // Dispatchers and mailboxes.
        new("fork-join-executor", """
            akka.actor.default-dispatcher { executor = fork-join-executor, throughput = 1, throughput-deadline-time = 10ms }
            akka.actor.default-dispatcher.fork-join-executor { parallelism-min = 2, parallelism-max = 2 }
            akka.actor.internal-dispatcher.executor = fork-join-executor
            akka.remote.default-remote-dispatcher { executor = fork-join-executor, throughput = 100 }
            """),
        new("channel-executor for Akka's own actors", """
            akka.actor.internal-dispatcher.executor = channel-executor
            akka.remote.default-remote-dispatcher.executor = channel-executor
            akka.remote.backoff-remote-dispatcher.executor = channel-executor
            """),
        Refused("akka.actor.default-dispatcher.executor", "channel-executor"),
        new("task dispatcher", "akka.actor.default-dispatcher { type = TaskDispatcher, executor = task-executor }"),
        new("deque mailboxes", "akka.actor.default-mailbox.mailbox-type = \"Akka.Dispatch.UnboundedDequeBasedMailbox\""),
        Refused("akka.actor.default-mailbox.mailbox-type", "\"Akka.Dispatch.BoundedMailbox\""),
        new("small stashes", """
            akka.actor.default-mailbox.stash-capacity = 1
            akka.actor.deployment.default.stash-capacity = 1
            akka.persistence.internal-stash-overflow-strategy = "Akka.Persistence.DiscardConfigurator, Akka.Persistence"
            """),

        // The scheduler, and shutdown.
        new("Akka's scheduler", """
            akka.scheduler { implementation = "Akka.Actor.HashedWheelTimerScheduler", tick-duration = 20ms, ticks-per-wheel = 100 }
            akka.scheduler.shutdown-timeout = 1s
            """) { Spec = "akka.scheduler.implementation" },

        // The schedulers of the event loop and of the kit have no ticks.
        Refused("akka.scheduler.tick-duration", "1ms") with { Node = null, Spec = null },
        Refused("akka.scheduler.tick-duration", "1s") with { Node = null, Spec = null },
        new("coordinated shutdown", """
            akka.coordinated-shutdown { default-phase-timeout = 30s, run-by-clr-shutdown-hook = off, exit-clr = off }
            akka.coordinated-shutdown.phases.service-stop { timeout = 1s, recover = off }
            """),
        new("no coordinated shutdown", "akka.coordinated-shutdown { run-by-actor-system-terminate = off, terminate-actor-system = off }"),
        Refused("akka.coordinated-shutdown.default-phase-timeout", "long"),
        Refused("akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout", "long"),

        // Remoting. A spec has none.
        new("the platform's buffers", $"{Tcp} {{ send-buffer-size = 0b, receive-buffer-size = 0b }}"),
        new("tuned sockets", $$"""
            {{Tcp}} { send-buffer-size = 30MiB, receive-buffer-size = 30MiB, maximum-frame-size = 30MiB, backlog = 16 }
            {{Tcp}} { write-buffer-high-water-mark = 128KiB, write-buffer-low-water-mark = 64KiB, connection-timeout = 30s }
            {{Tcp}} { tcp-nodelay = off, tcp-keepalive = off, tcp-reuse-addr = off-for-windows, enforce-ip-family = on }
            {{Tcp}} { public-hostname = "127.0.0.1", public-port = PORT, batching.enabled = off }
            {{Tcp}}.server-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            """),
        new("tuned associations", $$"""
            akka.remote { use-passive-connections = off, retry-gate-closed-for = 1s, handshake-timeout = 30s, startup-timeout = 1m }
            akka.remote { flush-wait-on-shutdown = 100ms, system-message-buffer-size = 1000, quarantine-after-silence = 1h }
            akka.remote.transport-failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 1m }
            akka.remote.watch-failure-detector { threshold = 12, heartbeat-interval = 2s, acceptable-heartbeat-pause = 30s }
            {{Tcp}}.batching { enabled = on, max-pending-writes = 100 }
            """),
        Remoting($"{Tcp}.applied-adapters", "[trttl, gremlin]"),
        Remoting($"{Tcp}.port", "0"),
        Remoting($"{Tcp}.public-port", "1"),
        Remoting($"{Tcp}.public-hostname", "\"127.0.0.2\""),
        Remoting($"{Tcp}.byte-order", "big-endian") with { Host = null },
        Remoting($"{Tcp}.maximum-frame-size", "16KiB") with { Node = null },
        Remoting("akka.remote.use-dispatcher", "akka.actor.default-dispatcher") with { Host = null },
        Remoting("akka.remote.default-remote-dispatcher.type", "ForkJoinDispatcher") with { Host = null },
        new("untrusted mode", "akka.remote { untrusted-mode = on, trusted-selection-paths = [\"/user/orders\"] }")
        {
            Host = "akka.remote.trusted-selection-paths",
        },
        Refused($"{Tcp}.applied-adapters", "[throttle]"),
        Refused($"{Tcp}.port", "70000"),
        Refused($"{Tcp}.port", "any"),
        Refused($"{Tcp}.maximum-frame-size", "4KiB"),
        Refused($"{Tcp}.enable-ssl", "maybe"),
        Refused($"{Tcp}.maximum-frame-size", "4 megs"),
        Refused("akka.remote.transport-failure-detector.heartbeat-interval", "0s"),
        Refused("akka.remote.transport-failure-detector.acceptable-heartbeat-pause", "long"),
        Refused("akka.remote.untrusted-mode", "maybe"),
        Refused("akka.remote.artery.enabled", "on"),

        // Persistence.
        new("tuned persistence", """
            akka.persistence { max-concurrent-recoveries = 1, snapshot-store.plugin = "akka.persistence.snapshot-store.inmem" }
            akka.persistence.journal.auto-start-journals = ["akka.persistence.journal.inmem"]
            akka.persistence.journal-plugin-fallback { recovery-event-timeout = 1m, circuit-breaker.max-failures = 1 }
            JOURNAL { max-message-batch-size = 1, recovery-event-timeout = 2m, replay-filter.window-size = 1 }
            JOURNAL.circuit-breaker { max-failures = 1, call-timeout = 1m, reset-timeout = 1m }
            JOURNAL { batch-size = 1, buffer-size = 100, parallelism = 4, replay-batch-size = 10, auto-initialize = off }
            """),
        new("the default journal starts with the system", """akka.persistence.journal.auto-start-journals = [""]"""),
        Refused("akka.persistence.max-concurrent-recoveries", "0"),
        Refused("akka.persistence.max-concurrent-recoveries", "all"),
        Refused("akka.persistence.journal.auto-start-journals", """["akka.persistence.journal.mongodb"]"""),
        Refused("JOURNAL.plugin-dispatcher", "my-dispatcher"),
        Refused("JOURNAL.recovery-event-timeout", "0s"),
        Refused("JOURNAL.circuit-breaker.call-timeout", "10 sec"),
        Refused("JOURNAL.circuit-breaker.max-failures", "many"),
        Refused("JOURNAL.replay-filter.mode", "off"),

        // Akka.Persistence.Sql. The journal of a spec has no tables.
        Sql("default.journal.table-name", "events"),
        Sql("default.journal.columns.message", "payload"),
        Sql("default.tag.table-name", "event_tags"),
        Sql("default.schema-name", "raft"),
        Sql("table-mapping", "sqlite"),
        Sql("tag-write-mode", "Csv"),
        Sql("delete-compatibility-mode", "on"),
        Sql("batch-size", "many"),
        Sql("batch-size", "0"),
        Sql("read-isolation-level", "dirty"),

        // Akka.TestKit. Only a spec reads these.
        new("test settings", """
            akka.test { timefactor = 3, single-expect-default = 10s, default-timeout = 10s, filter-leeway = 10s }
            """),
    ];

    public static TheoryData<string> Names => [.. Rows.Select(row => row.Name)];

    public static AkkaSetting Named(string name) => Rows.Single(row => row.Name == name);

    private static AkkaSetting Refused(string key, string value) =>
        new($"{key} = {value}", $"{key} = {value}") { Node = key, Host = key, Spec = key };

    private static AkkaSetting Remoting(string key, string value) => Refused(key, value) with { Spec = null };

    private static AkkaSetting Sql(string key, string value) => Refused($"JOURNAL.{key}", value) with { Spec = null };
}

using Akka.Configuration;
using Akka.Dispatch;
using AkkaRaft.Core;
using AkkaRaft.Settings;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.TestKit;

/// <summary>Builds the HOCON of a test cluster: its members, their journals, the virtual clock and the dispatcher.</summary>
internal static class SpecConfiguration
{
    public const string ClusterId = "spec";

    private const string SchedulerKey = "akka.scheduler.implementation";

    private static readonly Config VirtualClock = ConfigurationFactory.ParseString($"{SchedulerKey} = \"{NameOf<VirtualScheduler>()}\"");

    /// <summary>
    /// The settings of the dispatchers. They take precedence, so that a spec can share the HOCON of its service. Loggers run at once, so
    /// that the log level has no effect on the order of the other actors.
    /// </summary>
    private static readonly Config Threads = ConfigurationFactory.ParseString($$"""
        akka.actor.default-dispatcher.type = "{{NameOf<SeededDispatcher.Factory>()}}"
        akka.actor.internal-dispatcher.type = "{{NameOf<SeededDispatcher.Factory>()}}"
        akka.persistence.dispatchers {
          default-plugin-dispatcher.type = "{{NameOf<SeededDispatcher.Factory>()}}"
          default-replay-dispatcher.type = "{{NameOf<SeededDispatcher.Factory>()}}"
          default-stream-dispatcher.type = "{{NameOf<SeededDispatcher.Factory>()}}"
        }
        akka.loggers-dispatcher = akka.test.calling-thread-dispatcher
        akka-raft {
          dispatcher = {{Dispatchers.DefaultDispatcherId}}
          state-machine-dispatcher = {{Dispatchers.DefaultDispatcherId}}
          client.dispatcher = {{Dispatchers.DefaultDispatcherId}}
          default-snapshot-dispatcher.type = "{{NameOf<SeededDispatcher.Factory>()}}"
        }
        """);

    /// <summary>The keys that reveal a node's file, which has at least one of them.</summary>
    private static readonly string[] NodeKeys = ["akka-raft.members", "akka-raft.server-id", "akka-raft.discovery"];

    /// <summary>The settings that override those of a node's file.</summary>
    /// <remarks>A node's transport may need certificates, and its disk a folder, which only its own machine has.</remarks>
    private static readonly Config InsteadOfNode = ConfigurationFactory.ParseString("""
        akka.actor.provider = local
        akka-raft.disk-directory = ""
        """);

    /// <summary>The settings that keep a spec apart from the service whose HOCON it shares.</summary>
    /// <remarks>A spec must not take a service's port, join its cluster or write to its backups. That service may be running.</remarks>
    private static readonly Config Isolation = ConfigurationFactory.ParseString("""
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", public-hostname = "", port = 0, public-port = 0 }
        akka.cluster.seed-nodes = []
        akka-raft { join = off, discovery = static, backup-directory = "", archive-log = off }
        """);

    public static IEnumerable<ServerId> Names(int servers) => Enumerable.Range(1, servers).Select(number => new ServerId($"node{number}"));

    public static Config Of(int servers, int joining, string config, Func<IStateMachine>? stateMachine)
    {
        var own = ConfigurationFactory.ParseString(config);
        if (own.GetString(SchedulerKey) is { } scheduler && Type.GetType(scheduler) != typeof(VirtualScheduler))
        {
            throw new RaftConfigurationException(
                SchedulerKey, $"'{scheduler}'", "a spec has its own virtual time. Remove this setting, and call Advance");
        }

        var journals = Names(servers + joining).Select(id => $$"""
            akka-raft-testkit.journal.{{id}} {
              class = "{{NameOf<TestJournal>()}}"
              plugin-dispatcher = {{Dispatchers.DefaultDispatcherId}}
              store = "{{id}}"
              replay-filter.mode = fail
            }
            """);
        var defaults = ConfigurationFactory.ParseString($$"""
            akka.persistence.journal-plugin-fallback.replay-filter.mode = fail
            akka.loggers = ["{{NameOf<SpecLogger>()}}"]
            akka.stdout-loglevel = ERROR

            # Virtual time has no GC or scheduling pauses, so tests can use the short timeouts from the Raft paper.
            akka-raft { election-timeout-min = 150ms, election-timeout-max = 300ms, heartbeat-interval = 50ms }
            {{string.Join('\n', journals)}}
            akka-raft.cluster-id = {{ClusterId}}
            akka-raft.allow-volatile-journal = on
            """);
        var members = ConfigurationFactory.ParseString($"akka-raft.members = [{string.Join(", ", Names(servers).Select(MemberOf))}]");
        var shared = NodeKeys.Any(own.HasPath) ? InsteadOfNode.WithFallback(own) : own;
        var ofStore = SpecPersistence.DefaultsFor(stateMachine);
        var whole = VirtualClock.WithFallback(members).WithFallback(shared).WithFallback(defaults).WithFallback(ofStore)
            .WithFallback(Raft.DefaultConfig);
        if (!own.IsEmpty)
        {
            AkkaChecks.Check(whole);
            AkkaChecks.RefuseSerializedMessages(whole);
        }

        return Threads
            .WithFallback(Isolation)
            .WithFallback(SpecPersistence.Overrides(own, ofStore, Names(servers).Select(RelayAddress)))
            .WithFallback(whole);
    }

    public static string RelayName(ServerId server) => $"net-{server.Value}";

    public static string RelayAddress(ServerId server) => $"akka://test/user/{RelayName(server)}";

    public static RaftSettings SettingsOf(Config config, ServerId server, bool joins)
    {
        var membership = joins ? $"join = on, members = [{MemberOf(server)}]" : "";
        var own = ConfigurationFactory.ParseString(
            $"akka-raft {{ server-id = {server}, journal-plugin-id = \"akka-raft-testkit.journal.{server}\", {membership} }}");
        return RaftSettings.From(own.WithFallback(config));
    }

    public static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";

    private static string MemberOf(ServerId server) => $"{{ id = {server}, address = \"{RelayAddress(server)}\" }}";
}

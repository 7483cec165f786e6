using Akka.Configuration;
using AkkaRaft.Core;

namespace AkkaRaft.TestKit;

/// <summary>Builds the HOCON of a test cluster: its members, their journals and the virtual clock.</summary>
internal static class SpecConfiguration
{
    public const string ClusterId = "spec";

    public static IEnumerable<ServerId> Names(int servers) => Enumerable.Range(1, servers).Select(number => new ServerId($"node{number}"));

    public static Config Of(int servers, int joining, string config)
    {
        var journals = Names(servers + joining).Select(id => $$"""
            akka-raft-testkit.journal.{{id}} {
              class = "AkkaRaft.TestKit.TestJournal, AkkaRaft.TestKit"
              plugin-dispatcher = "akka.actor.default-dispatcher"
              store = "{{id}}"
              replay-filter.mode = fail
            }
            """);
        var defaults = ConfigurationFactory.ParseString($$"""
            akka.scheduler.implementation = "AkkaRaft.TestKit.Time.VirtualScheduler, AkkaRaft.TestKit"
            akka.persistence.journal-plugin-fallback.replay-filter.mode = fail

            # Virtual time has no GC or scheduling pauses, so tests can use the short timeouts from the Raft paper.
            akka-raft { election-timeout-min = 150ms, election-timeout-max = 300ms, heartbeat-interval = 50ms }
            {{string.Join('\n', journals)}}
            akka-raft { cluster-id = {{ClusterId}}, members = [{{string.Join(", ", Names(servers).Select(MemberOf))}}] }
            """);
        return ConfigurationFactory.ParseString(config).WithFallback(defaults).WithFallback(Raft.DefaultConfig);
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

    private static string MemberOf(ServerId server) => $"{{ id = {server}, address = \"{RelayAddress(server)}\" }}";
}

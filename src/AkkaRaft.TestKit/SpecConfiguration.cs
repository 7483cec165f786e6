using System.Text;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.TestKit;

internal static class SpecConfiguration
{
    public const string ClusterId = "spec";

    public static Config Of(int servers, int joining, string config, out IReadOnlyDictionary<string, string> storeNames)
    {
        var run = Guid.NewGuid().ToString("N");
        var text = new StringBuilder(
            """
            akka.scheduler.implementation = "AkkaRaft.TestKit.Time.VirtualScheduler, AkkaRaft.TestKit"
            akka.persistence.journal-plugin-fallback.replay-filter.mode = fail

            # Nothing pauses a server in virtual time, so specs use the timeouts of the paper.
            akka-raft { election-timeout-min = 150ms, election-timeout-max = 300ms, heartbeat-interval = 50ms }

            """);
        var names = new Dictionary<string, string>();
        for (var number = 1; number <= servers + joining; number++)
        {
            var id = $"node{number}";
            names[id] = $"{run}-{id}";
            text.AppendLine(
                $$"""
                akka-raft-testkit.journal.{{id}} {
                  class = "AkkaRaft.TestKit.TestJournal, AkkaRaft.TestKit"
                  plugin-dispatcher = "akka.actor.default-dispatcher"
                  store = "{{names[id]}}"
                  replay-filter.mode = fail
                }
                """);
        }

        storeNames = names;
        var founders = Enumerable.Range(1, servers).Select(number => $"node{number}");
        var members = string.Join(", ", founders.Select(id => $"{{ id = {id}, address = \"{GateAddress(new ServerId(id))}\" }}"));
        text.AppendLine($"akka-raft {{ cluster-id = {ClusterId}, members = [{members}] }}");
        return ConfigurationFactory.ParseString(config)
            .WithFallback(ConfigurationFactory.ParseString(text.ToString()))
            .WithFallback(Raft.DefaultConfig);
    }

    public static string GateName(ServerId server) => $"net-{server.Value}";

    public static string GateAddress(ServerId server) => $"akka://test/user/{GateName(server)}";

    public static RaftSettings SettingsOf(Config config, ServerId server, bool joins)
    {
        var membership = joins ? $"join = on, members = [{{ id = {server}, address = \"{GateAddress(server)}\" }}]" : "";
        var own = ConfigurationFactory.ParseString(
            $"akka-raft {{ server-id = {server}, journal-plugin-id = \"akka-raft-testkit.journal.{server}\", {membership} }}");
        return RaftSettings.From(own.WithFallback(config));
    }
}

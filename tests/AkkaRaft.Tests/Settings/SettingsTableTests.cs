using Akka.Configuration;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Tests.Settings;

/// <summary>
/// The bounds of every key in <c>reference.conf</c>. The smallest and the largest value are accepted, and a server starts with them. A
/// value out of range is refused, with the key, the value and what is expected.
/// </summary>
public sealed class SettingsTableTests
{
    private const string LongTimes = "election-timeout-max = 1d";
    private static readonly string[] Times = ["0ms", "999us", "-1s", "86401s", "3000000d", "soon", "infinite", "\"\""];
    private static readonly string[] Numbers = ["0", "-1", "2147483648", "1.5", "many", "\"\""];
    private static readonly string[] Sizes = ["16B", "1023B", "0", "-1KiB", "1025TiB", "99999999EiB", "much", "\"\""];
    private static readonly string[] Switches = ["perhaps", "2", "\"\""];

    /// <summary>The other settings that discovery through Akka.Cluster requires.</summary>
    private const string OfCluster =
        """
        }
        akka { actor.provider = cluster, cluster.roles = [raft, other] }
        akka-raft.members = [node1, node2]
        akka-raft { server-id = node1, discovery = cluster
        """;

    private static readonly Row[] Rows =
    [
        new("cluster-id", "a", new string('a', 64), ["\"\"", new string('a', 65), "\"a b\"", "\"..\"", "\"ä\""]),
        new("server-id", "node1", "node3", ["\"\"", "node9", "\"no de1\"", "\"..\"", "\".\""]),
        new(
            "members",
            "[{ id = node1, address = \"akka.tcp://raft@127.0.0.1:1\" }]",
            "{ node1 = \"akka.tcp://raft@127.0.0.1:65535\" }",
            ["[]", "text", "{ node1 = nowhere }", "[{ id = node1 }]", "{ node1 = \"akka.tcp://raft@127.0.0.1:65536\" }",
                "{ node1 = \"akka.tcp://raft@127.0.0.1:0\" }", "{ node1 = \"akka.tcp://raft@127.0.0.1\" }"])
        {
            Part = "",
            IsAnyKey = true,
        },
        new("join", "off", "on", Switches),
        new("listen-before-forming", "1ms", "1d", Times),
        new("use-configured-addresses", "off", "on", Switches),
        new("discovery", "static", "cluster", ["\"\"", "dynamic", "on"]) { WithLargest = OfCluster },
        new("discovery-role", "raft", "other", ["\"\"", "third"]) { With = OfCluster, WithLargest = OfCluster, IsAnyKey = true },
        new("lift-quarantine", "off", "on", Switches),
        new("auto-activate-version", "on", "off", Switches),
        new("on-exception", "fail-command", "halt", ["\"\"", "ignore", "on"]),
        new("event-retention", "1KiB", "1TiB", Sizes),
        new("max-event-age", "1ms", "36500d", ["0ms", "36501d", "soon"]),
        new("max-event-backlog", "1KiB", "1TiB", Sizes),
        new("max-event-delay", "1ms", "1d", Times),
        new("election-timeout-min", "2ms", "1d", Times) { With = "heartbeat-interval = 1ms", WithLargest = LongTimes },
        new("election-timeout-max", "2ms", "1d", Times) { With = "heartbeat-interval = 1ms, election-timeout-min = 2ms" },
        new("heartbeat-interval", "1ms", "12h", Times) { WithLargest = "election-timeout-min = 1d, " + LongTimes },
        new("max-apply-delay", "1ms", "1d", Times),
        new("max-command-size", "1KiB", "123904B", [.. Sizes, "123905B"]),
        new("max-waiting-queries", "1", "2147483647", Numbers),
        new("backup-directory", "\"\"", "\"some/folder\"", []),
        new("backup-interval", "1ms", "365d", ["0ms", "366d", "soon"]),
        new("backups-to-keep", "1", "2147483647", Numbers),
        new("archive-log", "off", "on", Switches) { WithLargest = "backup-directory = backups" },
        new("max-archive-backlog", "1KiB", "1TiB", Sizes),
        new("lease-reads", "off", "on", Switches),
        new("max-clock-drift", "0", "0.5", ["-0.1", "0.51", "NaN", "some", "\"\""]),
        new("priority", "-2147483648", "2147483647", ["high", "2147483648", "1.5", "\"\""]),
        new("data-directory", "\"\"", "\"some/folder\"", []),
        new("repair", "off", "on", Switches),
        new("journal-plugin-id", "\"\"", "\"akka.persistence.journal.disk\"", ["nowhere", "akka-raft"]) { IsAnyKey = true },
        new("snapshot-directory", "\"\"", "\"some/folder\"", []),
        new("snapshot-entries", "0", "2147483647", ["-1", "2147483648", "never", "\"\""]),
        new("snapshot-size", "0", "1TiB", ["-1", "1025TiB", "much", "\"\""]),
        new("max-transfer-log", "1KiB", "1TiB", ["0", "1025TiB", "much", "\"\""]),
        new("allow-volatile-journal", "off", "on", Switches),
        new("allow-json-payloads", "off", "on", Switches),
        new("allow-plaintext", "off", "on", Switches),
        new("max-connections", "1", "2147483647", ["0", "2147483648", "many"]),
        new("max-pending-connections", "1", "2147483647", ["0", "2147483648", "many"]),
        new("disk-directory", "\"\"", "\"some/folder\"", []),
        new("min-free-disk", "0", "1024TiB", ["-1", "1025TiB", "16EiB", "much", "\"\""]),
        new("keep-background-gc-alive", "off", "on", Switches),
        new("event-loop", "off", "on", Switches),
        Dispatcher("dispatcher"),
        Dispatcher("state-machine-dispatcher"),
        new("client.cluster-id", "\"\"", "\"some-cluster\"", []),
        new("client.timeout", "1ms", "1d", Times),
        new("client.session", "off", "on", Switches),
        new("client.session-timeout", "1ms", "365d", ["0ms", "366d", "3000000d", "10675199d", "soon"]),
        new("client.max-pending-requests", "1", "2147483647", Numbers),
        Dispatcher("client.dispatcher"),
    ];

    public static TheoryData<string> Keys => [.. Rows.Select(row => row.Key)];

    [Fact]
    public void Each_key_of_the_reference_has_a_row_here()
    {
        var keys = LeavesOf(Raft.DefaultConfig.GetConfig("akka-raft"), "").ToList();

        Assert.Equal(keys, Rows.Select(row => row.Key));
    }

    [Fact]
    public void The_defaults_alone_are_settings_for_a_client() =>
        Assert.Equal(TimeSpan.FromSeconds(5), RaftClientSettings.From(Raft.DefaultConfig).Timeout);

    [Theory]
    [MemberData(nameof(Keys))]
    public void The_smallest_and_the_largest_value_work(string key)
    {
        var row = Rows.Single(row => row.Key == key);
        foreach (var (value, with) in new[] { (row.Smallest, row.With), (row.Largest, row.WithLargest) })
        {
            var settings = Read(row, value, with);

            var server = new RaftServer(
                settings.ServerId, settings.Members.Select(member => member.Id), new PersistentState(), settings.Protocol, seed: 1, incarnation: 1);
            var now = TimeSpan.Zero;
            Assert.NotEmpty(server.Step(new Started(now)));
            now += settings.Protocol.ElectionTimeoutMax + settings.Protocol.ElectionTimeoutMax;
            server.Step(new TimerElapsed(now, RaftTimer.Election));
        }
    }

    [Theory]
    [MemberData(nameof(Keys))]
    public void A_value_out_of_range_is_refused_with_the_key_the_value_and_what_is_expected(string key)
    {
        var row = Rows.Single(row => row.Key == key);
        foreach (var value in row.Refused)
        {
            var refusal = Record.Exception(() => Read(row, value, row.With)) as RaftConfigurationException;

            Assert.True(refusal is not null, $"akka-raft.{key} = {value} was taken");
            Assert.Contains(row.Part ?? value.Trim('"'), refusal.Message);
            Assert.Contains("but ", refusal.Message);
            if (!row.IsAnyKey)
            {
                Assert.Equal("akka-raft." + key, refusal.Key);
            }
        }
    }

    [Theory]
    [InlineData("Data Source=:memory:")]
    [InlineData("Data Source=file:raft?mode=memory&cache=shared")]
    [InlineData("Data Source=raft.db;Mode=Memory")]
    [InlineData("datasource=' :MEMORY: '")]
    [InlineData("Default Timeout=8")]
    [InlineData("nonsense")]
    public void An_in_memory_database_is_refused_as_a_journal(string connection)
    {
        var sqlite = $$"""
            akka.persistence.journal.disk { provider-name = "SQLite.MS", connection-string = "{{connection}}" }
            """;

        var refusal = Assert.Throws<RaftConfigurationException>(() => ReadText(sqlite));

        Assert.Equal("akka.persistence.journal.disk.connection-string", refusal.Key);
        Assert.Contains($"'{connection}'", refusal.Message);
        ReadText(sqlite + "\nakka-raft.allow-volatile-journal = on");
        ReadText(sqlite.Replace(connection, "Data Source=data/memory/raft.db;Default Timeout=8", StringComparison.Ordinal));
        ReadText(sqlite.Replace("SQLite.MS", "PostgreSQL.15", StringComparison.Ordinal));
    }

    [Fact]
    public void A_clients_system_is_checked_as_a_servers_is()
    {
        Refused("akka-raft.client.timeot = 1s", "akka-raft.client.timeout");
        Refused("akka-raft.max-command-size = 1MiB", "123904 bytes");

        static void Refused(string change, string part) => Assert.Contains(
            part,
            Assert.Throws<RaftConfigurationException>(() => RaftClientSettings.From(ConfigurationFactory.ParseString(change))).Message);
    }

    private static Row Dispatcher(string key) =>
        new(key, "\"akka.actor.default-dispatcher\"", "\"akka-raft.default-server-dispatcher\"", ["\"\"", "nowhere", "akka-raft"]);

    private static IEnumerable<string> LeavesOf(Config config, string path) => config.Root.GetObject().Items
        .Where(field => !(field.Value.IsObject() && path.Length == 0 && field.Key != "client"))
        .SelectMany(field => field.Value.IsObject()
            ? LeavesOf(config.GetConfig(field.Key), $"{field.Key}.")
            : [path + field.Key]);

    private static RaftSettings Read(Row row, string value, string with)
    {
        var change = $"akka-raft {{ {with}\n }}\nakka-raft.{row.Key} = {value}";
        return ReadText(row.Key == "members" ? $"{change}\nakka-raft.server-id = node1" : change);
    }

    private static RaftSettings ReadText(string change)
    {
        // Appended HOCON does not always replace an earlier object or list, so leave out the default members.
        var good = change.Contains("akka-raft.members", StringComparison.Ordinal)
            ? SettingsTests.Good[..SettingsTests.Good.IndexOf("  members", StringComparison.Ordinal)] + "}"
            : SettingsTests.Good;
        var config = ConfigurationFactory.ParseString($"{good}\n{change}");
        _ = RaftClientSettings.From(config);
        return RaftSettings.From(config);
    }

    /// <summary>A key and its values.</summary>
    /// <param name="Key">The key below <c>akka-raft</c>.</param>
    /// <param name="Smallest">The smallest value, or the first of a few, that works.</param>
    /// <param name="Largest">The largest value, or another, that works.</param>
    /// <param name="Refused">Values that do not.</param>
    private sealed record Row(string Key, string Smallest, string Largest, string[] Refused)
    {
        /// <summary>Extra settings that make the smallest value valid, and keep other keys from causing the refusals.</summary>
        public string With { get; init; } = "";

        /// <summary>Extra settings that make the largest value valid.</summary>
        public string WithLargest { get; init; } = "";

        /// <summary>Text that each refusal must contain. The default is the value itself.</summary>
        public string? Part { get; init; }

        /// <summary>Whether a refusal may name a key that this one points to.</summary>
        public bool IsAnyKey { get; init; }
    }
}

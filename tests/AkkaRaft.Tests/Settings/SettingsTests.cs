using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Tests.Settings;

/// <summary>What a server reads from HOCON, and what it refuses.</summary>
public sealed class SettingsTests
{
    internal const string Good =
        """
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
        akka.persistence.journal.plugin = "akka.persistence.journal.disk"
        akka.persistence.journal.disk { class = "Some.Durable.Journal, Some", replay-filter.mode = fail }
        akka-raft {
          cluster-id = kv
          server-id = node1
          members {
            node1 = "akka.tcp://raft@127.0.0.1:5001"
            node2 = "akka.tcp://raft@127.0.0.1:5002"
            node3 = "akka.tcp://raft@127.0.0.1:5003"
          }
        }
        """;

    [Fact]
    public void A_node_says_who_it_is_and_takes_the_defaults_for_the_rest()
    {
        var settings = Read("");

        Assert.Equal("kv", settings.ClusterId);
        Assert.Equal(new ServerId("node1"), settings.ServerId);
        Assert.Equal(["node1", "node2", "node3"], settings.Members.Select(member => member.Id.Value));
        Assert.Equal("akka.tcp://raft@127.0.0.1:5002/user/raft", settings.Members[1].ContactPath);
        Assert.Equal("akka.tcp://raft@127.0.0.1:5002/user/raft/server", settings.Members[1].ServerPath);
        Assert.Equal(128_000 - 4096, settings.MaxAnswerBytes);
    }

    [Theory]
    [InlineData("", 20_000)]
    [InlineData("akka-raft.snapshot-entries = 100000", 100_000)]
    [InlineData("akka-raft.snapshot-entries = 0", 0)]
    public void State_on_disk_takes_more_snapshots_unless_the_application_has_chosen(string hocon, long entries) =>
        Assert.Equal(entries, Read(hocon).WithStateOnDisk().Protocol.SnapshotEntries);

    [Fact]
    public void The_defaults_of_the_protocol_are_those_of_the_core_with_longer_timeouts_and_snapshots()
    {
        var expected = new ProtocolOptions
        {
            MaxCommandBytes = 128_000 - 4096,
            SnapshotEntries = 100_000,
            SnapshotBytes = 64 * 1024 * 1024,
            SnapshotGrowth = 0.125,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(600),
            ElectionTimeoutMax = TimeSpan.FromSeconds(1),
            HeartbeatInterval = TimeSpan.FromMilliseconds(100),
            ListenBeforeForming = TimeSpan.FromMilliseconds(1500),
        };

        Assert.Equal(expected, Read("").Protocol);
    }

    [Theory]
    [InlineData("", 128_000 - 4096)]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 80000b", 80_000 - 4096)]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 2097152b", 1540 * 1024)]
    [InlineData("akka-raft.max-command-size = 64KiB", 64 * 1024)]
    public void The_largest_command_is_as_large_as_the_frame_allows(string change, int bytes)
    {
        Assert.Equal(bytes, Read(change).Protocol.MaxCommandBytes);
        Assert.Equal(bytes, RaftClientSettings.From(ConfigurationFactory.ParseString(change)).MaxCommandBytes);
    }

    [Fact]
    public void Members_may_be_written_as_a_list()
    {
        var settings = Read(
            """
            akka-raft.members = [
              { id = node1, address = "akka.tcp://raft@127.0.0.1:5001" }
              { id = b, address = "akka.tcp://raft@127.0.0.1:7/user/other" }
            ]
            """);

        Assert.Equal("akka.tcp://raft@127.0.0.1:7/user/other/server", settings.Members[1].ServerPath);
    }

    [Fact]
    public void A_server_that_joins_needs_only_its_own_address()
    {
        const string joining =
            """
            akka-raft { join = on, server-id = node4, members = [{ id = node4, address = "akka.tcp://raft@127.0.0.1:5004" }] }
            """;

        Assert.Equal(new ServerId("node4"), Assert.Single(Read(joining).Members).Id);

        var lost = Assert.Throws<RaftConfigurationException>(() => Read("akka-raft { join = on, server-id = node4 }"));
        Assert.Contains("akka-raft.members must include this server's own address (found: node1, node2, node3)", lost.Message);
        var local = Assert.Throws<RaftConfigurationException>(() => Read($"{joining}\nakka.actor.provider = local"));
        Assert.Equal("akka.actor.provider", local.Key);
    }

    [Fact]
    public void The_minimum_free_disk_may_be_zero_but_must_be_a_size()
    {
        Assert.Equal(0, Read("akka-raft.min-free-disk = 0").MinFreeDiskBytes);
        var wrong = Assert.Throws<RaftConfigurationException>(() => Read("akka-raft.min-free-disk = much"));
        Assert.Equal("akka-raft.min-free-disk", wrong.Key);
    }

    [Fact]
    public void Each_default_has_a_comment_above_it()
    {
        using var reader = new StreamReader(typeof(Raft).Assembly.GetManifestResourceStream("AkkaRaft.reference.conf")!);
        string[] lines = [.. reader.ReadToEnd().Split('\n').Select(line => line.Trim())];
        var end = Array.FindIndex(lines, line => line.StartsWith("akka.actor", StringComparison.Ordinal));
        for (var i = 0; i < end; i++)
        {
            if (lines[i].Contains(" = ") && !lines[i].StartsWith('#') && !lines[i].Contains("class ="))
            {
                var above = lines[i - 1];
                var isExplained = above.StartsWith('#') || above.Contains("class =") || above.EndsWith('{');
                Assert.True(isExplained, $"No comment above '{lines[i]}'.");
            }
        }
    }

    [Theory]
    [InlineData("akka-raft.cluster-id = \"\"", "akka-raft.cluster-id", "a name of")]
    [InlineData("akka-raft.server-id = \"no good\"", "akka-raft.server-id", "'no good'")]
    [InlineData("akka-raft.server-id = nul", "akka-raft.server-id", "cannot name a folder")]
    [InlineData("akka-raft.server-id = \"node1.\"", "akka-raft.server-id", "cannot name a folder")]
    [InlineData("akka-raft.server-id = node9", "akka-raft.server-id", "node1, node2, node3")]
    [InlineData("akka-raft.members.node3 = \"akka.tcp://raft@127.0.0.1:5001\"", "akka-raft.members", "the same address")]
    [InlineData("akka-raft.members.node3 = \"not an address\"", "akka-raft.members", "'not an address'")]
    [InlineData("akka-raft.members = [{id=a,address=\"akka://x\"},{id=a,address=\"akka://y\"}]", "akka-raft.members", "once")]
    [InlineData("akka-raft.election-timeout-min = 2s", "akka-raft.election-timeout-max", "1s")]
    [InlineData("akka-raft.election-timeout-min = 90ms", "akka-raft.election-timeout-min", "at least twice akka-raft.heartbeat-interval")]
    [InlineData("akka-raft.heartbeat-interval = soon", "akka-raft.heartbeat-interval", "'soon'")]
    [InlineData("akka-raft.heartbeat-interval = 0ms", "akka-raft.heartbeat-interval", "from 1ms to 1d")]
    [InlineData("akka-raft.lease-reads = maybe", "akka-raft.lease-reads", "on or off")]
    [InlineData("akka-raft.max-clock-drift = 0.6", "akka-raft.max-clock-drift", "from 0 to 0.5")]
    [InlineData("akka-raft.priority = high", "akka-raft.priority", "'high'")]
    [InlineData("akka-raft.snapshot-entries = -1", "akka-raft.snapshot-entries", "from 0 to")]
    [InlineData("akka-raft.join = perhaps", "akka-raft.join", "on or off")]
    [InlineData("akka-raft.max-command-size = 1MiB", "akka-raft.max-command-size", "123904 bytes")]
    [InlineData("akka.actor.provider = local", "akka.actor.provider", "'remote'")]
    [InlineData("akka-raft.journal-plugin-id = \"akka.persistence.journal.lost\"", "akka-raft.journal-plugin-id", "no such section")]
    [InlineData("akka.persistence.journal.disk.replay-filter.mode = warn", "akka.persistence.journal.disk.replay-filter.mode", "'fail'")]
    public void Nonsense_is_refused_with_the_key_the_value_and_what_is_expected(string change, string key, string part)
    {
        var refusal = Assert.Throws<RaftConfigurationException>(() => Read(change));

        Assert.Equal(key, refusal.Key);
        Assert.StartsWith(key, refusal.Message);
        Assert.Contains(part, refusal.Message);
    }

    [Fact]
    public void Waits_are_at_least_the_election_timeout()
    {
        var settings = Read("akka-raft.election-timeout-max = 5s");

        Assert.Equal(TimeSpan.FromSeconds(5), settings.ReconnectAfter);
        Assert.Equal(TimeSpan.FromSeconds(5), settings.Protocol.MaxWriteStall);
    }

    [Fact]
    public void Batches_and_chunks_fit_a_small_frame()
    {
        var protocol = Read("akka.remote.dot-netty.tcp.maximum-frame-size = 32000b").Protocol;

        Assert.Equal((27904, 27904), (protocol.MaxBatchBytes, protocol.SnapshotChunkBytes));
    }

    [Fact]
    public void The_backlog_has_room_for_the_largest_command()
    {
        var protocol = Read("akka.remote.dot-netty.tcp.maximum-frame-size = 128MiB, akka-raft.max-command-size = 100MiB").Protocol;

        Assert.Equal((200L << 20, 800L << 20), (protocol.MaxUncommittedBytes, protocol.MaxUnappliedBytes));
    }

    [Theory]
    [InlineData(0, 0.125)]
    [InlineData(50_000, 0.0625)]
    [InlineData(200_000, 0.125)]
    public void Fewer_snapshot_entries_also_shorten_the_delay_for_a_large_state(int entries, double growth) =>
        Assert.Equal(growth, Read($"akka-raft.snapshot-entries = {entries}").Protocol.SnapshotGrowth);

    [Fact]
    public void A_misspelt_key_is_refused_with_the_nearest_known_one()
    {
        var refusal = Assert.Throws<RaftConfigurationException>(() => Read("akka-raft.heartbeat-intervall = 50ms"));

        Assert.Equal("akka-raft.heartbeat-intervall", refusal.Key);
        Assert.Contains("akka-raft.heartbeat-interval.", refusal.Message);
        Assert.Throws<RaftConfigurationException>(() => Read("akka-raft.client.timeot = 1s"));
    }

    [Fact]
    public void A_journal_in_memory_is_refused_unless_it_is_allowed()
    {
        const string inMemory =
            """
            akka.persistence.journal.plugin = "akka.persistence.journal.inmem"
            akka.persistence.journal-plugin-fallback.replay-filter.mode = fail

            """;

        var refusal = Assert.Throws<RaftConfigurationException>(() => Read(inMemory));

        Assert.Contains("allow-volatile-journal", refusal.Message);
        Read(inMemory + "akka-raft.allow-volatile-journal = on");
    }

    [Theory]
    [InlineData("akka-raft.members.node1 = \"akka.tcp://raft@10.0.0.1:5001\"")]
    [InlineData("akka.remote.dot-netty.tcp.hostname = \"0.0.0.0\"\nakka.remote.dot-netty.tcp.public-hostname = \"127.0.0.1\"")]
    public void An_address_that_is_not_loopback_needs_TLS(string elsewhere)
    {
        const string withTls =
            """

            akka.remote.dot-netty.tcp.enable-ssl = on
            akka-raft.members {
              node1 = "akka.ssl.tcp://raft@10.0.0.1:5001"
              node2 = "akka.ssl.tcp://raft@10.0.0.2:5001"
              node3 = "akka.ssl.tcp://raft@10.0.0.3:5001"
            }
            """;

        var refusal = Assert.Throws<RaftConfigurationException>(() => Read(elsewhere));

        Assert.Equal("akka.remote.dot-netty.tcp.enable-ssl", refusal.Key);
        Read(elsewhere + withTls);
        Read(elsewhere + "\nakka-raft.allow-plaintext = on");
    }

    [Theory]
    [InlineData("akka-raft.members.node2 = \"akka.tcp://raft@localhost:5002\"", "'localhost' must be written '127.0.0.1'")]
    [InlineData("akka-raft.members.node2 = \"akka.tcp://raft@host2.:5002\"", "'host2.' must be written 'host2'")]
    [InlineData("akka-raft.members.node2 = \"akka.tcp://other@127.0.0.1:5001\"", "127.0.0.1:5001 appears under two names")]
    [InlineData("akka-raft.members.node2 = \"akka.ssl.tcp://raft@127.0.0.1:5002\"", "to begin with akka.tcp://")]
    [InlineData("akka-raft.members = [{ id = node1, address = \"akka.tcp://raft@127.0.0.1:5001\" }, "
        + "{ id = node1, address = \"akka.tcp://raft@127.0.0.1:5002\" }]", "node1 appears more than once")]
    [InlineData("akka.remote.dot-netty.tcp.hostname = \"\"", "hostname is missing or empty")]
    [InlineData("akka.remote.dot-netty.tcp.hostname = localhost", "'localhost' must be written '127.0.0.1'")]
    public void A_node_has_one_name_and_listens_where_it_says(string change, string expected) =>
        Assert.Contains(expected, Assert.Throws<RaftConfigurationException>(() => Read(change)).Message);

    [Fact]
    public void A_list_of_members_takes_the_place_of_an_object_that_is_set_before_it()
    {
        var settings = RaftSettings.From(ConfigurationFactory.ParseString(
            Good + "\nakka-raft.members = [{ id = node1, address = \"akka.tcp://raft@127.0.0.1:7001\" }]"));

        Assert.Equal(["akka.tcp://raft@127.0.0.1:7001"], settings.Members.Select(member => member.Address));
    }

    private static RaftSettings Read(string change) =>
        RaftSettings.From(ConfigurationFactory.ParseString(change).WithFallback(ConfigurationFactory.ParseString(Good)));
}

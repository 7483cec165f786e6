using Akka.Configuration;

namespace AkkaRaft.Tests.Settings;

/// <summary>What <c>akka-raft.discovery = cluster</c> requires, and the errors when that is missing.</summary>
public sealed class DiscoverySettingsTests
{
    private const string Good =
        """
        akka { actor.provider = cluster, cluster.roles = [raft] }
        akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft {
          cluster-id = kv, server-id = node1, members = [node1, node2, node3]
          discovery = cluster, allow-volatile-journal = on
        }
        """;

    [Fact]
    public void Members_are_only_ids()
    {
        var settings = RaftSettings.From(ConfigurationFactory.ParseString(Good));

        Assert.Equal(["node1", "node2", "node3"], settings.Members.Select(member => member.Id.Value));
        Assert.All(settings.Members, member => Assert.Empty(member.Address));
    }

    [Theory]
    [InlineData("akka.actor.provider = remote", "akka.actor.provider is 'remote'", "it must be 'cluster'")]
    [InlineData("akka.cluster.roles = [web]", "akka.cluster.roles is [web]", "it must include 'raft'")]
    [InlineData("akka-raft.members = [{ id = node1, address = \"akka.tcp://app@127.0.0.1:1\" }]", "akka-raft.members is", "only ids")]
    [InlineData("akka-raft.members = [node1, node1]", "akka-raft.members is", "node1 appears more than once")]
    [InlineData("akka-raft.members = [node1, Node1]", "akka-raft.members is", "Node1 differs from another id only in case")]
    [InlineData("akka-raft.server-id = node9", "akka-raft.server-id is 'node9'", "akka-raft.members has only node1, node2, node3")]
    [InlineData("akka-raft.discovery = static", "akka-raft.members is", "only with akka-raft.discovery = cluster")]
    [InlineData("akka.remote.dot-netty.tcp.public-hostname = localhost", "public-hostname is 'localhost'", "'127.0.0.1'")]
    [InlineData("akka.remote.dot-netty.tcp.public-hostname = \"10.0.0.1\"", "enable-ssl is off", "which is not loopback")]
    public void An_invalid_setting_is_refused_with_the_key_and_what_is_expected(string change, string found, string expected)
    {
        var config = ConfigurationFactory.ParseString(change).WithFallback(ConfigurationFactory.ParseString(Good));

        var refusal = Assert.Throws<RaftConfigurationException>(() => RaftSettings.From(config));

        Assert.Contains(found, refusal.Message);
        Assert.Contains(expected, refusal.Message);
    }
}

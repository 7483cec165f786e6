using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Links;

namespace AkkaRaft.Sharding.Tests.Links;

public sealed class OlderNodesTests
{
    private static readonly Address Node = Address.Parse("akka.tcp://shop@first:4000");
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);

    private readonly OlderNodes _older = new(Silence);

    public OlderNodesTests() => _older.OnHeartbeat(Node, OlderNodes.Unnamed, TimeSpan.Zero);

    [Fact]
    public void A_node_that_names_no_format_gets_no_advice_before_a_replica_has_shown_it() =>
        Assert.Null(_older.Describe(ClusterFormat.Base));

    [Theory]
    [InlineData(2, "on first:4000 reads only up to format 2, and cannot run together with this one. Stop all nodes")]
    [InlineData(3, "on first:4000 reads only up to format 3. The cluster keeps that format, and a node can go back")]
    public void The_first_message_of_a_replica_decides_the_advice(int format, string advice)
    {
        _older.OnReplicaMessage(format);

        Assert.Contains(advice, _older.Describe(ClusterFormat.Base));
        Assert.Equal(format, _older.Resolve(OlderNodes.Unnamed));
    }

    [Fact]
    public void A_node_that_is_refused_is_reported_without_a_message_of_a_replica() =>
        Assert.Contains("Upgrade first:4000", _older.Describe(ClusterFormat.Named));

    [Theory]
    [InlineData(2, ClusterFormat.Base, true)]
    [InlineData(3, ClusterFormat.Base, false)]
    [InlineData(3, ClusterFormat.Named, true)]
    public void Only_a_node_below_the_needed_format_is_refused(int format, int needed, bool isRefused)
    {
        _older.OnReplicaMessage(format);

        Assert.Equal(isRefused, _older.AnyIsRefused(needed));
    }

    [Fact]
    public void An_upgraded_node_is_no_longer_reported()
    {
        _older.OnHeartbeat(Node, ClusterFormat.Latest, TimeSpan.Zero);

        Assert.Null(_older.Describe(ClusterFormat.Named));
    }

    [Fact]
    public void A_silent_node_is_forgotten()
    {
        _older.OnTick(Silence);
        Assert.NotNull(_older.Describe(ClusterFormat.Named));

        _older.OnTick(2 * Silence);
        Assert.Null(_older.Describe(ClusterFormat.Named));
    }
}

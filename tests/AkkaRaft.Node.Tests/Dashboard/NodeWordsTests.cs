using AkkaRaft.Node.Dashboard;

namespace AkkaRaft.Node.Tests.Dashboard;

public sealed class NodeWordsTests
{
    [Theory]
    [InlineData("leader 2, follower 2 of=1", "", "leader", "leads in term 2")]
    [InlineData("leader 2, follower 2 of=1", "12", "stale leader", "still acts as the leader of term 2, without a majority")]
    [InlineData("leader 2 starting, follower 2", "", "starting", "is starting")]
    [InlineData("leader 2 silent, follower 2", "", "no answer", "does not answer")]
    [InlineData("follower 2 of=2, leader 2", "", "follower", "follows node2 in term 2")]
    [InlineData("follower 2 of=2, leader 2 killed", "", "follower", "follows node2 in term 2, but cannot reach it")]
    [InlineData("follower 2 of=2 sick, leader 2", "", "follower", "follows node2 in term 2, and is unhealthy: its disk is full")]
    [InlineData("follower 2 of=2, leader 2 voters=2 log=6", "", "removed", "was removed from the cluster")]
    public void A_node_is_described_by_its_current_process(string nodes, string cut, string role, string description)
    {
        var cluster = Clusters.Of(nodes, cut);

        Assert.Equal(role, NodeWords.RoleOf(cluster.Nodes[0], cluster));
        Assert.Equal(description, NodeWords.Describe(cluster.Nodes[0], cluster));
    }

    [Theory]
    [InlineData("leader 2", "follower 3", "is no longer the leader")]
    [InlineData("leader 2 paused", "follower 3", "is no longer the leader")]
    [InlineData("leader 2 starting", "follower 3", null)]
    [InlineData("leader 2 paused", "leader 2", null)]
    [InlineData("precandidate 2", "precandidate 3", null)]
    [InlineData("follower 2", "leader 3", "leads in term 3")]
    public void Only_a_real_change_of_role_is_news(string before, string now, string? expected) =>
        Assert.Equal(expected, NodeWords.RoleChange(Clusters.Of(before).Nodes[0], Clusters.Of(now).Nodes[0]));
}

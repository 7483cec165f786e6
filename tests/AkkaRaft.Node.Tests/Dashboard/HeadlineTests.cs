using AkkaRaft.Node.Dashboard;

namespace AkkaRaft.Node.Tests.Dashboard;

public sealed class HeadlineTests
{
    [Theory]
    [InlineData("leader 1", "", "node1 leads in term 1. 1 of 1 server answers.")]
    [InlineData("leader 2, follower 2 of=1, follower 2 of=1", "", "node1 leads in term 2. 3 of 3 servers answer.")]
    [InlineData("leader 2, follower 2 of=1, follower 2 paused", "", "node1 leads in term 2. 2 of 3 servers answer.")]
    [InlineData("leader 2, follower 2 of=1, follower 2 of=1", "23", "node1 leads in term 2. 3 of 3 servers answer.")]
    [InlineData(
        "leader 2, follower 2 of=1, precandidate 2", "13 23",
        "node1 leads in term 2. 3 of 3 servers answer, but node3 is cut off from the leader.")]
    [InlineData(
        "leader 2, follower 2 of=1, candidate 3", "13 23",
        "node1 leads in term 2. 3 of 3 servers answer, but node3 is cut off from the leader.")]
    [InlineData(
        "leader 1, leader 2, follower 2 of=2", "12 13",
        "node2 leads in term 2. 3 of 3 servers answer, but node1 is cut off from the leader.")]
    [InlineData("leader 5 starting, leader 6, follower 6 of=2", "", "node2 leads in term 6. 2 of 3 servers answer.")]
    [InlineData("leader 2 voters=12, follower 2 of=1 voters=12, follower 2 of=1", "", "node1 leads in term 2. 2 of 2 servers answer.")]
    [InlineData(
        "leader 2 voters=1234 hears=24, follower 2 of=1 voters=1234, follower 2 killed", "",
        "node1 leads in term 2. 2 of 4 servers answer. The dashboard does not see node4.")]
    [InlineData(
        "follower 3 of=4 voters=1234, follower 3 of=4 voters=1234, follower 3 of=4 voters=1234", "",
        "node4 leads in term 3. 3 of 4 servers answer. The dashboard does not see node4.")]
    public void Only_a_leader_that_reaches_a_majority_leads(string nodes, string cut, string expected) =>
        Assert.Equal(expected, Headline.Of(Clusters.Of(nodes, cut), speed: 1));

    [Theory]
    [InlineData("leader 1 killed, follower 1 ended, follower 1 silent", "", "no server answers.")]
    [InlineData("leader 1 starting, follower 1 killed, follower 1 killed", "", "no server answers yet.")]
    [InlineData(
        "precandidate 6, leader 5 starting, follower 5 killed", "", "1 of 3 servers answers, and 2 are needed. Writes are rejected.")]
    [InlineData(
        "leader 1, follower 1 paused, follower 1 paused", "", "1 of 3 servers answers, and 2 are needed. No write can be committed.")]
    [InlineData(
        "follower 1 of=2, leader 1 down, follower 1 paused", "", "1 of 3 servers answers, and 2 are needed. No write can be committed.")]
    [InlineData(
        "precandidate 1, precandidate 1, precandidate 1", "12 13 23",
        "3 of 3 servers answer, but cut links keep each from a majority. Writes are rejected.")]
    [InlineData(
        "leader 1, follower 1 of=1, follower 1 killed", "12",
        "2 of 3 servers answer, but cut links keep each from a majority. No write can be committed.")]
    [InlineData(
        "precandidate 1, follower 0 empty, follower 1 killed", "",
        "2 of 3 servers answer, but node2 lacks the cluster's data. Writes are rejected.")]
    [InlineData(
        "precandidate 1 voters=1 old=123, follower 1 killed, follower 1 killed", "",
        "1 of 1 server answers, but a change of members also needs the old majority. Writes are rejected.")]
    public void Without_a_quorum_it_says_why_and_what_happens_to_a_write(string nodes, string cut, string expected) =>
        Assert.Equal($"No quorum: {expected}", Headline.Of(Clusters.Of(nodes, cut), speed: 1));

    [Theory]
    [InlineData("leader 1 killed, follower 1 of=1, candidate 2", "", "2. 2 of 3 servers answer: an election follows.")]
    [InlineData("leader 1, follower 1 of=1, follower 1 of=1", "12 13", "1. 3 of 3 servers answer: an election follows.")]
    [InlineData("leader 1, leader 2 killed, follower 2 of=2", "", "2. 2 of 3 servers answer: an election follows.")]
    [InlineData("precandidate 1 log=3, precandidate 1, precandidate 1", "23", "1. 3 of 3 servers answer: an election follows.")]
    [InlineData(
        "precandidate 1 log=3, precandidate 1, precandidate 1, precandidate 1, precandidate 1", "23 24 25 34 35 45",
        "1. 5 of 5 servers answer, but only node1 can reach a majority, and others have more recent logs.")]
    [InlineData("follower 1 sick, follower 1 log=3, leader 1 killed", "", "1. 2 of 3 servers answer, but node1 is unhealthy.")]
    [InlineData(
        "follower 1 waits=3, follower 1 waits=3, leader 1 killed", "",
        "1. 2 of 3 servers answer, but after their restart they first wait for node3.")]
    [InlineData("follower 1 waits=3, follower 1 waits=3, follower 1", "", "1. 3 of 3 servers answer: an election follows.")]
    [InlineData(
        "follower 1 waits=2, follower 1 waits=1, follower 1", "12",
        "1. 3 of 3 servers answer, but after their restart they first wait for node1 and node2.")]
    [InlineData(
        "precandidate 2 voters=12345, leader 2 voters=12345 hears=1, follower 2 killed", "",
        "2. 2 of 5 servers answer, and 3 are needed. The dashboard does not see node4 and node5.")]
    public void It_promises_an_election_only_if_a_server_can_win(string nodes, string cut, string expected) =>
        Assert.Equal($"No leader in term {expected}", Headline.Of(Clusters.Of(nodes, cut), speed: 1));

    [Fact]
    public void Servers_without_data_have_not_formed_a_cluster() => Assert.Equal(
        "The cluster has not formed yet. 1 of 2 servers answers.",
        Headline.Of(Clusters.Of("follower 0 empty, follower 0 ended"), speed: 1));

    [Fact]
    public void It_says_when_time_stands_still() => Assert.EndsWith(". Time stands still.", Headline.Of(Clusters.Of("leader 1"), speed: 0));
}

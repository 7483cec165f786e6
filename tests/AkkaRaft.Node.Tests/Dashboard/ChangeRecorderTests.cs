using AkkaRaft.Node.Dashboard;

namespace AkkaRaft.Node.Tests.Dashboard;

public sealed class ChangeRecorderTests
{
    [Theory]
    [InlineData(1, "follower 1 of=2", "precandidate 1", "follower 1", "precandidate 1", "follower 1", "precandidate 1")]
    [InlineData(2, "follower 1 of=2", "precandidate 1", "follower 2 of=3", "follower 2", "precandidate 2")]
    public void A_pre_vote_gets_one_line_until_the_node_has_a_leader_again(int lines, params string[] moments)
    {
        var chronicle = new Chronicle(new OpenPages(() => true));
        var recorder = new ChangeRecorder(chronicle);

        foreach (var (before, now) in moments.Zip(moments.Skip(1)))
        {
            recorder.Record(Clusters.Of(before), Clusters.Of(now), isStopping: false);
        }

        Assert.Equal(lines, chronicle.Lines.Count());
        Assert.All(chronicle.Lines, line => Assert.Contains("node1 has no leader and starts a pre-vote.", line.Json));
    }
}

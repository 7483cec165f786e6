using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>A voter that was down knows an outdated address of the only server that can win.</summary>
[Trait("Lane", "nightly-lost-disks")]
public sealed class MovedCandidateTests
{
    [Fact]
    public async Task A_member_that_was_added_again_elsewhere_gets_the_vote_of_one_that_has_missed_that()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("key", "before");
        await cluster.KillAsync(2);
        var fourth = await AddVoterAsync(cluster, cluster.StartJoiningNode());
        await cluster.Client.RemoveMemberAsync(new ServerId("node1"));
        await cluster.KillAsync(0);
        var moved = await AddVoterAsync(cluster, cluster.StartJoiningNode("node1", dataRoot: "again"));
        await cluster.Client.RemoveMemberAsync(new ServerId("node2"));
        await cluster.SetAsync("key", "after");
        await cluster.KillAsync(1);
        await cluster.KillAsync(fourth);
        await AwaitAsync(cluster, moved, "a pre-candidate", status => status.Role == RaftRole.PreCandidate);

        cluster.StartNode(2);

        await AwaitAsync(cluster, moved, "the leader", status => status.Role == RaftRole.Leader);
        Assert.Equal("after", (await cluster.Session.KeyValue.GetAsync("key"))!.Value);
    }

    private static async Task<int> AddVoterAsync(TestCluster cluster, int node)
    {
        await cluster.Client.AddMemberAsync(new ServerId(cluster.Nodes[node].Name), cluster.Nodes[node].Contact);
        await AwaitAsync(cluster, node, "a voter", status => status is { Membership: MembershipStatus.Voter, IsChangingMembers: false });
        return node;
    }

    private static Task AwaitAsync(TestCluster cluster, int node, string what, Func<RaftStatus, bool> condition) => Eventually.IsTrueAsync(
        $"{cluster.Nodes[node].Name} to be {what}", async () => condition(await cluster.Client.StatusAsync(cluster.Nodes[node].Contact)));
}

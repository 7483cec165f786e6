using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>Calls share a status for a moment. That must not hide a change that has been acknowledged.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class RecentStatusTests
{
    [Fact]
    public async Task The_status_has_each_new_leader_at_once()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync();
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        var members = (await etcd.Cluster.MemberListAsync(new())).Members;
        for (var round = 0; round < 12; round++)
        {
            var before = await etcd.Maintenance.StatusAsync(new());
            var next = members.First(member => member.ID != before.Leader);

            await cluster.Client.TransferLeadershipAsync(new Core.ServerId(next.Name));
            await etcd.PutAsync("key");
            await etcd.ListAsync("key");

            var after = await etcd.Maintenance.StatusAsync(new());
            Assert.Equal(next.ID, after.Leader);
        }
    }

    /// <summary>Regression: a follower's status lacked most of these writes, and the leader's applied index lacked some.</summary>
    [Fact]
    public async Task The_status_has_each_write_that_its_member_has_acknowledged()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(overrides: TestCluster.NoElections);
        foreach (var url in cluster.EtcdUrls)
        {
            using var etcd = new Stubs(url);
            var before = await etcd.Maintenance.StatusAsync(new());
            for (var write = 0; write < 100; write++)
            {
                var revision = await etcd.PutAsync("key");

                var after = await etcd.Maintenance.StatusAsync(new());

                Assert.Equal(revision, after.Header.Revision);
                Assert.InRange(after.RaftAppliedIndex, before.RaftAppliedIndex + 1, after.RaftIndex);
                before = after;
            }
        }
    }

    [Fact]
    public async Task A_linearizable_member_list_lacks_a_member_that_has_just_been_removed()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync();
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        Assert.Equal(["node1", "node2", "node3"], await NamesAsync());

        await cluster.Client.RemoveMemberAsync(new Core.ServerId("node3"));

        Assert.Equal(["node1", "node2"], await NamesAsync());

        async Task<IEnumerable<string>> NamesAsync() =>
            (await etcd.Cluster.MemberListAsync(new() { Linearizable = true })).Members.Select(member => member.Name).Order();
    }
}

using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>A data directory is rolled back to an earlier state, from a virtual machine's snapshot or a copied folder.</summary>
[Trait("Lane", "nightly-lost-disks")]
public sealed class OlderCopyTests
{
    [Fact]
    public async Task A_member_on_an_older_copy_of_its_data_directory_stays_out_until_it_has_the_latest_copy()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("before", "the copy");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var (member, away) = ((leader + 1) % 3, (leader + 2) % 3);
        using var copies = new TemporaryFolder();
        var (older, latest) = (Path.Combine(copies.Path, "older"), Path.Combine(copies.Path, "latest"));
        await cluster.KillAsync(member);
        Folders.Copy(cluster.DataFolder(member), older);
        cluster.StartNode(member);
        await cluster.SetAsync("meanwhile", "one");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);

        // What the member acknowledges now is on one other disk only.
        await cluster.KillAsync(away);
        await cluster.SetAsync("behind", "the copy");
        await cluster.KillAsync(member);
        Folders.Copy(cluster.DataFolder(member), latest);
        Replace(cluster.DataFolder(member), older);
        cluster.StartNode(member);

        var why = await Eventually.GetAsync(
            "the member to find out",
            async () => (await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[member].Contact))?.DownReason);
        Assert.Contains("it is an outdated copy", why, StringComparison.Ordinal);
        Assert.Contains("Replace the whole directory with the latest copy", why, StringComparison.Ordinal);
        cluster.StartNode(away);
        await cluster.SetAsync("goes", "on");
        Assert.Equal("the copy", (await cluster.Session.KeyValue.GetAsync("behind"))!.Value.Text);

        await cluster.KillAsync(member);
        Replace(cluster.DataFolder(member), latest);
        cluster.StartNode(member);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    private static void Replace(string folder, string by)
    {
        Directory.Delete(folder, recursive: true);
        Folders.Copy(by, folder);
    }
}

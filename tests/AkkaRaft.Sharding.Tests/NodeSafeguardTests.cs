using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>What is known about a node's disk or history holds for all its replicas.</summary>
public sealed class NodeSafeguardTests
{
    [Fact]
    [Trait("Lane", "nightly-repairs")]
    public async Task A_node_that_starts_from_an_old_copy_votes_in_no_group_and_stays_down()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1, 2m);
        await cluster.KillAsync(3);
        Folders.Copy(cluster.DirectoryOf(3), cluster.PathOf("old"));
        await cluster.StartAsync(3);

        // Node 3 must write these deposits, and its request for the status tells node 2 that it has.
        using var absent = new ManualResetEventSlim();
        cluster.Freeze(1, absent);
        await cluster.DepositEverywhereAsync(3, 10m);
        absent.Set();
        await cluster[3].StatusAsync();

        // Only nodes 1 and 3 get these.
        using var frozen = new ManualResetEventSlim();
        cluster.Freeze(2, frozen);
        await cluster.DepositEverywhereAsync(1, 100m);
        await cluster.KillAsync(1);
        await cluster.LoseAsync(3);
        Directory.Move(cluster.PathOf("old"), cluster.DirectoryOf(3));
        frozen.Set();

        await cluster.LaunchAsync(3);

        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(Eventually.Timeout));
        await cluster.AwaitLogAsync("it is an outdated copy");
        await cluster.KillAsync(2, 3);

        // No running node has the evidence now.
        Assert.Contains("it is an outdated copy", await cluster.RefusalAsync(3));
        Directory.Move(cluster.DirectoryOf(3), cluster.PathOf("kept"));
        await cluster.StartAsync(1, 2, 3);
        Assert.All(await cluster.BalancesAsync(3), balance => Assert.Equal(112m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task An_old_placement_file_deletes_no_replica_that_is_newer()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var first = File.ReadAllBytes(Path.Combine(cluster.DirectoryOf(1), "placement"));
        await cluster.LoseAsync(3);
        await cluster.StartAsync(3);
        await cluster.DepositEverywhereAsync(1);
        await cluster.KillAsync(2, 3);
        File.WriteAllBytes(Path.Combine(cluster.DirectoryOf(3), "placement"), first);

        await cluster.StartAsync(3);

        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(3m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task A_region_that_empty_nodes_have_formed_stops_on_all_of_them_when_it_meets_the_older_one()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1, 100m);
        await cluster.KillAsync(1, 2);
        await cluster.LoseAsync(3);
        cluster.Hocon = "akka-raft.client.timeout = 2s";
        await cluster.StartAsync(3, 4, 5);

        // The old nodes know only the address of node 3.
        cluster.Hocon = "";
        cluster.Joins = false;
        await cluster.StartAsync(1, 2);

        await cluster.AwaitHealthAsync(5, HealthStatus.Unhealthy, "has data of an older region");
        var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(() => cluster[5].ProposeAsync("ann", new Deposit(1m)));
        Assert.Contains("the region 'wallets' has stopped", refusal.Message);
        Assert.Contains("has stopped", (await cluster[3].StatusAsync()).WaitReason);

        await cluster.LoseAsync(3, 4, 5);
        await cluster.KillAsync(1, 2);
        cluster.Joins = true;
        cluster.Configure = (region, _) => region.Join = true;
        await cluster.StartAsync(1, 2, 3);
        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(101m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-repairs")]
    public async Task A_removed_node_on_a_left_over_directory_stops_only_itself()
    {
        await using var cluster = new RegionCluster(groups: 2);
        cluster.Configure = (region, _) => region.InitialNodes = 4;
        await cluster.StartAsync(1, 2, 3, 4);
        var removed = await cluster.IdOfAsync(4);
        await cluster[1].RemoveNodeAsync(removed);
        await cluster.AwaitAsync(4, "the moves", status => status.GroupsUsing(removed) == 0);
        var groups = Path.Combine(cluster.DirectoryOf(4), "groups");
        await Eventually.IsTrueAsync("the deletions", () => Directory.GetDirectories(groups).Length == 0);
        await cluster.KillAsync(4);
        await cluster.LoseAsync(1, 2, 3);
        cluster.Configure = (_, _) => { };
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);

        await cluster.LaunchAsync(4);

        await cluster.AwaitLogAsync("it is left over from another region");
        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(Eventually.Timeout));
        Assert.All(await cluster.DepositEverywhereAsync(1), balance => Assert.Equal(2m, balance));

        // This is what the error advises.
        await cluster.LoseAsync(4);
        await cluster.StartAsync(4);
        Assert.All(await cluster.DepositEverywhereAsync(4), balance => Assert.Equal(3m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task A_restored_region_goes_on_when_it_meets_the_older_one()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var backup = await cluster.BackUpAsync(1);
        await cluster.KillAsync(1, 2);
        await cluster.LoseAsync(3);
        cluster.Configure = (region, node) => region.RestoreFrom = node == 4 ? backup : null;
        await cluster.StartAsync(3, 4, 5);

        await cluster.LaunchAsync(1);

        await cluster.AwaitLogAsync("was formed separately");
        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(2m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task The_node_with_the_only_good_copy_stops_and_the_region_is_recovered_from_it()
    {
        await using var cluster = new RegionCluster(groups: 4);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1, 2m);
        string[] others = [await cluster.IdOfAsync(2), await cluster.IdOfAsync(3)];
        await cluster.KillAsync(2, 3);
        Folders.Copy(cluster.DirectoryOf(3), cluster.PathOf("old"));
        await cluster.StartAsync(3);
        await cluster.DepositEverywhereAsync(1, 50m);
        await cluster.DepositEverywhereAsync(1, 50m);
        await cluster.KillAsync(1);
        await cluster.LoseAsync(3);
        Directory.Move(cluster.PathOf("old"), cluster.DirectoryOf(3));
        await cluster.StartAsync(2, 3);
        Assert.All(await cluster.DepositEverywhereAsync(2), balance => Assert.Equal(3m, balance));

        await cluster.LaunchAsync(1);
        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(Eventually.Timeout));

        // These are the steps of the guide.
        await cluster.KillAsync(1);
        await cluster.LoseAsync(2, 3);
        File.Delete(Path.Combine(cluster.DirectoryOf(1), "banned"));
        cluster.Configure = (region, _) => region.Join = true;
        await Task.WhenAll(cluster.LaunchAsync(1), cluster.LaunchAsync(2), cluster.LaunchAsync(3));
        await RecoveryTests.AwaitAllAsync(cluster, [1, 2, 3], others);
        await Eventually.IsTrueAsync("all groups", async () => (await cluster[1].RecoverAsync(others)).StillDown.Count == 0);
        Assert.All(await cluster.BalancesAsync(1), balance => Assert.Equal(102m, balance));
    }
}

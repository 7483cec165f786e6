using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region on one node, for development.</summary>
public sealed class SingleNodeTests
{
    private const string OneCopy = "the region has one copy of its data";

    [Fact, Trait("Lane", "ci")]
    public async Task It_needs_no_remoting_keeps_its_data_and_warns_of_its_one_copy()
    {
        using var folder = new TemporaryFolder();
        await using (var first = await StartAsync())
        {
            var wallets = RaftRegion.Get(first.System);
            Assert.Equal(5m, await wallets.ProposeAsync("ann", new Deposit(5m)));
            await wallets.ProposeAsync("ann", new DepositLater(1m, TimeSpan.FromMilliseconds(1)));
            await wallets.SubscribeAsync<Deposited>("ann", after: 0).ElementAtAsync(1).AsTask().WaitAsync(Eventually.Timeout);

            var status = await wallets.StatusAsync();
            Assert.Empty(status.GroupsWithProblems);
            Assert.Contains(OneCopy, Assert.Single(status.Nodes).Problem);
            Assert.Contains(OneCopy, Assert.Single(first.Warnings));
            var health = await first.HealthAsync("ready");
            Assert.Equal(HealthStatus.Degraded, health.Status);
            Assert.Contains(OneCopy, health.Words);
            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => wallets.RemoveNodeAsync(status.Node));
            Assert.Contains("only this node", refusal.Message);
        }

        await using var second = await StartAsync();
        Assert.Equal(6m, await RaftRegion.Get(second.System).QueryAsync("ann", new Balance()));

        async Task<TestHost> StartAsync()
        {
            var host = new TestHost(
                akka => akka.WithRaftRegion<Wallet>("wallets", HashCodeMessageExtractor.Create(4, _ => null), region =>
                {
                    region.UseSqlite(folder.Path);
                    region.SingleNode = true;
                }),
                services => services.AddHealthChecks().AddRaft());
            await host.StartAsync();
            await RaftRegion.Get(host.System).WhenReadyAsync().WaitAsync(Eventually.Timeout);
            return host;
        }
    }

    [Fact, Trait("Lane", "nightly-applications")]
    public async Task Its_data_moves_to_three_nodes_and_back_only_through_a_backup()
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, _) =>
        {
            // The host lacks the role that the nodes have in production, and must not become a proxy.
            region.Role = "data";
            region.SingleNode = true;
        };
        await cluster.StartAsync(1);
        await cluster.LaunchProxyAsync(9, 1);
        await cluster.DepositEverywhereAsync(9);
        var ofOne = await cluster.BackUpAsync(1, "one.zip");
        await cluster.KillAsync(1);

        cluster.Configure = (region, node) => region.RestoreFrom = node == 2 ? ofOne : null;
        Assert.Contains("SingleNode is not set, but the data in", await cluster.RefusalAsync(1));
        await cluster.StartAsync(2, 3, 4);
        await cluster.DepositEverywhereAsync(3);
        var ofThree = await cluster.BackUpAsync(3, "three.zip");
        await cluster.KillAsync(2, 3, 4);

        cluster.Entity = () => new ListedWallet();
        cluster.Configure = (region, _) =>
        {
            region.SingleNode = true;
            region.RestoreFrom = ofThree;
        };
        Assert.Contains("belongs to a region on several nodes", await cluster.RefusalAsync(2));
        await cluster.StartAsync(5);
        await Eventually.IsTrueAsync(
            "the restored balances, under the new version",
            async () => (await cluster.BalancesAsync(5)).All(balance => balance == 2m + ListedWallet.Bonus));
    }

    [Fact, Trait("Lane", "nightly-applications")]
    public async Task It_stops_when_it_meets_a_newer_region_which_goes_on()
    {
        await using var cluster = new RegionCluster { Joins = false, Configure = (region, node) => region.SingleNode = node == 9 };
        await cluster.StartAsync(9);
        cluster.Joins = true;
        await cluster.KillAsync(9);
        await cluster.StartAsync(1, 2, 3);

        cluster.Joins = false;
        await cluster.StartAsync(9);
        Cluster.Get(cluster.SystemOf(9)).Join(Address.Parse(cluster.AddressOf(1)));

        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(Eventually.Timeout));
        await cluster.AwaitLogAsync("SingleNode is set, but akka.tcp://");
        await cluster.DepositEverywhereAsync(1);
        Assert.Null((await cluster[1].StatusAsync()).WaitReason);
    }
}

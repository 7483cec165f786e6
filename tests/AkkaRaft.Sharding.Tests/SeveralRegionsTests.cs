using Akka.Cluster;
using Akka.Hosting;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A host with two regions is ready, and is backed up, as a whole.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class SeveralRegionsTests
{
    [Theory]
    [InlineData("stock")]
    [InlineData("zones")]
    public async Task A_rolling_update_adds_a_region_while_the_first_is_ready_and_is_backed_up(string added)
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var folder = Directory.CreateDirectory(cluster.PathOf("backups")).FullName;
        cluster.Hocon = $"akka-raft {{ backup-directory = {HoconText.Quote(folder)}, backup-interval = 5s }}";

        await UpgradeAsync(3);
        await cluster.AwaitHealthAsync(3, HealthStatus.Degraded, $"'{added}' takes no commands on this host yet");
        var backup = await RaftRegion.BackupAllAsync(cluster.SystemOf(3), Stream.Null).WaitAsync(Eventually.Timeout);
        Assert.Equal(["wallets"], backup.Select(saved => saved.Region));
        await AwaitBackupAsync("wallets");
        var alone = RaftRegion.Get(cluster.SystemOf(3), added);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => alone.BackupAsync(Stream.Null));
        Assert.Contains("is not formed yet", refusal.Message);

        // The formation must not take this node out of service either.
        await UpgradeAsync(2);
        await cluster.StopAsync(1).WaitAsync(Eventually.Timeout);
        (HealthStatus Status, string Words) health = default;
        var last = LaunchAsync(cluster, 1, added);
        await Eventually.IsTrueAsync(
            () => $"the formation: {health}. The log ends with: {string.Join('\n', cluster.Log.Distinct().TakeLast(30))}",
            async () =>
            {
                health = await cluster.Hosts[3].HealthAsync(added);
                Assert.NotEqual(HealthStatus.Unhealthy, health.Status);
                return health.Status == HealthStatus.Healthy;
            });

        await last;
        await cluster.AwaitHealthAsync(3, HealthStatus.Healthy);
        await AwaitBackupAsync([.. new[] { added, "wallets" }.Order()]);

        async Task UpgradeAsync(int node)
        {
            await cluster.StopAsync(node).WaitAsync(Eventually.Timeout);
            await LaunchAsync(cluster, node, added);
            await cluster.AwaitHealthAsync(node, HealthStatus.Degraded, "takes no commands on this host yet");

            // These hosts have no seed nodes. One that is still joining the next host would never get in if that restarted.
            var members = Cluster.Get(cluster.SystemOf(node));
            await Eventually.IsTrueAsync("the node to join", () => members.SelfMember.Status == MemberStatus.Up);
        }

        Task AwaitBackupAsync(params string[] regions) => Eventually.IsTrueAsync(
            $"a scheduled backup of {string.Join(" and ", regions)}",
            () => Directory.GetFiles(folder, "*.backup")
                .Any(file => RaftRegionData.InspectBackup(file).Select(saved => saved.Region).SequenceEqual(regions)));
    }

    [Fact]
    public async Task A_front_end_can_get_the_proxy_of_a_new_region_before_any_node_runs_it()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        cluster.ConfigureAkka = akka =>
            akka.WithRaftRegionProxy<string>("stock", cluster.Extractor, proxy => proxy.ContactPoints.Add(cluster.AddressOf(1)));

        await cluster.LaunchProxyAsync(9, 1);

        await cluster.AwaitHealthAsync(9, HealthStatus.Degraded, "'stock' takes no commands on this host yet: no node of the region");
    }

    [Fact]
    public async Task A_host_whose_regions_are_all_new_is_not_ready()
    {
        await using var cluster = new RegionCluster(groups: 2);

        await LaunchAsync(cluster, 1, "stock");

        await Eventually.IsTrueAsync("both to be unformed", async () =>
            (await RaftRegion.Get(cluster.SystemOf(1), "stock").StatusAsync()).IsUnformed && (await cluster[1].StatusAsync()).IsUnformed);
        Assert.Equal(HealthStatus.Unhealthy, (await cluster.Hosts[1].HealthAsync("ready")).Status);
    }

    [Fact]
    public async Task A_region_that_waits_for_its_journal_fails_the_backups_of_its_host_visibly()
    {
        await using var cluster = new RegionCluster(groups: 1);
        foreach (var node in new[] { 1, 2, 3 })
        {
            await LaunchAsync(cluster, node, "stock");
        }

        await cluster.AwaitHealthAsync(3, HealthStatus.Healthy);
        await cluster.StopAsync(3);
        using (var other = new SqliteConnection($"Data Source={Path.Combine(cluster.PathOf("stock3"), "raft.db")};Pooling=False"))
        {
            other.Open();
            using var locking = new SqliteCommand("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE", other);
            locking.ExecuteNonQuery();

            // Only the region whose name comes second has the setting.
            var folder = HoconText.Quote(cluster.PathOf("backups"));
            cluster.Hocon = $"akka-raft.state-machines.wallets {{ backup-directory = {folder}, backup-interval = 5s }}";
            await LaunchAsync(cluster, 3, "stock");

            const string why = "cannot take its scheduled backup: No backup can be taken, because the region 'stock' has not started";
            await cluster.AwaitHealthAsync(3, HealthStatus.Unhealthy, why);
            await cluster.AwaitAsync(1, "the problem", status => status.Nodes.Any(node => $"{node.Problem}".Contains(why)));
        }

        await cluster.AwaitHealthAsync(3, HealthStatus.Healthy);
        Assert.Equal(2, RaftRegionData.InspectBackup(Directory.GetFiles(cluster.PathOf("backups"), "*.backup")[0]).Count);
    }

    private static Task LaunchAsync(RegionCluster cluster, int node, string second)
    {
        cluster.ConfigureAkka = Add;
        return cluster.LaunchAsync(node);

        void Add(AkkaConfigurationBuilder akka) =>
            akka.WithRaftRegion<Wallet>(second, cluster.Extractor, region => region.UseSqlite(cluster.PathOf($"{second}{node}")));
    }
}

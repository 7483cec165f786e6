using Akka.Actor;
using Akka.Cluster;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A node finds damage in its data directory, and repairs itself as a single server does.</summary>
public sealed class DamageTests
{
    [Theory]
    [Trait("Lane", "nightly-repairs")]
    [InlineData("sqlite", "raft.db")]
    [InlineData("sqlite", "placement")]
    [InlineData("file-journal", "*.segment")]
    [InlineData("file-journal", "placement")]
    public async Task A_damaged_node_gets_all_its_replicas_again(string journal, string file)
    {
        await using var cluster = new RegionCluster(groups: 2);
        cluster.Configure = (region, node) => Select(region, journal, cluster.DirectoryOf(node));
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(3);
        await cluster.StopAsync(3);
        Damage(cluster.DirectoryOf(3), file);
        cluster.Hocon = $"""akka.cluster.seed-nodes = ["akka.tcp://app@127.0.0.1:{cluster.Hosts.PortOf(1)}"]""";
        cluster.Joins = false;

        await cluster.StartAsync(3);

        await cluster.KillAsync(1);
        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(2m, balance));
        Assert.Single(Directory.GetFiles(cluster.DirectoryOf(3), "placement.damaged-*"));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_subscription_that_begins_during_a_repair_waits_for_it()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        await cluster[1].ProposeAsync("ann", new Deposit(5m));
        await cluster.StopAsync(3);
        Damage(cluster.DirectoryOf(3), "placement");
        cluster.Hocon = $"""akka.cluster.seed-nodes = ["akka.tcp://app@127.0.0.1:{cluster.Hosts.PortOf(1)}"]""";
        cluster.Joins = false;
        await cluster.LaunchAsync(3);
        Assert.False(cluster[3].HasStarted);
        using var timeout = new CancellationTokenSource(2 * Eventually.Timeout);

        var first = await cluster[3].SubscribeAsync<Deposited>("ann", after: 0, timeout.Token).FirstAsync(timeout.Token);

        Assert.Equal(new Deposited(5m), first.Event);
    }

    [Theory]
    [Trait("Lane", "nightly-repairs")]
    [InlineData("placement")]
    [InlineData("raft.db", "placement")]
    public async Task The_last_copy_is_not_set_aside_for_a_region_that_began_again(params string[] damaged)
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(3);
        await cluster.KillAsync(1, 2, 3);
        Directory.Delete(cluster.DirectoryOf(1), recursive: true);
        Directory.Delete(cluster.DirectoryOf(2), recursive: true);
        Array.ForEach(damaged, file => Damage(cluster.DirectoryOf(3), file));
        await cluster.StartAsync(1, 2, 4);
        cluster.Hocon = $"""akka.cluster.seed-nodes = ["akka.tcp://app@127.0.0.1:{cluster.Hosts.PortOf(1)}"]""";
        cluster.Joins = false;

        await cluster.LaunchAsync(3);

        await AwaitLogAsync(cluster, "the other nodes have formed or restored another region");
        Assert.All(await cluster.DepositEverywhereAsync(1), balance => Assert.Equal(1m, balance));
        Assert.Empty(Directory.GetFiles(cluster.DirectoryOf(3), "*.damaged-*"));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task A_replica_with_damaged_snapshots_is_rebuilt_on_its_own_node()
    {
        await using var cluster = new RegionCluster(groups: 2) { Hocon = "akka-raft.snapshot-entries = 5" };
        cluster.Configure = (region, _) =>
        {
            region.ReplaceAfter = TimeSpan.FromSeconds(3);
            region.MoveTimeout = TimeSpan.FromSeconds(3);
        };
        await cluster.StartAsync(1, 2, 3);
        for (var round = 0; round < 30; round++)
        {
            await cluster.DepositEverywhereAsync(3);
        }

        await cluster.StopAsync(3);
        var replica = Directory.GetDirectories(Path.Combine(cluster.DirectoryOf(3), "groups"), "1.*").Single();
        Damage(replica, $"*{SnapshotFolder.Ending}");

        await cluster.StartAsync(3);

        await cluster.AwaitAsync(1, "three voters", status => status.Groups.All(group => group is { Problem: null, IsMoving: false }));
        await cluster.KillAsync(1);
        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(31m, balance));
        await Eventually.IsTrueAsync("the deletion", () => !Directory.Exists(replica));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task A_damaged_node_that_cannot_name_its_region_waits_for_the_operator()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        await cluster.KillAsync(3);
        Damage(cluster.DirectoryOf(3), "placement");
        File.Delete(Path.Combine(cluster.DirectoryOf(3), "identity.json"));
        cluster.Hocon = $"""akka.cluster.seed-nodes = ["akka.tcp://app@127.0.0.1:{cluster.Hosts.PortOf(1)}"]""";

        await cluster.LaunchAsync(3);

        await AwaitLogAsync(cluster, "neither identity.json nor the placement says");
        await cluster.AwaitHealthAsync(3, HealthStatus.Unhealthy, "placement is damaged");
        await cluster.StopAsync(3);
        Assert.False(cluster.ExitCode.Task.IsCompleted);
        Assert.Empty(Directory.GetFiles(cluster.DirectoryOf(3), "*.damaged-*"));
    }

    [Fact]
    [Trait("Lane", "nightly-repairs")]
    public async Task A_node_that_returns_empty_at_another_address_is_not_ready_until_the_replicas_are_rebuilt()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var former = await cluster.IdOfAsync(3);
        await cluster.KillAsync(3);
        Cluster.Get(cluster.SystemOf(1)).Down(new Address("akka.tcp", "app", "127.0.0.1", cluster.Hosts.PortOf(3)));

        await cluster.LaunchAsync(4);
        await cluster.AwaitHealthAsync(4, HealthStatus.Unhealthy, $"this node is new, and {former} at ");
        await cluster[4].RemoveNodeAsync(former);
        await cluster.AwaitHealthAsync(4, HealthStatus.Healthy);

        await cluster.KillAsync(1);
        Assert.All(await cluster.DepositEverywhereAsync(4), balance => Assert.Equal(2m, balance));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Without_repair_a_lost_placement_stops_the_host()
    {
        await using var cluster = new RegionCluster(groups: 1) { Configure = (region, _) => region.Repair = false };
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(3);
        await cluster.KillAsync(3);
        Array.ForEach(Directory.GetFiles(cluster.DirectoryOf(3), "placement*"), File.Delete);

        var failure = await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchAsync(3));

        Assert.IsType<DataDamagedException>(failure.InnerException);
        Assert.Contains("The file 'placement' is missing", failure.Message);
        Assert.Contains("If the other nodes have the same error, keep the directories", failure.Message);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_record_with_another_serializer_is_damage_and_not_a_wrong_setting()
    {
        await using var cluster = new RegionCluster(groups: 1) { Configure = (region, _) => region.Repair = false };
        await cluster.StartAsync(1, 2, 3);
        await cluster.KillAsync(3);
        using (var database = new SqliteConnection($"Data Source={Path.Combine(cluster.DirectoryOf(3), "raft.db")};Pooling=False"))
        {
            database.Open();
            using var command = new SqliteCommand("UPDATE journal SET identifier = 57 WHERE sequence_number = 2", database);
            command.ExecuteNonQuery();
        }

        var failure = await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchAsync(3));

        Assert.Contains("record 2 has an invalid column", failure.Message);
    }

    [Theory]
    [Trait("Lane", "nightly-repairs")]
    [InlineData("sqlite", "raft.db", "file is not a database")]
    [InlineData("file-journal", "*.segment", "the checksum of its header is wrong")]
    public async Task An_inspection_reads_each_replica_and_finds_damage_in_each_kind_of_file(
        string journal, string journalFile, string journalError)
    {
        await using var cluster = new RegionCluster(groups: 2) { Hocon = "akka-raft.snapshot-entries = 5" };
        cluster.Configure = (region, node) => Select(region, journal, cluster.DirectoryOf(node));
        await cluster.StartAsync(1, 2, 3);
        for (var round = 0; round < 20; round++)
        {
            await cluster.DepositEverywhereAsync(3);
        }

        var directory = cluster.DirectoryOf(3);
        var options = Select(new RaftRegionOptions(), journal, directory);
        await Eventually.IsTrueAsync("a snapshot", async () => (await RaftRegionData.InspectAsync(options)).Replicas[1].Snapshots.Count > 0);
        await cluster.StopAsync(3);

        var healthy = await RaftRegionData.InspectAsync(options);
        Assert.Empty(healthy.Errors);
        Assert.Equal([RegionGroup.Placement, 0, 1], healthy.Replicas.Keys);
        Assert.Equal(3, healthy.Replicas[1].Members.Count);

        var identityFile = Path.Combine(directory, DirectoryIdentity.FileName);
        var identity = File.ReadAllText(identityFile);
        File.WriteAllText(identityFile, identity.Replace("wallets", "orders"));
        Assert.Contains("The journal belongs to the region 'wallets', not to 'orders'", await ErrorsAsync());
        File.WriteAllText(identityFile, identity);

        Damage(Directory.GetDirectories(Path.Combine(directory, "groups"), "1.*").Single(), $"*{SnapshotFolder.Ending}");
        Assert.StartsWith("wallets-1: ", await ErrorsAsync());
        Damage(directory, "placement");
        Assert.Contains("placement is damaged", await ErrorsAsync());
        Damage(directory, journalFile);
        Assert.Contains(journalError, await ErrorsAsync());

        async Task<string> ErrorsAsync()
        {
            try
            {
                return string.Join('\n', (await RaftRegionData.InspectAsync(options)).Errors);
            }
            catch (RaftJournalException unopened)
            {
                return unopened.Message;
            }
        }
    }

    private static Task AwaitLogAsync(RegionCluster cluster, string words) =>
        Eventually.IsTrueAsync($"the log to say: {words}", () => cluster.Log.Any(line => line.Contains(words)));

    private static RaftRegionOptions Select(RaftRegionOptions options, string journal, string directory) =>
        journal == "sqlite" ? options.UseSqlite(directory) : options.UseFileJournal(directory);

    /// <summary>Flips a byte in the header of each matching file.</summary>
    private static void Damage(string directory, string pattern)
    {
        var files = Directory.GetFiles(directory, pattern, SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            var bytes = File.ReadAllBytes(file);
            bytes[12] ^= 0xFF;
            File.WriteAllBytes(file, bytes);
        }
    }
}

using System.IO.Compression;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>Directories of format 2 that are damaged, incomplete or misconfigured, and the program's commands on them.</summary>
[Trait("Lane", "nightly-migration")]
public sealed class MigrationTests
{
    private static readonly Release Released = new("2-3fc8d509");
    private static readonly Release WithRaftLog = new("2-732a7c93");

    [Fact]
    public async Task A_damaged_snapshot_is_reported_and_the_directory_stays_in_its_format()
    {
        await using var cluster = await OpenAsync(Released, HostCluster.Sqlite);
        var snapshot = Assert.Single(Directory.GetFiles(cluster.DirectoryOf(0), "*.snapshot", SearchOption.AllDirectories));
        var intact = await File.ReadAllBytesAsync(snapshot);
        await File.WriteAllBytesAsync(snapshot, [.. intact[..^1], (byte)~intact[^1]]);

        Assert.Contains($"{snapshot} is damaged", await cluster.RefusalAsync(0));
        Assert.Equal(FormatTwo.Number, DirectoryIdentity.Read(cluster.DirectoryOf(0)).Format);

        await File.WriteAllBytesAsync(snapshot, intact);
        await AssertOpensAsync(cluster);
    }

    [Fact]
    public async Task A_missing_record_is_damage_and_is_not_hidden_by_new_numbers()
    {
        await using var cluster = await OpenAsync(Released, HostCluster.Sqlite);
        await using (var database = new SqliteConnection($"Data Source={Path.Combine(cluster.DirectoryOf(0), "raft.db")};Pooling=false"))
        {
            await database.OpenAsync();
            await using var delete = database.CreateCommand();
            delete.CommandText = "DELETE FROM journal WHERE sequence_number = (SELECT max(sequence_number) - 1 FROM journal)";
            Assert.Equal(1, await delete.ExecuteNonQueryAsync());
        }

        Assert.Contains("this record is missing", await cluster.RefusalAsync(0));
        Assert.Equal(FormatTwo.Number, DirectoryIdentity.Read(cluster.DirectoryOf(0)).Format);
    }

    [Fact]
    public async Task A_journal_without_an_identity_is_migrated_only_for_its_own_cluster()
    {
        await using var cluster = await OpenAsync(Released, HostCluster.Files);
        File.Delete(Path.Combine(cluster.DirectoryOf(0), DirectoryIdentity.FileName));

        Assert.Contains("belongs to the server 'a' of the cluster 'app'", await cluster.RefusalAsync(0, raft => raft.ClusterId = "other"));

        await AssertOpensAsync(cluster);
    }

    [Fact]
    public async Task Settings_with_another_journal_are_refused_and_the_folder_keeps_its_former_name()
    {
        await using var cluster = new HostCluster(HostCluster.Store, HostCluster.Sqlite, size: 1);
        await ZipFile.ExtractToDirectoryAsync(WithRaftLog.Data(HostCluster.Store, HostCluster.Files), cluster.DirectoryOf(0));
        var before = FolderContents.Of(cluster.DirectoryOf(0));

        Assert.Contains("the settings select another one", await cluster.RefusalAsync(0));

        Assert.Equal(before, FolderContents.Of(cluster.DirectoryOf(0)));
    }

    [Fact]
    public async Task A_replica_with_a_damaged_snapshot_is_reported_and_the_rest_of_its_node_is_migrated()
    {
        await using var nodes = new RegionNodes();
        foreach (var node in ThreeNodes.All)
        {
            await ZipFile.ExtractToDirectoryAsync(Released.RegionData(nodes.Journal, node), nodes.DirectoryOf(node));
        }

        var damaged = ThreeNodes.All.First(node => SnapshotsOf(node).Length > 0);
        Array.ForEach(SnapshotsOf(damaged), File.Delete);

        Array.ForEach(ThreeNodes.All, nodes.Launch);

        await nodes.AwaitNotReadyAsync(damaged, "The journal was damaged at its migration");
        Assert.True(MigratingHostCommand.IsMigrated(nodes.DirectoryOf(damaged)));
        Assert.Equal(["ann", "bob"], await nodes.ReadAsync(damaged));

        string[] SnapshotsOf(int node) => Directory.GetFiles(nodes.DirectoryOf(node), "*.snapshot", SearchOption.AllDirectories);
    }

    [Fact]
    public async Task The_program_inspects_and_recovers_a_directory_without_changing_it()
    {
        using var survivor = new TemporaryFolder();
        await ZipFile.ExtractToDirectoryAsync(WithRaftLog.Data(HostCluster.Store, HostCluster.Files), survivor.Path);
        var before = FolderContents.Of(survivor.Path);
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });

        Assert.Contains("All checksums are valid", (await CommandLineRun.RunAsync("inspect", survivor.Path)).AssertSucceeded());
        var config = cluster.Nodes[0].ConfigFile;
        (await CommandLineRun.RunAsync("recover", survivor.Path, "--config", config, "--i-accept-data-loss")).AssertSucceeded();
        cluster.StartNode(0);

        Assert.Equal(["ann", "bob"], (await cluster.Session.KeyValue.ListAsync().ToListAsync()).Select(entry => entry.Key));
        Assert.Empty(before.Except(FolderContents.Of(survivor.Path)));
    }

    private static async Task<HostCluster> OpenAsync(Release release, string journal)
    {
        var cluster = new HostCluster(HostCluster.Store, journal, size: 1);
        await ZipFile.ExtractToDirectoryAsync(release.Data(HostCluster.Store, journal), cluster.DirectoryOf(0));
        return cluster;
    }

    private static async Task AssertOpensAsync(HostCluster cluster)
    {
        await cluster.StartAllAsync();
        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
    }
}

using System.IO.Compression;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Sharding;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>If a test here fails, the data of a release has become unreadable. Fix the code, and not the recording.</summary>
[Trait("Lane", "ci")]
public sealed class RecordedDataTests
{
    public static IEnumerable<object[]> Cases =>
        from version in Release.Versions
        from kind in (IEnumerable<object[]>)HostCluster.Kinds
        select (object[])[version, .. kind];

    public static TheoryData<string> Versions => [.. Release.Versions];

    public static IEnumerable<object[]> Journals =>
        from version in Release.Versions
        from journal in new[] { HostCluster.Sqlite, HostCluster.Files }
        select (object[])[version, journal];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_host_opens_the_data_directory_of_a_release_and_keeps_writing(string version, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1);
        await ZipFile.ExtractToDirectoryAsync(new Release(version).Data(machine, journal), cluster.DirectoryOf(0));
        var report = await cluster.InspectAsync(0);
        Assert.Empty(report.Errors);
        Assert.True(Assert.Single(report.Snapshots).Index < report.LastLogIndex, "The recording needs a snapshot and later entries.");

        await cluster.StartAllAsync();
        await cluster.AddAsync(0, "cy");

        Assert.Equal(["ann", "bob", "cy"], await cluster.ReadAsync(0));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_host_restores_the_backup_of_a_release(string version, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1);

        await cluster.StartAllAsync(raft => raft.RestoreFrom = new Release(version).Backup(machine));

        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
    }

    [Theory]
    [MemberData(nameof(Journals))]
    public async Task A_region_opens_the_data_directories_of_a_release_and_keeps_writing(string version, string journal)
    {
        await using var nodes = new RegionNodes { Journal = journal, Repairs = false };
        foreach (var node in ThreeNodes.All)
        {
            await ZipFile.ExtractToDirectoryAsync(new Release(version).RegionData(journal, node), nodes.DirectoryOf(node));
        }

        var report = await RaftRegionData.InspectAsync(nodes.WithJournal(new RaftRegionOptions(), 0));
        Assert.Empty(report.Errors);
        Assert.Contains(report.Replicas.Values, replica => replica.Snapshots is [var only] && only.Index < replica.LastLogIndex);

        await nodes.StartAsync(ThreeNodes.All);
        await nodes.AddAsync(0, "cy");

        Assert.Equal(["ann", "bob", "cy"], await nodes.ReadAsync(0));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_region_restores_the_backup_of_a_release(string version)
    {
        await using var nodes = new RegionNodes { RestoreFrom = new Release(version).RegionBackup };

        await nodes.StartAsync(ThreeNodes.All);

        Assert.Equal(["ann", "bob"], await nodes.ReadAsync(0));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_host_opens_the_rows_and_the_events_of_a_release_and_keeps_writing(string version)
    {
        await using var host = new RowsHost();
        await ZipFile.ExtractToDirectoryAsync(new Release(version).RowsData, host.Directory);
        Assert.Equal(2, Directory.GetDirectories(host.Directory, "*.rows", SearchOption.AllDirectories).Length);

        await host.StartAsync();
        await host.AddAsync("cy");

        await host.AssertHasAsync("ann", "bob", "cy");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_host_restores_the_rows_and_the_events_of_a_release(string version)
    {
        await using var host = new RowsHost();

        await host.StartAsync(restoreFrom: new Release(version));

        await host.AssertHasAsync("ann", "bob");
    }
}

using System.IO.Compression;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence;
using AkkaRaft.Sharding;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>If a test here fails, the data of a release has become unreadable. Fix the code, and not the recording.</summary>
[Trait("Lane", "ci")]
public sealed class RecordedDataTests
{
    /// <summary>Its store of AkkaRaft.Persistence has no namespaces, and moves on through a backup.</summary>
    private const string WithEarlyEventStore = "2-732a7c93";

    public static IEnumerable<object[]> Directories => KindsOf(Release.WithDirectories);

    public static IEnumerable<object[]> Backups => KindsOf(Release.All);

    public static IEnumerable<object[]> RefusedDirectories => KindsOf(Release.All.Where(release => release.Format == FormatOne.Number));

    public static TheoryData<string> Versions => [.. Release.All.Select(release => release.Name)];

    public static TheoryData<string> VersionsWithRows => [.. Release.WithDirectories.Select(release => release.Name)];

    public static TheoryData<string> VersionsWithNamespaces =>
        [.. Release.WithDirectories.Select(release => release.Name).Except([WithEarlyEventStore])];

    public static IEnumerable<object[]> Journals =>
        from release in Release.WithDirectories
        from journal in new[] { HostCluster.Sqlite, HostCluster.Files }
        select (object[])[release.Name, journal];

    [Theory]
    [MemberData(nameof(Directories))]
    public async Task A_host_opens_the_data_directory_of_a_release_and_keeps_writing(string version, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1);
        await ZipFile.ExtractToDirectoryAsync(new Release(version).Data(machine, journal), cluster.DirectoryOf(0));
        var report = await cluster.InspectAsync(0);
        Assert.Empty(report.Errors);
        Assert.True(Assert.Single(report.Snapshots).Index < report.LastLogIndex, "The recording needs a snapshot and later entries.");

        await cluster.StartAllAsync();
        await cluster.AddAsync(0, "cy");
        await cluster.StopAllAsync();
        await cluster.StartAllAsync();

        Assert.Equal(["ann", "bob", "cy"], await cluster.ReadAsync(0));
        Assert.Equal(ClusterFormat.Latest, (await cluster.StatusAsync(0)).Format);
        Assert.Empty((await cluster.InspectAsync(0)).Errors);
    }

    [Theory]
    [MemberData(nameof(Directories))]
    public async Task A_host_recovers_from_the_data_directory_of_a_release(string version, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1);
        var survivor = cluster.PathOf("survivor");
        await ZipFile.ExtractToDirectoryAsync(new Release(version).Data(machine, journal), survivor);

        await cluster.StartAllAsync(raft => raft.RecoverFrom = survivor);

        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
    }

    [Theory]
    [MemberData(nameof(RefusedDirectories))]
    public async Task A_directory_of_format_1_is_refused_with_the_steps_and_stays_as_it_is(string version, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1);
        await ZipFile.ExtractToDirectoryAsync(new Release(version).Data(machine, journal), cluster.DirectoryOf(0));
        var before = FolderContents.Of(cluster.DirectoryOf(0));

        Assert.Contains(FormatOne.Steps, await cluster.RefusalAsync(0));

        Assert.Equal(before, FolderContents.Of(cluster.DirectoryOf(0)));
    }

    [Theory]
    [MemberData(nameof(Backups))]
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
    [MemberData(nameof(VersionsWithNamespaces))]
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
    [MemberData(nameof(VersionsWithRows))]
    public async Task A_host_restores_the_rows_and_the_events_of_a_release(string version)
    {
        await using var host = new RowsHost();

        await host.StartAsync(restoreFrom: new Release(version));
        await host.AssertHasAsync("ann", "bob");

        await host.AddAsync("cy");
        await host.AssertHasAsync("ann", "bob", "cy");
    }

    [Fact]
    public async Task An_event_store_without_namespaces_is_refused_and_its_backup_joins_the_migrated_tables()
    {
        var release = new Release(WithEarlyEventStore);
        await using var host = new RowsHost();
        await ZipFile.ExtractToDirectoryAsync(release.RowsData, host.Directory);
        var events = Path.Combine(host.Directory, RaftPersistence.Name);

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => host.StartAsync());

        Assert.Contains(FormatOne.Steps, refusal.Message);
        Assert.Equal(FormatTwo.Number, DirectoryIdentity.Read(events).Format);

        Directory.Move(events, $"{host.Directory}-aside");
        await host.StartAsync(restoreFrom: release);
        await host.AssertHasAsync("ann", "bob");
    }

    private static IEnumerable<object[]> KindsOf(IEnumerable<Release> releases) =>
        from release in releases
        from kind in (IEnumerable<object[]>)HostCluster.Kinds
        select (object[])[release.Name, .. kind];
}

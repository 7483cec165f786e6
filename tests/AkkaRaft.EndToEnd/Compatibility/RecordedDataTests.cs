using System.IO.Compression;
using AkkaRaft.EndToEnd.Hosts;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>If a test here fails, the data of a release has become unreadable. Fix the code, and not the recording.</summary>
[Trait("Lane", "ci")]
public sealed class RecordedDataTests
{
    public static IEnumerable<object[]> Cases =>
        from version in Release.Versions
        from kind in (IEnumerable<object[]>)HostCluster.Kinds
        select (object[])[version, .. kind];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_host_opens_the_data_directory_of_a_release_and_keeps_writing(string version, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1);
        await ZipFile.ExtractToDirectoryAsync(new Release(version).Data(machine, journal), cluster.DirectoryOf(0));
        var report = await cluster.InspectAsync(0);
        Assert.Empty(report.Faults);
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
}

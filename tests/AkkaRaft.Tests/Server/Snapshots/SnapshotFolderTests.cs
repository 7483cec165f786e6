using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;

namespace AkkaRaft.Tests.Server.Snapshots;

/// <summary>Which snapshots are deleted, and which stay.</summary>
public sealed class SnapshotFolderTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("akkaraft-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void A_replacement_of_the_same_index_stays_whatever_its_checksum()
    {
        using var folder = SnapshotFolder.Open(_directory.FullName);
        SnapshotMetadata[] all = [Write(folder, 5, '5'), Write(folder, 9, '0'), Write(folder, 9, '5'), Write(folder, 9, 'f')];

        folder.DeleteAllBut([all[2]]);

        Assert.Equal(all[1..], all.Where(snapshot => File.Exists(folder.PathOf(snapshot))));
    }

    [Fact]
    public void Snapshots_without_a_journal_are_refused_with_advice_that_destroys_nothing()
    {
        using var folder = SnapshotFolder.Open(_directory.FullName);
        Write(folder, 5, '5');

        var why = folder.WhyForeign("spec", [], journalIsEmpty: true);

        Assert.Matches("Check that the journal's settings .* move the snapshots aside.* last copy.* same error, keep the files", why);
    }

    /// <summary>Only Windows refuses to delete an open file.</summary>
    [Fact]
    public void A_file_that_another_program_has_open_does_not_keep_the_others()
    {
        using var folder = SnapshotFolder.Open(_directory.FullName);
        SnapshotMetadata[] old = [Write(folder, 1, '0'), Write(folder, 2, '0'), Write(folder, 3, '0')];
        var rows = Directory.CreateDirectory(SnapshotFolder.RowsOf(folder.PathOf(old[1])));
        using var scanner = File.OpenRead(folder.PathOf(old[1]));

        var failure = folder.DeleteOrphans([Write(folder, 9, '0')]);

        Assert.Equal(OperatingSystem.IsWindows() ? [old[1]] : [], old.Where(snapshot => File.Exists(folder.PathOf(snapshot))));
        Assert.Equal(OperatingSystem.IsWindows(), Directory.Exists(rows.FullName));
        Assert.Equal(OperatingSystem.IsWindows(), failure is not null);
    }

    [Fact]
    public void The_attributes_of_a_snapshot_from_macOS_are_not_a_snapshot()
    {
        using var folder = SnapshotFolder.Open(_directory.FullName);
        File.WriteAllText(Path.Combine(_directory.FullName, $"._5{SnapshotFolder.Ending}"), "attributes");

        Assert.Null(folder.WhyForeign("spec", [], journalIsEmpty: true));
    }

    private static SnapshotMetadata Write(SnapshotFolder folder, long index, char digit)
    {
        var snapshot = new SnapshotMetadata(new LogIndex(index), new Term(1), ClusterConfiguration.Empty, 0, new string(digit, 32));
        File.WriteAllBytes(folder.PathOf(snapshot), []);
        return snapshot;
    }
}

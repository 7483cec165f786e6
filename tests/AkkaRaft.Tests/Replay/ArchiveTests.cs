using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Replay;
using AkkaRaft.Server;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Wire;

namespace AkkaRaft.Tests.Replay;

/// <summary>The files of an archive, without a server.</summary>
public sealed class ArchiveTests : IDisposable
{
    private const long History = 7;

    private readonly TemporaryFolder _folder = new();

    private LogArchive Archive => new(_folder.Path, SettingsOf("a").ClusterId, History);

    private string[] Files => [.. Directory.GetFiles(_folder.Path, "*.entries", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_restarted_server_writes_each_entry_once_and_begins_with_those_of_its_journal()
    {
        Write("a", 1, 4);
        var replayed = new StoredEntries(new LogIndex(3), 4, 0, () => [.. Entries(3, 6)]);

        var written = WriterOf("a", replayed).Write([Run(Entries(5, 9))]);

        Assert.Equal(new ArchiveWritten(new LogIndex(9), HasLeftGap: false, Failure: null), written);
        Assert.Equal([(1, 4), (5, 6), (7, 9)], FolderOf("a").Files().Select(file => (file.First.Value, file.Last.Value)).Order());
        Assert.Equal(Entries(1, 9), Archive.After(LogIndex.Zero).Select(each => each.Entry));
    }

    [Fact]
    public void A_file_ends_at_its_limit()
    {
        var large = new Command(4, "", new byte[ArchiveWriter.FileBytes / 2]);

        WriterOf("a").Write([Run(Entries(1, 5).Select(entry => entry with { Payload = large }))]);

        Assert.Equal([(1, 2), (3, 4), (5, 5)], FolderOf("a").Files().Select(file => (file.First.Value, file.Last.Value)).Order());
    }

    [Fact]
    public void A_gap_is_reported_until_another_server_fills_it()
    {
        Write("a", 1, 4);
        Assert.True(Write("a", 9, 12).HasLeftGap);
        var review = new ArchiveReview(SettingsOf("a"), History);
        var read = 0;

        var failure = Assert.Throws<InvalidDataException>(() => Archive.After(LogIndex.Zero).Count(_ => ++read > 0));
        Assert.Equal((4, 1), (read, Archive.FirstKept.Value));
        Assert.Contains("lacks entries 5 to 8", failure.Message);
        Assert.Contains("lacks entries 5 to 8", review.DescribeGaps());
        Assert.True(review.LacksBackup());

        Write("b", 2, 3);
        Write("b", 4, 6);
        Write("b", 7, 10);
        Assert.Equal(Entries(3, 12), Archive.After(new LogIndex(2)).Select(each => each.Entry));
        Assert.Null(review.DescribeGaps());
        Assert.False(review.LacksBackup());
    }

    [Fact]
    public void The_old_files_of_a_removed_server_are_no_gap_of_the_others()
    {
        Write("removed", 1, 4);
        Write("a", 20, 22);
        Write("a", 25, 30);
        Write("b", 21, 26);

        Assert.Null(new ArchiveReview(SettingsOf("a"), History).DescribeGaps());
        Assert.Equal(20, Archive.FirstKept.Value);
    }

    [Theory]
    [InlineData(1, "lacks entries 1 to 3")]
    [InlineData(3, "lacks entries 1 to 9")]
    public void Files_that_are_deleted_under_a_running_server_are_a_gap(int deleted, string words)
    {
        Write("a", 1, 3);
        Write("a", 4, 6);
        Write("a", 7, 9);
        var review = new ArchiveReview(SettingsOf("a"), History);
        Assert.Null(review.DescribeGaps());

        Array.ForEach(Files[..deleted], File.Delete);

        Assert.Contains(words, review.DescribeGaps());
    }

    [Fact]
    public void An_entry_comes_with_the_first_decision_about_it_from_any_later_file()
    {
        SkipEntry first = new(new LogIndex(2)) { Error = "first" };
        SkipEntry ofSameFile = new(new LogIndex(7));
        LogEntry[] last = [Entry(7), Entry(8) with { Payload = first }, Entry(9) with { Payload = first with { Error = "again" } }];
        Write("a", 1, 3);
        Write("a", 4, 6);
        WriterOf("a").Write([Run([.. last, Entry(10) with { Payload = ofSameFile }])]);

        var decided = Archive.After(LogIndex.Zero).Where(each => each.Decision is not null);

        Assert.Equal([(2, first), (7, ofSameFile)], decided.Select(each => (each.Entry.Index.Value, each.Decision)));
    }

    [Fact]
    public void Each_flipped_bit_and_each_shorter_length_is_damage()
    {
        Write("a", 1, 3);
        var file = Assert.Single(Files);
        var intact = File.ReadAllBytes(file);
        for (var position = 0; position < intact.Length; position++)
        {
            byte[] flipped = [.. intact];
            flipped[position] ^= 1;
            foreach (var content in new[] { flipped, intact[..position] })
            {
                File.WriteAllBytes(file, content);
                Assert.Contains("is damaged", Assert.Throws<InvalidDataException>(() => Archive.After(LogIndex.Zero).First()).Message);
            }
        }
    }

    [Fact]
    public void A_file_that_was_renamed_into_a_gap_is_damage_and_other_files_are_ignored()
    {
        Write("a", 1, 3);
        File.Copy(Files[0], Path.Combine(FolderOf("a").Path, $"._{Path.GetFileName(Files[0])}"));
        File.WriteAllText(Path.Combine(FolderOf("a").Path, "my.entries"), "notes");
        Assert.Equal(3, Archive.After(LogIndex.Zero).Count());

        File.Copy(Archive.FirstFile!.Path, new ArchiveFile(FolderOf("a"), new LogIndex(4), new LogIndex(6), LogIndex.Zero).Path);

        Assert.Contains("was renamed", Assert.Throws<InvalidDataException>(() => Archive.After(LogIndex.Zero).Count()).Message);
    }

    [Fact]
    public void A_failed_write_is_reported_and_the_next_one_has_its_entries()
    {
        var writer = WriterOf("a");
        File.WriteAllText(FolderOf("a").Path, "in the way");
        Assert.NotNull(writer.Write([Run(Entries(1, 3))]).Failure);

        File.Delete(FolderOf("a").Path);

        Assert.Equal(new ArchiveWritten(new LogIndex(5), HasLeftGap: false, Failure: null), writer.Write([Run(Entries(1, 5))]));
    }

    [Fact]
    public void The_archive_is_kept_from_entry_1_until_the_backups_are_complete_and_then_from_the_oldest()
    {
        var backups = new BackupFolder(SettingsOf("a"), "a");
        Write("a", 1, 3);
        Write("a", 4, 6);
        Write("a", 7, 9);
        Write("b", 1, 3);
        var review = new ArchiveReview(SettingsOf("a"), History);
        Assert.Null(review.DescribeGaps());

        Assert.Equal(1, FirstAfterBackupAt(3));
        Assert.Equal(4, FirstAfterBackupAt(8));
        Assert.Equal(7, FirstAfterBackupAt(9));
        Assert.Single(FolderOf("b").Files());

        // A restart does not bring back what has expired.
        Assert.Equal(0, FirstAfterBackupAt(10));
        Write("a", 1, 12);
        Assert.Equal(10, Assert.Single(FolderOf("a").Files()).First.Value);

        long FirstAfterBackupAt(long index)
        {
            using var file = backups.Begin();
            var header = new SnapshotHeader("any", new LogIndex(index), new Term(1), ClusterConfiguration.Of(new ServerId("a")));
            SnapshotFileWriter.Write(file, header, new(default, []), _ => { }, null);
            backups.Keep(file, DateTimeOffset.UnixEpoch.AddHours(index), History, out var whyOldStays);
            Assert.Null(whyOldStays);
            Assert.Null(review.DescribeGaps());
            return FolderOf("a").Files().Select(each => each.First.Value).DefaultIfEmpty().Min();
        }
    }

    [Theory]
    [InlineData("42", "42")]
    [InlineData(" 42\n", "42")]
    [InlineData("2030-01-31T14:05:00Z", "2030-01-31T14:05:00Z")]
    [InlineData("2030-01-31 14:05:07Z", "2030-01-31T14:05:07Z")]
    [InlineData("2030-01-31T15:05+01:00", "2030-01-31T14:05:00Z")]
    [InlineData("2030-01-31 09:05:00.25 -05:00", "2030-01-31T14:05:00.25Z")]
    [InlineData("2030-01-31T14:05:00.1234567+00:00", "2030-01-31T14:05:00.1234567Z")]
    [InlineData("2030-01-31T14:05:00", null)]
    [InlineData("2030-01-31", null)]
    [InlineData("01/02/2030 14:05Z", null)]
    [InlineData("0", null)]
    [InlineData("-5", null)]
    [InlineData("1,000", null)]
    public void A_point_is_an_index_or_a_time_with_its_zone(string text, string? expected)
    {
        var point = ReplayPoint.Parse(text);

        Assert.Equal(expected, point?.Time is { } time ? ReplayPoint.TextOf(time) : point?.Index?.ToString());
    }

    private static LogEntry Entry(long index) => new(new LogIndex(index), new Term(2), new Command(4, "", new[] { (byte)index }))
    {
        Time = DateTime.UnixEpoch.AddSeconds(index),
    };

    private static IEnumerable<LogEntry> Entries(int first, int last) =>
        Enumerable.Range(first, last - first + 1).Select(each => Entry(each));

    private static UnarchivedEntries Run(IEnumerable<LogEntry> entries)
    {
        var all = entries.ToList();
        var run = new UnarchivedEntries(all[0].Index);
        all.ForEach(run.Add);
        return run;
    }

    private ArchiveWritten Write(string server, int first, int last) => WriterOf(server).Write([Run(Entries(first, last))]);

    private RaftSettings SettingsOf(string server) =>
        StoredValues.Settings with { ClusterId = "shop", ServerId = new ServerId(server), BackupDirectory = _folder.Path, BackupsToKeep = 2 };

    private ArchiveFolder FolderOf(string server) => ArchiveFolder.Of(SettingsOf(server), History);

    private ArchiveWriter WriterOf(string server, StoredEntries? replayed = null) =>
        new(SettingsOf(server), FolderOf(server), new ArchiveOrigin("shop", "Shop", ClusterConfiguration.Of(new ServerId("a"))), replayed);
}

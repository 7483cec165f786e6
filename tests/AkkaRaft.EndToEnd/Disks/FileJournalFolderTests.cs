using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Journal.Files;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>
/// Data directories whose file journal is damaged, missing, locked by another process, or does not match the configuration.
/// </summary>
[Trait("Lane", "nightly-damaged-files")]
public sealed class FileJournalFolderTests(FileJournalData data) : IClassFixture<FileJournalData>
{
    [Fact]
    public async Task An_intact_log_is_accepted_has_no_errors_and_is_not_changed_by_inspection()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        var before = InspectTests.ListingOf(directory);

        var inspection = await DataDirectoryInspection.OfAsync(directory);
        Assert.Empty(inspection.Errors);
        Assert.True(inspection.Journal.FirstRecord > 1, "No record is deleted.");
        var facts = Assert.IsType<FileJournalFacts>(inspection.Journal.Facts);
        Assert.Equal((FileJournalData.Segments(directory).Count, 1), (facts.Segments, facts.Format));
        var run = await CommandLineRun.RunAsync("inspect", directory, "--json");
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        Assert.Contains($"\"journalLog\":{{\"segments\":{facts.Segments},\"sizeBytes\":{facts.SizeBytes}", run.Output);
        Assert.Equal(before, InspectTests.ListingOf(directory));

        FileJournalData.StartOn(directory);
    }

    [Fact]
    public async Task A_flipped_bit_is_an_error_or_changes_nothing_but_the_last_frame()
    {
        const int sample = 400;
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        var whole = (await DataDirectoryInspection.OfAsync(directory)).Journal;
        var random = new Random(1);
        var found = 0;
        for (var i = 0; i < sample; i++)
        {
            var segments = FileJournalData.Segments(directory);
            var segment = segments[random.Next(segments.Count)];
            var bytes = File.ReadAllBytes(segment);
            var end = EndOf(segment);
            var bit = random.Next(8 * end.Last);
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            File.WriteAllBytes(segment, bytes);
            var inspection = (await DataDirectoryInspection.OfAsync(directory)).Journal;
            if (inspection.Errors.Count == 0)
            {
                var isLastFrame = segment == segments[^1] && bit / 8 >= end.BeforeLast;
                Assert.True(isLastFrame || inspection.LastRecord == whole.LastRecord, $"{segment}, bit {bit}: the log ends sooner.");
                Assert.True(isLastFrame || inspection.State.LastIndex == whole.State.LastIndex, $"{segment}, bit {bit}: entries are missing.");
            }

            found += inspection.Errors.Count > 0 ? 1 : 0;
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            File.WriteAllBytes(segment, bytes);
        }

        Assert.True(found > sample / 2, $"Only {found} of {sample} flipped bits were found.");
    }

    [Fact]
    public async Task Damage_in_two_places_is_reported_with_file_offset_and_record_of_each()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        var segments = FileJournalData.Segments(directory);
        foreach (var segment in segments.Take(2))
        {
            var bytes = File.ReadAllBytes(segment);
            bytes[new SegmentHeader(0, 1, 0, 0, FileJournalData.ServerId).Length + 40] ^= 1;
            File.WriteAllBytes(segment, bytes);
        }

        var errors = (await DataDirectoryInspection.OfAsync(directory)).Errors;

        Assert.All(segments.Take(2), segment => Assert.Contains(errors, error =>
            error.Contains($"{segment} is damaged at ", StringComparison.Ordinal) && error.Contains("record ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_records_before_damage_in_the_last_segment_are_reported()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        var whole = (await DataDirectoryInspection.OfAsync(directory)).Journal;
        using (var log = SegmentedLog.Open(new FileJournalSettings(FileJournalData.PathIn(directory), 1 << 20), FileJournalData.ServerId))
        {
            log.Append(log.LastRecord + 1, log.LastRecord + 1, 1, "", "to be damaged"u8.ToArray());
            log.Append(log.LastRecord + 1, log.LastRecord + 1, 1, "", new byte[8]);
        }

        var segment = FileJournalData.Segments(directory)[^1];
        var bytes = File.ReadAllBytes(segment);
        bytes[bytes.AsSpan().IndexOf("to be damaged"u8)] ^= 1;
        File.WriteAllBytes(segment, bytes);

        var damaged = (await DataDirectoryInspection.OfAsync(directory)).Journal;

        Assert.Contains($"{segment} is damaged at ", Assert.Single(damaged.Errors));
        Assert.Equal(whole.State.LastIndex, damaged.State.LastIndex);
    }

    [Theory]
    [InlineData("no folder", "missing or empty, but the data directory is not new", "There is no journal")]
    [InlineData("no segments", "missing or empty, but the data directory is not new", "There is no journal")]
    [InlineData("the first is missing", "segments are missing", "segments are missing")]
    [InlineData("one between is missing", "is missing, but a later segment exists", "is missing, but a later segment exists")]
    [InlineData("the last is cut short", "bytes long, but was created with", "bytes long, but was created with")]
    [InlineData("the last is empty", "does not begin with ARAFTLOG", "does not begin with ARAFTLOG")]
    [InlineData("the last is garbage", "does not begin with ARAFTLOG", "does not begin with ARAFTLOG")]
    [InlineData("two are exchanged", "it was renamed", "it was renamed")]
    public async Task An_incomplete_log_is_refused_at_the_start_and_reported_by_inspect(string damage, string word, string inspected)
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        Apply(directory, damage);

        var refusal = Assert.Throws<DataDamagedException>(() => FileJournalData.StartOn(directory));

        Assert.Contains(word, refusal.Message);
        var errors = await ErrorsOfAsync(directory);
        Assert.Contains(errors, error => error.Contains(inspected, StringComparison.Ordinal));
    }

    [Fact]
    public void The_journal_folder_of_another_server_is_refused_and_not_treated_as_damage()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        Directory.Move(FileJournalData.Log(directory), Path.Combine(FileJournalData.PathIn(directory), "node2"));

        var refusal = Assert.Throws<RaftJournalException>(() => FileJournalData.StartOn(directory));

        Assert.Contains("belongs to the server 'node2', not to 'node1'", refusal.Message);
    }

    [Fact]
    public async Task A_segment_of_another_server_is_refused_and_not_treated_as_damage()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        Apply(directory, "the last is of another server");

        var refusal = Assert.Throws<RaftJournalException>(() => FileJournalData.StartOn(directory));

        Assert.Contains("belongs to the persistence id 'node9'", refusal.Message);
        Assert.Contains(await ErrorsOfAsync(directory), error => error.Contains("persistence id 'node9'", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_program_refuses_with_one_line_and_a_documented_exit_code()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        Apply(directory, "the last is cut short");
        var node = ClusterFiles.Write(folder.Path, Ports.Free(1), folder.Path, NodeData.ClusterId, journal: JournalKind.Files)[0];

        (await CommandLineRun.RunAsync("node", "--config", node.ConfigFile)).AssertRefused(ExitCodes.Failure, "is damaged", "bytes long");
        (await CommandLineRun.RunAsync("recover", directory, "--config", node.ConfigFile)).AssertRefused(ExitCodes.Failure, "bytes long");
    }

    [Fact]
    public async Task A_flipped_bit_in_an_earlier_segment_stops_the_server_and_its_status_says_where()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Journal = JournalKind.Files });
        Folders.Copy(data.Killed, cluster.DataFolder(0));
        var segment = cluster.Segments(0)[^2];
        var bytes = File.ReadAllBytes(segment);
        var place = LastRecordsIn(segment) + 40;
        bytes[place] ^= 4;
        File.WriteAllBytes(segment, bytes);

        cluster.StartNode(0);

        var status = await Eventually.GetAsync("the server to say what is wrong", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact) is { DownReason: { } down } status
                && down.Contains("damaged", StringComparison.Ordinal) ? status : null);
        Assert.Contains($"{segment} is damaged at ", status.DownReason);
        Assert.Equal(Core.Term.Zero, status.Term);
        Assert.Equal(bytes, File.ReadAllBytes(segment));
    }

    [Fact]
    public async Task A_log_that_another_process_has_open_is_refused()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        using var log = SegmentedLog.Open(new FileJournalSettings(FileJournalData.PathIn(directory), 64 * 1024), FileJournalData.ServerId);

        var refusal = Assert.Throws<RaftJournalException>(() => FileJournalData.StartOn(directory));

        Assert.Contains("in use by another process", refusal.Message);
        Assert.Empty((await DataDirectoryInspection.OfAsync(directory, isInUse: true)).Errors);
    }

    [Fact]
    public async Task A_server_refuses_to_start_if_it_has_a_journal_of_another_kind()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        var wanted = Assert.Throws<RaftConfigurationException>(() =>
            FileJournalData.StartOn(directory, "akka.persistence.journal.plugin=akka.persistence.journal.sql"));
        Assert.Contains("Set akka.persistence.journal.plugin to akka.persistence.journal.file-journal", wanted.Message);

        Directory.Delete(FileJournalData.PathIn(directory), recursive: true);
        await File.WriteAllTextAsync(SqliteFile.PathIn(directory), "SQLite format 3");
        var refused = Assert.Throws<RaftConfigurationException>(() => FileJournalData.StartOn(directory));
        Assert.Contains("Set akka.persistence.journal.plugin to akka.persistence.journal.sql", refused.Message);
        Assert.False(Directory.Exists(FileJournalData.PathIn(directory)), "A log was made.");
    }

    [Fact]
    public void A_link_to_its_own_journal_does_not_count_as_another_journal()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        var link = Directory.CreateSymbolicLink(Path.Combine(folder.Path, "link"), directory).FullName;

        FileJournalData.StartOn(link, $"akka.persistence.journal.file-journal.directory={FileJournalData.PathIn(directory)}");
    }

    [Fact]
    public void A_users_plugin_may_keep_its_files_in_the_usual_place()
    {
        using var folder = new TemporaryFolder();

        FileJournalData.StartOn(
            data.CopyTo(folder), "akka-raft.journal-plugin-id=my-log", "my-log.replay-filter.mode=fail",
            "my-log.class=AkkaRaft.Journal.Files.FileJournal, AkkaRaft");
    }

    [Fact]
    public async Task A_log_elsewhere_is_found_with_its_folder()
    {
        using var folder = new TemporaryFolder();
        var directory = data.CopyTo(folder);
        var elsewhere = Path.Combine(folder.Path, "elsewhere");
        Directory.Move(FileJournalData.PathIn(directory), elsewhere);

        var refusal = await Assert.ThrowsAsync<NodeException>(() => DataDirectoryInspection.OfAsync(directory));
        Assert.Contains("pass --journal with its file-journal folder", refusal.Message);
        Assert.Empty((await DataDirectoryInspection.OfAsync(directory, elsewhere)).Errors);
        Assert.Empty((await DataDirectoryInspection.OfAsync(directory, Path.Combine(elsewhere, FileJournalData.ServerId))).Errors);
        FileJournalData.StartOn(directory, $"akka.persistence.journal.file-journal.directory={elsewhere}");
    }

    private static async Task<IReadOnlyList<string>> ErrorsOfAsync(string directory)
    {
        try
        {
            return (await DataDirectoryInspection.OfAsync(directory)).Errors;
        }
        catch (NodeException refusal)
        {
            return [refusal.Message];
        }
    }

    private static void Apply(string directory, string damage)
    {
        var segments = FileJournalData.Segments(directory);
        switch (damage)
        {
            case "no folder":
                Directory.Delete(FileJournalData.PathIn(directory), recursive: true);
                break;
            case "no segments":
                Assert.All(segments, File.Delete);
                break;
            case "the first is missing":
                File.Delete(segments[0]);
                break;
            case "one between is missing":
                File.Delete(segments[^2]);
                break;
            case "the last is cut short":
                File.WriteAllBytes(segments[^1], File.ReadAllBytes(segments[^1])[..^4096]);
                break;
            case "the last is empty":
                File.WriteAllBytes(segments[^1], []);
                break;
            case "the last is garbage":
                var garbage = File.ReadAllBytes(segments[^1]);
                new Random(1).NextBytes(garbage);
                File.WriteAllBytes(segments[^1], garbage);
                break;
            case "the last is of another server":
                var bytes = File.ReadAllBytes(segments[^1]);
                var header = SegmentHeader.Read(bytes, segments[^1], bytes.Length);
                (header with { PersistenceId = "node9" }).ToBytes().CopyTo(bytes, 0);
                File.WriteAllBytes(segments[^1], bytes);
                break;
            case "two are exchanged":
                File.Move(segments[^1], segments[^1] + ".away");
                File.Move(segments[^2], segments[^1]);
                File.Move(segments[^1] + ".away", segments[^2]);
                break;
            default:
                throw new ArgumentException($"No such damage: {damage}", nameof(damage));
        }
    }

    /// <summary>
    /// The offset of a segment's last frame with records. A deletion after it is repeated in the next segment's header, so losing that
    /// frame does no harm.
    /// </summary>
    private static int LastRecordsIn(string segment)
    {
        var scan = SegmentScan.Of(segment);
        var (start, found) = (scan.End, 0);
        foreach (var frame in scan.Frames())
        {
            found = frame.Kind == FrameKind.Records ? start : found;
            start = scan.End;
        }

        return found;
    }

    /// <summary>Where a segment's last frame begins and ends.</summary>
    private static (int BeforeLast, int Last) EndOf(string segment)
    {
        var scan = SegmentScan.Of(segment);
        var (before, last) = (scan.End, scan.End);
        foreach (var _ in scan.Frames())
        {
            (before, last) = (last, scan.End);
        }

        return (before, last);
    }
}

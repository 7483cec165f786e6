using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>`inspect` reads damaged data, reports the damage, and changes nothing.</summary>
[Trait("Lane", "nightly-damaged-files")]
public sealed class InspectTests(NodeData data) : IClassFixture<NodeData>
{
    [Fact]
    public async Task A_flipped_bit_in_the_journals_file_is_an_error_or_changes_nothing()
    {
        const int sample = 400;
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Settled, folder.Path);
        NodeData.Execute(folder.Path, "PRAGMA journal_mode = DELETE; PRAGMA page_size = 512; VACUUM");
        var whole = await DataDirectoryInspection.OfAsync(folder.Path);
        Assert.Empty(whole.Errors);
        var file = SqliteFile.PathIn(folder.Path);
        var bytes = File.ReadAllBytes(file);
        var random = new Random(1);
        var found = 0;
        for (var i = 0; i < sample; i++)
        {
            var bit = random.Next(8 * bytes.Length);
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            File.WriteAllBytes(file, bytes);
            found += await IsFoundAsync(folder.Path, whole, bit) ? 1 : 0;
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        }

        Assert.True(found > sample / 4, $"Only {found} of {sample} flipped bits were found.");
    }

    [Theory]
    [InlineData("killed")]
    [InlineData("settled")]
    [InlineData("read-only")]
    public async Task Nothing_in_the_directory_changes(string kind)
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(kind == "settled" ? data.Settled : data.Killed, folder.Path);
        var files = Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories);
        if (kind == "read-only" && !OperatingSystem.IsWindows())
        {
            foreach (var file in files)
            {
                File.SetUnixFileMode(file, UnixFileMode.UserRead);
            }

            File.SetUnixFileMode(folder.Path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        var before = ListingOf(folder.Path);
        var run = await CommandLineRun.RunAsync("inspect", folder.Path);

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        Assert.Equal(before, ListingOf(folder.Path));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(folder.Path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    [Fact]
    public async Task Inspect_sees_records_that_are_only_in_the_write_ahead_log()
    {
        var killed = await DataDirectoryInspection.OfAsync(data.Killed);
        var settled = await DataDirectoryInspection.OfAsync(data.Settled);
        var (after, before) = (killed.Journal, settled.Journal);
        Assert.Equal((before.LastRecord, before.State.LastIndex), (after.LastRecord, after.State.LastIndex));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("")]
    [InlineData("[1]")]
    [InlineData("""{"Format":3,"Cluster":"end-to-end"}""")]
    [InlineData("""{"Format":7,"Cluster":"end-to-end","Server":"node1"}""")]
    public async Task An_invalid_identity_file_is_reported_in_one_line(string identity)
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Settled, folder.Path);
        folder.File("identity.json", identity);
        (await CommandLineRun.RunAsync("inspect", folder.Path)).AssertRefused(ExitCodes.Failure, "identity.json");
    }

    [Fact]
    public async Task A_survivor_whose_last_snapshot_is_damaged_or_missing_can_be_recovered_from_the_one_before()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Settled, folder.Path);
        var snapshots = Directory.GetFiles(Path.Combine(folder.Path, "snapshots"), "*.snapshot").Order(StringComparer.Ordinal).ToList();
        Assert.Equal(2, snapshots.Count);
        var bytes = File.ReadAllBytes(snapshots[1]);
        bytes[^9] ^= 1;
        File.WriteAllBytes(snapshots[1], bytes);

        Assert.NotEmpty((await DataDirectoryInspection.OfAsync(folder.Path)).Errors);
        await data.RecoverFromAsync(folder.Path);
        File.Delete(snapshots[1]);
        await data.RecoverFromAsync(folder.Path);

        File.Delete(snapshots[0]);
        await Assert.ThrowsAsync<NodeException>(() => data.RecoverFromAsync(folder.Path));
    }

    [Fact]
    public async Task An_older_snapshot_that_the_server_has_deleted_is_not_an_error()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Settled, folder.Path);
        File.Delete(Directory.GetFiles(Path.Combine(folder.Path, "snapshots"), "*.snapshot").Order(StringComparer.Ordinal).First());

        Assert.Empty((await DataDirectoryInspection.OfAsync(folder.Path)).Errors);
    }

    [Fact]
    public async Task Snapshots_in_a_custom_directory_are_found_with_an_option()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Settled, folder.Path);
        var elsewhere = Path.Combine(folder.Path, "elsewhere");
        Directory.Move(Path.Combine(folder.Path, "snapshots"), elsewhere);

        Assert.Contains("pass --snapshots", (await DataDirectoryInspection.OfAsync(folder.Path)).Errors[0]);
        var run = await CommandLineRun.RunAsync("inspect", folder.Path, "--snapshots", elsewhere);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }

    [Fact]
    public async Task A_journal_that_is_in_use_is_read_with_its_write_ahead_log()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Killed, folder.Path);

        var inUse = await DataDirectoryInspection.OfAsync(folder.Path, isInUse: true);

        Assert.Empty(inUse.Errors);
        Assert.Equal((await DataDirectoryInspection.OfAsync(data.Settled)).Journal.LastRecord, inUse.Journal.LastRecord);
    }

    [Fact]
    public async Task An_unreachable_database_is_not_reported_as_damaged()
    {
        var refusal = await Assert.ThrowsAsync<NodeException>(() => DataDirectoryInspection.OfAsync(data.Settled, "Host=127.0.0.1;Port=1"));

        Assert.Contains("database cannot be read", refusal.Message);
    }

    private static async Task<bool> IsFoundAsync(string directory, InspectedDirectory whole, int bit)
    {
        InspectedDirectory inspection;
        try
        {
            inspection = await DataDirectoryInspection.OfAsync(directory);
        }
        catch (NodeException)
        {
            return true;
        }

        if (inspection.Errors.Count == 0)
        {
            var lastRecord = inspection.Journal.LastRecord;
            Assert.True(lastRecord == whole.Journal.LastRecord, $"Bit {bit}: the last record is {lastRecord}, without an error.");
            Assert.Equal(whole.Journal.State.LastIndex, inspection.Journal.State.LastIndex);
            Assert.Equal(whole.Journal.State.CurrentTerm, inspection.Journal.State.CurrentTerm);
        }

        return inspection.Errors.Count > 0;
    }

    internal static string[] ListingOf(string directory) =>
    [
        .. new DirectoryInfo(directory).EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
            .Append(new DirectoryInfo(directory))
            .Select(item => $"{item.FullName} {(item as FileInfo)?.Length} {item.LastWriteTimeUtc:O} {item.UnixFileMode}")
            .Order(StringComparer.Ordinal),
    ];
}

using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Files;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Wire;

namespace AkkaRaft.Tests.Journal;

/// <summary>Each id has the same file on Linux, macOS and Windows, and no other id has it.</summary>
public sealed class FileNamesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>These names are part of the format of a data directory.</summary>
    [Theory]
    [InlineData("node1", "node1")]
    [InlineData("placement.1", "placement.1")]
    [InlineData("console.log", "console.log")]
    [InlineData("Node1", "Node1~fea82e10e894419f")]
    [InlineData("node1.", "node1_~df45519cad09aee8")]
    [InlineData("..", "__~5ec1f7e700f37c3d")]
    [InlineData("nul", "nul~99e6242759016035")]
    [InlineData("com1.eu", "com1_eu~b45d44ad20ef2e18")]
    [InlineData("a:b\\c", "a_b_c~28d3bef70d1e7122")]
    public void An_id_that_some_system_would_change_gets_a_hash(string id, string name) => Assert.Equal(name, FileNames.Of(id));

    [Theory]
    [InlineData("MANIFEST-000005", true)]
    [InlineData("000012.sst", true)]
    [InlineData("NUL", false)]
    [InlineData("Aux.sst", false)]
    [InlineData("CURRENT.", false)]
    [InlineData("../CURRENT", false)]
    [InlineData("", false)]
    public void A_snapshot_lists_only_portable_names(string name, bool isPortable) => Assert.Equal(isPortable, PortableName.Matches(name));

    [Fact]
    public void Servers_whose_ids_differ_in_case_keep_their_own_backups()
    {
        var settings = StoredValues.Settings with { ClusterId = new string('C', 64), BackupDirectory = _folder.Path, BackupsToKeep = 1 };
        string[] ids = [new string('N', 64), new string('N', 63) + "n"];
        var folders = Array.ConvertAll(ids, id => new BackupFolder(settings with { ServerId = new ServerId(id) }, id));
        var now = DateTimeOffset.UtcNow;

        using var first = folders[0].Begin();
        using var second = folders[1].Begin();
        folders[0].Keep(first, now, history: 1, out _);
        folders[1].Keep(second, now, history: 1, out _);

        Assert.Equal(2, Directory.GetFiles(_folder.Path).Distinct(StringComparer.OrdinalIgnoreCase).Count());
    }

    /// <summary>Only Windows refuses to delete an open file.</summary>
    [Fact]
    public void A_backup_succeeds_although_another_program_has_an_old_one_open()
    {
        var folder = new BackupFolder(StoredValues.Settings with { BackupDirectory = _folder.Path, BackupsToKeep = 1 }, "node1");
        using var old = folder.Begin();
        using var scanner = File.OpenRead(folder.Keep(old, DateTimeOffset.UtcNow.AddHours(-1), history: 1, out _));
        using var next = folder.Begin();

        var path = folder.Keep(next, DateTimeOffset.UtcNow, history: 1, out var whyOldStays);

        Assert.True(File.Exists(path));
        Assert.Equal(OperatingSystem.IsWindows(), whyOldStays is not null);
    }

    [Fact]
    public void The_file_journal_of_an_id_in_upper_case_is_found_after_a_change_of_the_settings()
    {
        var log = Directory.CreateDirectory(LogFolder.Of(FileJournalFiles.Of(_folder.Path).Location, "Node1"));
        File.WriteAllText(LogFolder.SegmentPath(log.FullName, segment: 1), "records");
        using var directory = Lock(_folder.Path, SqliteRaftJournal.In(_folder.Path));

        var refusal = Assert.Throws<RaftConfigurationException>(directory.OpenJournal);

        Assert.Contains($"its journal is {log.FullName}", refusal.Message);
    }

    [Fact]
    public void A_journal_is_its_own_under_another_spelling_of_its_path()
    {
        using var directory = Lock(_folder.Path, SqliteRaftJournal.In(Folders.Respelled(_folder.Path)));
        directory.OpenJournal();

        Assert.Null(Record.Exception(directory.OpenJournal));
    }

    [Fact]
    public void A_directory_is_inside_another_under_any_spelling()
    {
        using var outer = Lock(_folder.Path, SqliteRaftJournal.In(_folder.Path));
        var inner = Path.Combine(Folders.Respelled(_folder.Path), "inner");

        var refusal = Assert.Throws<RaftConfigurationException>(() => Lock(inner, SqliteRaftJournal.In(inner)));

        Assert.Contains("it is inside the data directory", refusal.Message);
    }

    [Theory]
    [InlineData('d', 100)]
    [InlineData('李', 60)]
    public void A_path_that_is_too_long_for_SQLite_is_refused_and_works_with_the_file_journal(char letter, int nameLength)
    {
        var path = Path.Combine([_folder.Path, .. Enumerable.Repeat(new string(letter, nameLength), 5)]);
        using (var withSqlite = Lock(path, SqliteRaftJournal.In(path)))
        {
            Assert.Contains("which SQLite cannot open", Assert.Throws<RaftJournalException>(withSqlite.OpenJournal).Message);
        }

        using var withFiles = Lock(path, new FilesRaftJournal(FileJournalFiles.Of(path)));
        withFiles.OpenJournal();
        withFiles.WriteIdentity();

        Assert.True(withFiles.HasIdentity);
    }

    private static DataDirectory Lock(string path, RaftJournal journal) =>
        DataDirectory.Lock(path, journal, new DirectoryIdentity(ClusterFormat.Latest, "app", "Node1"), Assert.Fail);
}

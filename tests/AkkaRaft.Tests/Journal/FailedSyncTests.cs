using System.Runtime.InteropServices;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Storage;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Journal;

/// <summary>A named pipe takes the place of a file. On Linux it accepts writes, and its sync fails.</summary>
public sealed class FailedSyncTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void A_file_that_cannot_be_synced_does_not_replace_the_older_one()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        File.WriteAllText(PathOf("kept"), "older");
        using var file = new DurableFile(PipeAt("kept.tmp"));
        file.Write("newer"u8);

        var failure = Assert.Throws<IOException>(() => file.Keep(PathOf("kept")));

        Assert.Contains("kept.tmp cannot be synced to disk", failure.Message);
        Assert.Equal("older", File.ReadAllText(PathOf("kept")));
    }

    [Fact]
    public async Task A_failed_sync_is_not_repeated_even_if_the_writer_ignores_it()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        var bytes = new byte[1024 * 1024];
        using var file = new DurableFile(PipeAt("large.tmp"));
        await using var pipe = file.OpenToRead();
        var draining = pipe.ReadExactlyAsync(new byte[bytes.Length]).AsTask();
        var ignored = Assert.Throws<IOException>(() => file.Write(bytes));
        await draining;

        var failure = Assert.Throws<IOException>(() => file.Keep(PathOf("large")));

        Assert.Same(ignored, failure.InnerException);
    }

    [Fact]
    public void An_identity_that_cannot_be_synced_is_not_written()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        PipeAt($"{DirectoryIdentity.FileName}.tmp");
        var identity = new DirectoryIdentity(DirectoryIdentity.LatestFormat, "cluster", "node1");

        Assert.Throws<IOException>(() => identity.Write(_folder.Path));

        Assert.False(DirectoryIdentity.ExistsIn(_folder.Path));
    }

    [Fact]
    public void A_note_of_other_users_that_cannot_be_synced_is_written_again()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        var connectionString = $"Data Source={PathOf("raft.db")}";
        SqliteFile.Prepare(connectionString, "node1");
        using (var application = SqliteFile.OpenExisting(connectionString))
        {
            SqliteFile.Scalar(application, "CREATE TABLE customers (name)");
        }

        PipeAt("raft.db-shared.tmp");

        Assert.Throws<IOException>(() => OtherUsers.Note(connectionString, "node1"));

        Assert.Null(OtherUsers.InNote(PathOf("raft.db")));
        OtherUsers.Note(connectionString, "node1");
        Assert.Equal("the owner of the table 'customers'", OtherUsers.InNote(PathOf("raft.db")));
    }

    public void Dispose() => _folder.Dispose();

    [DllImport("libc", EntryPoint = "mkfifo")]
    private static extern int MakePipe([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);

    private string PathOf(string name) => Path.Combine(_folder.Path, name);

    private string PipeAt(string name)
    {
        Assert.Equal(0, MakePipe(PathOf(name), (int)(UnixFileMode.UserRead | UnixFileMode.UserWrite)));
        return PathOf(name);
    }
}

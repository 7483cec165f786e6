using System.Runtime.InteropServices;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Journal;

/// <summary><c>/dev/null</c> takes the place of an open file. On Linux it accepts writes, and its sync fails.</summary>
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
        using var file = FileWhoseSyncFails("kept.tmp");
        file.Write("newer"u8);

        var failure = Assert.Throws<IOException>(() => file.Keep(PathOf("kept")));

        Assert.Contains("kept.tmp cannot be synced to disk", failure.Message);
        Assert.Equal("older", File.ReadAllText(PathOf("kept")));
    }

    [Fact]
    public void A_failed_sync_is_not_repeated_even_if_the_writer_ignores_it()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        var bytes = new byte[1024 * 1024];
        using var file = FileWhoseSyncFails("large.tmp");
        var ignored = Assert.Throws<IOException>(() => file.Write(bytes));

        var failure = Assert.Throws<IOException>(() => file.Keep(PathOf("large")));

        Assert.Same(ignored, failure.InnerException);
    }

    public void Dispose() => _folder.Dispose();

    [DllImport("libc", EntryPoint = "dup2")]
    private static extern int Redirect(int source, int target);

    private string PathOf(string name) => Path.Combine(_folder.Path, name);

    private DurableFile FileWhoseSyncFails(string name)
    {
        var file = new DurableFile(PathOf(name));

        // The kernel shows the real path, which differs if the temporary directory is a link.
        var ending = Path.Combine(Path.GetFileName(_folder.Path), name);
        var link = Directory.GetFileSystemEntries("/proc/self/fd").Single(each => new FileInfo(each).LinkTarget?.EndsWith(ending) == true);
        var descriptor = int.Parse(Path.GetFileName(link));
        using var nothing = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        Assert.Equal(descriptor, Redirect((int)nothing.DangerousGetHandle(), descriptor));
        return file;
    }
}

using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Journal;

/// <summary>A temporary file inherits nothing from a file that had its name. These tests need the links and modes of Unix.</summary>
public sealed class TemporaryFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void A_backup_is_not_written_through_a_link_with_its_temporary_name()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var other = _folder.File("other", "untouched");
        File.CreateSymbolicLink(PathOf("backup.unfinished"), other);

        WriteBackup();

        Assert.Equal("untouched", File.ReadAllText(other));
        Assert.Equal("secret", File.ReadAllText(PathOf("backup")));
    }

    [Fact]
    public void A_backup_does_not_create_the_target_of_a_dangling_link()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        File.CreateSymbolicLink(PathOf("backup.unfinished"), PathOf("other"));

        WriteBackup();

        Assert.False(File.Exists(PathOf("other")));
    }

    [Fact]
    public void A_reader_of_an_old_temporary_file_does_not_see_the_backup()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        using var reader = File.OpenText(_folder.File("backup.unfinished", "old"));

        WriteBackup();

        Assert.Equal("old", reader.ReadToEnd());
    }

    [Fact]
    public void An_identity_does_not_inherit_the_mode_of_an_old_temporary_file()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var old = _folder.File($"{DirectoryIdentity.FileName}.tmp", "old");
        File.SetUnixFileMode(old, owner | UnixFileMode.OtherWrite);

        new DirectoryIdentity(ClusterFormat.Latest, "cluster", "node1").Write(_folder.Path);

        Assert.False(File.Exists(old), "The identity was written under another temporary name.");
        Assert.Equal(owner, File.GetUnixFileMode(PathOf(DirectoryIdentity.FileName)));
    }

    public void Dispose() => _folder.Dispose();

    private void WriteBackup()
    {
        using var file = new DurableFile(PathOf("backup.unfinished"));
        file.Write("secret"u8);
        file.Keep(PathOf("backup"));
    }

    private string PathOf(string name) => Path.Combine(_folder.Path, name);
}

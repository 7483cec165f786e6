using System.Runtime.Versioning;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>Only the owner can read a server's data.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Lane", "nightly-damaged-files")]
public sealed class PrivateFilesTests
{
    private const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_node_creates_private_files_and_backups_and_tightens_old_ones(string journal)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Nodes = 1, Journal = JournalKinds.Parse(journal) });
        await cluster.SetAsync("secret", "value");
        await cluster.Client.TakeSnapshotAsync(cluster.Contacts[0]);
        var backup = Path.Combine(cluster.Folder, "backup");
        var linked = Path.Combine(cluster.Folder, "linked");
        File.CreateSymbolicLink($"{backup}.unfinished", linked);
        (await CommandLineRun.RunAsync("backup", backup, "--contact", cluster.Contacts[0])).AssertSucceeded();
        await cluster.KillAsync(0);

        AssertPrivate(cluster.DataFolder(0));
        Assert.Equal(OwnerFile, File.GetUnixFileMode(backup));
        Assert.False(File.Exists(linked), "The backup was written through a link.");

        (await CommandLineRun.RunOtherAsync("chmod", "-R", "go+rX", cluster.DataFolder(0))).AssertSucceeded();
        cluster.StartNode(0);
        await cluster.SetAsync("secret", "another");
        await cluster.KillAsync(0);
        AssertPrivate(cluster.DataFolder(0));
    }

    internal static void AssertPrivate(string directory) => Assert.All(
        Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories).Append(directory),
        path => Assert.Equal(Directory.Exists(path) ? OwnerFile | UnixFileMode.UserExecute : OwnerFile, File.GetUnixFileMode(path)));
}

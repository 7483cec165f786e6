using System.Text.RegularExpressions;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Tables;

/// <summary>A temporary folder among a server's snapshots. The next start deletes those that a crash has left.</summary>
internal sealed partial class WorkFolder(string snapshotDirectory) : IDisposable
{
    public string Path { get; } = System.IO.Path.Combine(System.IO.Path.GetFullPath(snapshotDirectory), $"{Guid.NewGuid():n}.work");

    /// <summary>Returns the temporary folders in a directory. An engine may add an ending of its own while it fills one.</summary>
    public static string[] AllIn(string snapshotDirectory) =>
        [.. Directory.GetDirectories(snapshotDirectory).Where(folder => Name().IsMatch(System.IO.Path.GetFileName(folder)))];

    public void Create() => PrivateFiles.CreateDirectory(Path);

    /// <summary>Gives the folder a permanent name, and makes it durable. Its files must have been synced.</summary>
    public void Keep(string path)
    {
        DiskSync.SyncDirectory(Path);
        if (Directory.Exists(path))
        {
            // The server has this snapshot already, but it is damaged or was never recorded.
            Directory.Delete(path, recursive: true);
        }

        CrashPoint.Reached(CrashPoint.BeforeRowsRename);
        DiskSync.Rename(Path, path);
        CrashPoint.Reached(CrashPoint.AfterRowsRename);
        DiskSync.SyncDirectory(DiskSync.ParentOf(path));
    }

    public void Dispose()
    {
        try
        {
            Directory.Delete(Path, recursive: true);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The folder may not exist. Otherwise the next start tries again, and reports a failure.
        }
    }

    // The user may have other folders here, so the whole name must match.
    [GeneratedRegex(@"^[0-9a-f]{32}\.work(\.\w+)?$")]
    private static partial Regex Name();
}

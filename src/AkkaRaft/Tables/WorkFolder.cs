using AkkaRaft.Storage;

namespace AkkaRaft.Tables;

/// <summary>A temporary folder among a server's snapshots. The next start deletes those that a crash has left.</summary>
internal sealed class WorkFolder(string snapshotDirectory) : IDisposable
{
    private const string Ending = ".work";

    public string Path { get; } = System.IO.Path.Combine(System.IO.Path.GetFullPath(snapshotDirectory), $"{Guid.NewGuid():n}{Ending}");

    /// <summary>Returns the temporary folders in a directory. An engine may add an ending of its own while it fills one.</summary>
    public static string[] AllIn(string snapshotDirectory) => Directory.GetDirectories(snapshotDirectory, $"*{Ending}*");

    public void Create() => PrivateFiles.CreateDirectory(Path);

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
}

using System.Text;

namespace AkkaRaft.FileSystem;

/// <summary>Gives a data directory to one process at a time. The operating system unlocks it even if the process is killed.</summary>
internal static class DirectoryLock
{
    private const string FileName = "lock";
    private const int WouldBlockOnLinux = 11;
    private const int WouldBlockOnMacOS = 35;
    private const int SharingViolation = unchecked((int)0x80070020);

    /// <summary>Whether a file could not be opened because it is locked.</summary>
    public static bool IsConflict(IOException failure) => failure.HResult is WouldBlockOnLinux or WouldBlockOnMacOS or SharingViolation;

    /// <summary>Creates the directory if necessary, locks it for a server, and notes the id of its process.</summary>
    /// <exception cref="IOException">Another process has the lock, or the file cannot be written.</exception>
    public static FileStream Take(string directory)
    {
        DiskSync.CreateDirectory(directory);
        var file = PrivateFiles.OpenOrCreate(Path.Combine(directory, FileName), FileShare.None);
        try
        {
            file.Write(Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"));
            file.SetLength(file.Position);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Locks the directory without changing it. Returns null if it has no lock file, or if locking fails.</summary>
    public static IDisposable? TryHold(string directory, out string? obstacle)
    {
        obstacle = null;
        var file = Path.Combine(directory, FileName);
        try
        {
            return File.Exists(file) ? new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.None) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            obstacle = failure is IOException ? "is in use by another process. Stop it first." : $"cannot be read: {failure.Message}";
            return null;
        }
    }
}

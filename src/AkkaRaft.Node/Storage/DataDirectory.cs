using System.Text.Json;
using AkkaRaft.Journal;

namespace AkkaRaft.Node.Storage;

/// <summary>The folder with one server's durable state, locked by one process at a time.</summary>
internal sealed class DataDirectory : IDisposable
{
    private const string LockFileName = "lock";
    private const string IdentityFileName = DirectoryIdentity.FileName;
    private readonly DirectoryIdentity _identity;
    private readonly FileStream _lock;

    private DataDirectory(string path, DirectoryIdentity identity, FileStream lockFile)
    {
        Path = path;
        _identity = identity;
        _lock = lockFile;
    }

    public string Path { get; }

    public bool IsNew { get; private set; }

    // .NET has no exception type for a locked file. It reports ERROR_SHARING_VIOLATION or the platform's EWOULDBLOCK.
    private static int LockedError => OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : OperatingSystem.IsLinux() ? 11 : 35;

    public static DataDirectory Open(string path, string clusterId, string serverId)
    {
        var fullPath = System.IO.Path.GetFullPath(path);
        try
        {
            Directory.CreateDirectory(fullPath);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new NodeException($"The data directory {fullPath} cannot be created: {failure.Message}", ExitCodes.Failure, failure);
        }

        var directory = new DataDirectory(
            fullPath, new DirectoryIdentity(DirectoryIdentity.LatestFormat, clusterId, serverId), Lock(fullPath));
        try
        {
            directory.CheckIdentity();
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    public static string IdentityFileIn(string path) => System.IO.Path.Combine(System.IO.Path.GetFullPath(path), IdentityFileName);

    public static DirectoryIdentity IdentityOf(string path)
    {
        var file = System.IO.Path.Combine(path, IdentityFileName);
        return File.Exists(file)
            ? Read(file)
            : throw new NodeException($"{path} is not a data directory: it has no {IdentityFileName}.", ExitCodes.WrongUse);
    }

    /// <summary>Writes the identity file. Call after creating the journal: an identity without a journal indicates data loss.</summary>
    public void Name()
    {
        if (!IsNew)
        {
            return;
        }

        try
        {
            _identity.WriteIfMissing(Path);
            IsNew = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new NodeException($"The data directory {Path} cannot be written: {failure.Message}", ExitCodes.Failure, failure);
        }
    }

    /// <summary>Locks a data directory without changing it. Returns null if it has no lock file.</summary>
    public static IDisposable? Hold(string path)
    {
        var lockPath = System.IO.Path.Combine(path, LockFileName);
        try
        {
            return File.Exists(lockPath) ? new FileStream(lockPath, FileMode.Open, FileAccess.Read, FileShare.None) : null;
        }
        catch (IOException failure)
        {
            throw new NodeException($"The data directory {path} is in use by another process. Stop it first.", ExitCodes.Failure, failure);
        }
        catch (UnauthorizedAccessException failure)
        {
            throw new NodeException($"The data directory {path} cannot be read: {failure.Message}", ExitCodes.Failure, failure);
        }
    }

    public static IDisposable? TryHold(string path, out bool isInUse)
    {
        try
        {
            isInUse = false;
            return Hold(path);
        }
        catch (NodeException)
        {
            isInUse = true;
            return null;
        }
    }

    public void Dispose() => _lock.Dispose();

    // The operating system releases the lock when the process exits, so a killed node needs no cleanup.
    private static FileStream Lock(string path)
    {
        var lockPath = System.IO.Path.Combine(path, LockFileName);
        FileStream? file = null;
        try
        {
            file = new FileStream(lockPath, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
            file.Write(System.Text.Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"));
            file.SetLength(file.Position);
            return file;
        }
        catch (IOException failure) when (failure.HResult == LockedError)
        {
            throw new NodeException(
                $"The data directory {path} is in use by another process."
                + " Stop that process, or give this node a data directory of its own.",
                ExitCodes.Failure,
                failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            file?.Dispose();
            throw new NodeException($"The data directory {path} cannot be written: {failure.Message}", ExitCodes.Failure, failure);
        }
    }

    private void CheckIdentity()
    {
        var file = System.IO.Path.Combine(Path, IdentityFileName);
        if (!File.Exists(file))
        {
            IsNew = true;
            return;
        }

        var found = Read(file);
        if (found.Cluster != _identity.Cluster || found.Server != _identity.Server)
        {
            throw new NodeException(
                $"The data directory {Path} was created by server '{found.Server}' of cluster '{found.Cluster}', not by server"
                + $" '{_identity.Server}' of cluster '{_identity.Cluster}'. Set akka-raft.server-id and akka-raft.cluster-id to those,"
                + " or choose another data directory.",
                ExitCodes.WrongUse);
        }
    }

    private static DirectoryIdentity Read(string file)
    {
        DirectoryIdentity? found;
        try
        {
            found = JsonSerializer.Deserialize<DirectoryIdentity>(File.ReadAllBytes(file));
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new NodeException($"{file} does not name a server and a cluster: {failure.Message}", ExitCodes.Failure, failure);
        }

        if (found is not { Format: > 0, Cluster.Length: > 0, Server.Length: > 0 })
        {
            throw new NodeException($"{file} is damaged: it does not name a format, a server and a cluster.", ExitCodes.Failure);
        }

        return found.Format <= DirectoryIdentity.LatestFormat
            ? found
            : throw new NodeException(
                $"The data directory of {file} has format {found.Format};"
                + $" this program supports formats up to {DirectoryIdentity.LatestFormat}."
                + " Use a newer version.",
                ExitCodes.Failure);
    }
}

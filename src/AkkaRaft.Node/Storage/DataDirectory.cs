using System.Text;
using System.Text.Json;
using AkkaRaft.Journal.Files;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Storage;
using static System.IO.Path;

namespace AkkaRaft.Node.Storage;

/// <summary>The folder with one server's durable state, locked by one process at a time.</summary>
internal sealed class DataDirectory(string path, FileStream lockFile) : IDisposable
{
    private const string LockFileName = "lock";

    public string Path => path;

    /// <summary>
    /// Locks the directory and checks its owner. <c>prepareJournal</c> receives the directory's full path and whether the directory is new.
    /// </summary>
    public static DataDirectory Open(string path, string clusterId, string serverId, Action<string, bool>? prepareJournal = null)
    {
        path = GetFullPath(path);
        FileStream? file = null;
        try
        {
            RefuseOtherFormat(path, clusterId, serverId);
            PrivateFiles.CreateDirectory(path);

            // The operating system releases the lock when the process exits, so a killed node needs no cleanup.
            file = PrivateFiles.Open(Combine(path, LockFileName), FileMode.OpenOrCreate, FileShare.None);
            file.Write(Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"));
            file.SetLength(file.Position);
            var owner = File.Exists(IdentityFileIn(path)) ? IdentityOf(path) : null;
            if (owner is not null && (owner.Cluster != clusterId || owner.Server != serverId))
            {
                throw new NodeException(
                    $"The data directory {path} was created by server '{owner.Server}' of cluster '{owner.Cluster}', not by server"
                    + $" '{serverId}' of cluster '{clusterId}'. Set akka-raft.server-id and akka-raft.cluster-id to match the directory,"
                    + " or choose another data directory.",
                    ExitCodes.WrongUse);
            }

            // Create the journal first, because an identity file without a journal is treated as data loss.
            prepareJournal?.Invoke(path, owner is null);
            var identity = new DirectoryIdentity(DirectoryIdentity.LatestFormat, clusterId, serverId)
            {
                StateFormat = StoreSnapshot.Format,
            };
            identity.WriteIfMissing(path);
            if (PrivateFiles.RestrictDataDirectory(path) is { } warning)
            {
                Console.Error.WriteLine($"{serverId}: {warning}");
            }

            return new DataDirectory(path, file);
        }
        catch (Exception failure)
        {
            file?.Dispose();
            var why = failure switch
            {
                IOException conflict when SegmentedLog.IsLockConflict(conflict) => $"The data directory {path} is in use by another"
                    + " process. Stop that process, or give this node a data directory of its own.",
                IOException or UnauthorizedAccessException =>
                    $"The data directory {path} cannot be {(Directory.Exists(path) ? "written" : "created")}: {failure.Message}",
                RaftJournalException => failure.Message,
                _ => null,
            };
            if (why is null)
            {
                throw;
            }

            throw new NodeException(why, ExitCodes.Failure, failure);
        }
    }

    /// <summary>Locks a data directory without changing it. Returns null if it has no lock file, or if locking fails.</summary>
    public static IDisposable? TryHold(string path, out string? obstacle)
    {
        obstacle = null;
        var file = Combine(path, LockFileName);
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

    public static string IdentityFileIn(string path) => Combine(GetFullPath(path), DirectoryIdentity.FileName);

    public static DirectoryIdentity IdentityOf(string path)
    {
        var file = IdentityFileIn(path);
        if (!File.Exists(file))
        {
            throw new NodeException($"{path} is not a data directory: it has no {DirectoryIdentity.FileName}.", ExitCodes.WrongUse);
        }

        try
        {
            return JsonSerializer.Deserialize<DirectoryIdentity>(File.ReadAllBytes(file)) switch
            {
                { Format: > DirectoryIdentity.LatestFormat and var format } => throw new NodeException(
                    $"{file} says that the data directory has format {format}; this program supports formats up to"
                    + $" {DirectoryIdentity.LatestFormat}. Use a newer version.",
                    ExitCodes.Failure),
                { Format: > 0, Cluster.Length: > 0, Server.Length: > 0 } identity => identity,
                _ => throw new NodeException($"{file} is damaged: it does not name a format, a server and a cluster.", ExitCodes.Failure),
            };
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new NodeException($"{file} does not name a server and a cluster: {failure.Message}", ExitCodes.Failure, failure);
        }
    }

    public void Dispose() => lockFile.Dispose();

    /// <summary>Runs before the lock is written, so that the directory stays untouched. A wrong owner is reported later.</summary>
    private static void RefuseOtherFormat(string path, string clusterId, string serverId)
    {
        var owner = File.Exists(IdentityFileIn(path)) ? IdentityOf(path) : null;
        if (owner?.Cluster == clusterId && owner.Server == serverId
            && StateFormats.WhyRefused(owner.StateFormat, StoreSnapshot.Format) is { } why)
        {
            throw new NodeException($"The data directory {path} {why}.", ExitCodes.Failure);
        }
    }
}

using AkkaRaft.Journal.Files;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Storage;
using static System.IO.Path;

namespace AkkaRaft.Node.Storage;

/// <summary>The folder with one server's durable state, locked by one process at a time.</summary>
internal sealed class DataDirectory(string path, FileStream lockFile) : IDisposable
{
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
            file = DirectoryLock.Take(path);
            var owner = DirectoryIdentity.ExistsIn(path) ? IdentityOf(path) : null;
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

    public static DirectoryIdentity IdentityOf(string path)
    {
        try
        {
            return DirectoryIdentity.Read(path);
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException(failure.Message, DirectoryIdentity.ExistsIn(path) ? ExitCodes.Failure : ExitCodes.WrongUse, failure);
        }
    }

    public void Dispose() => lockFile.Dispose();

    /// <summary>Runs before the lock is written, so that the directory stays untouched. A wrong owner is reported later.</summary>
    private static void RefuseOtherFormat(string path, string clusterId, string serverId)
    {
        var owner = DirectoryIdentity.ExistsIn(path) ? IdentityOf(path) : null;
        if (owner?.Cluster == clusterId && owner.Server == serverId
            && StateFormats.WhyRefused(owner.StateFormat, StoreSnapshot.Format) is { } why)
        {
            throw new NodeException($"The data directory {path} {why}.", ExitCodes.Failure);
        }
    }
}

using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Data;

/// <summary>
/// Creates the data directory for the first node of a rebuilt cluster, from a backup or from a surviving node's data. The other members
/// then join with empty data directories.
/// </summary>
internal sealed class DataRecovery(NodeSettings node, bool hold, WorkProgress progress)
{
    private RaftSettings WithSnapshots => node.Server.SnapshotDirectory.Length > 0
        ? node.Server
        : node.Server with { SnapshotDirectory = Path.Combine(node.Config.GetString("akka-raft.data-directory"), "snapshots") };

    public Task<string> RestoreAsync(InspectedSnapshot backup)
    {
        var seed = new ClusterBootstrap(WithSnapshots, backup.IsOfStore() ? StoreSnapshot.Format : 0) { IsAskedToHold = hold };
        var source = backup.Header!.ClusterId;
        return WriteAsync(journal => journal.WriteAsync([seed.Owner, .. seed.RecordsAfter(WriteSnapshot(seed, backup), source)]));
    }

    public Task<string> RecoverAsync(InspectedDirectory survivor) =>
        WriteAsync(journal => SurvivorRecovery.WriteAsync(journal, WithSnapshots, survivor, hold, progress));

    /// <summary>Throws if the survivor's data is unusable.</summary>
    public static void CheckSurvivor(InspectedDirectory survivor)
    {
        if (SurvivorRecovery.WhyDamaged(survivor) is { } damage)
        {
            throw new NodeException($"{survivor.Path} {damage}.", ExitCodes.Failure);
        }

        // The log of another state machine has no format, and is copied as it is.
        var isStore = survivor.UsableSnapshot?.IsOfStore() == true || survivor.Journal.State.Entries.Any(IsStoreCommand);
        if (isStore && StateFormats.WhyRefused(survivor.Journal.Owner!.StateFormat, StoreSnapshot.Format) is { } why)
        {
            throw new NodeException(
                $"{survivor.Path} {why}. If its cluster has no quorum, first recover with that version.", ExitCodes.Failure);
        }
    }

    private static bool IsStoreCommand(LogEntry entry)
    {
        var command = entry.Payload is SessionCommand inSession ? inSession.Command : entry.Payload as Command;
        return command?.SerializerId == KeyValueSerializer.Id;
    }

    /// <summary>Fills the node's empty journal, and returns the path of its data directory.</summary>
    private async Task<string> WriteAsync(Func<JournalAccess, Task> write)
    {
        var server = node.Server.ServerId.Value;
        using var directory = node.LockDirectory();
        directory.OpenJournal();
        await using var offline = new OfflineJournal(node.Config, node.Setups);
        await using var journal = new JournalAccess(offline.System, server, node.Journal.Plugin);
        try
        {
            var count = await journal.ReplayAsync((_, _) => { });
            if (count > 0)
            {
                throw new NodeException(
                    $"The journal already holds {count} records of '{server}'. Choose an empty data directory or database.",
                    ExitCodes.Failure);
            }

            await write(journal);
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException($"The journal cannot be written: {failure.Message}.", ExitCodes.Failure, failure);
        }
        catch (IOException failure)
        {
            throw new NodeException($"The snapshot cannot be copied: {failure.Message.TrimEnd('.')}.", ExitCodes.Failure, failure);
        }

        directory.WriteIdentity();
        return directory.Path;
    }

    private SnapshotMetadata WriteSnapshot(ClusterBootstrap seed, InspectedSnapshot source)
    {
        using var file = KnownFile.OpenToRead(source.Path);
        var reader = new SnapshotFileReader(progress.Watch(file, "writing the state"));

        // This program can read only the store's state. Any other is copied as it is.
        return seed.WriteSnapshot(reader, source.Path, isBackup: true, source.IsOfStore() ? new KeyValueStore() : null);
    }
}

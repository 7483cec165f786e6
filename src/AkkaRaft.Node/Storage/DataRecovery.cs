using Akka.Configuration;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Inspection;
using AkkaRaft.Server.Backups;
using AkkaRaft.Server.Inspection;
using AkkaRaft.Server.Repair;
using AkkaRaft.Server.Snapshots;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Storage;

/// <summary>
/// Creates the data directory for the first node of a rebuilt cluster, from a backup or from a surviving node's data. The other members
/// then join with empty data directories.
/// </summary>
internal sealed class DataRecovery(Config config, RaftSettings settings, WorkProgress progress)
{
    private RaftSettings WithSnapshots => settings.SnapshotDirectory.Length > 0
        ? settings
        : settings with { SnapshotDirectory = Path.Combine(config.GetString("akkaraft.data-directory"), "snapshots") };

    public Task<string> RestoreAsync(InspectedSnapshot backup)
    {
        var seed = new ClusterSeed(WithSnapshots, backup.IsOfStore() ? StoreSnapshot.Format : 0);
        return WriteAsync(journal => journal.WriteAsync([seed.Owner, .. seed.RecordsAfter(WriteSnapshot(seed, backup))]));
    }

    public Task<string> RecoverAsync(InspectedDirectory survivor) =>
        WriteAsync(journal => SurvivorRecovery.WriteAsync(journal, WithSnapshots, survivor, progress));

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
        using var directory = NodeStorage.Open(config, settings);
        var (prepared, setups) = SqliteJournal.SystemOf(config);
        await using var journal = new OfflineJournal(prepared, setups, NodeStorage.PluginOf(config), settings.ServerId.Value);
        try
        {
            var count = await journal.Access.ReplayAsync((_, _) => { });
            if (count > 0)
            {
                throw new NodeException(
                    $"The journal already holds {count} records of '{settings.ServerId}'. Choose an empty data directory or database.",
                    ExitCodes.Failure);
            }

            await write(journal.Access);
            return directory.Path;
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException($"The journal cannot be written: {failure.Message}.", ExitCodes.Failure, failure);
        }
    }

    private SnapshotMetadata WriteSnapshot(ClusterSeed seed, InspectedSnapshot source)
    {
        using var file = SnapshotFolder.OpenToRead(source.Path);
        var reader = new SnapshotFileReader(progress.Watch(file, "writing the state"));

        // The store's state is read and written again, because an older backup has secrets that the store removes when it reads them.
        return seed.WriteSnapshot(reader, isBackup: true, source.IsOfStore() ? new KeyValueStore() : null);
    }
}

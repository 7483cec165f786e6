using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Inspection;
using AkkaRaft.Server.Backups;
using AkkaRaft.Server.Snapshots;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Storage;

/// <summary>
/// Creates the data directory for the first node of a rebuilt cluster, from a backup or from a surviving node's data. The other members
/// then join with empty data directories.
/// </summary>
internal sealed class DataRecovery(Config config, RaftSettings settings, WorkProgress progress)
{
    // These sizes are a compromise: few syncs, but a bounded write for a log of any length.
    private const int EntriesPerRecord = 256;
    private const int RecordsPerBatch = 16;

    private RaftSettings WithSnapshots => settings.SnapshotDirectory.Length > 0
        ? settings
        : settings with { SnapshotDirectory = Path.Combine(config.GetString("akkaraft.data-directory"), "snapshots") };

    public Task<string> RestoreAsync(InspectedSnapshot backup)
    {
        var seed = new ClusterSeed(WithSnapshots, backup.IsOfStore ? StoreSnapshot.Format : 0);
        return WriteAsync(() => [seed.Owner, .. seed.RecordsAfter(WriteSnapshot(seed, backup, isBackup: true))]);
    }

    public Task<string> RecoverAsync(DataDirectoryInspection survivor)
    {
        var seed = new ClusterSeed(WithSnapshots, survivor.Journal.Owner!.StateFormat);
        return WriteAsync(() => RecordsOf(seed, survivor));
    }

    /// <summary>Throws if the survivor's data is unusable. A damaged snapshot is fine if the log still has its entries.</summary>
    public static void CheckSurvivor(DataDirectoryInspection survivor)
    {
        var first = survivor.UsableSnapshot?.Header?.LastIncludedIndex ?? LogIndex.Zero;
        if (survivor.Journal.Faults.Count > 0 || first < survivor.Journal.State.LastIncludedIndex)
        {
            throw new NodeException(
                $"{survivor.Path} is damaged: {survivor.Faults[0]}. Use another survivor's data or a backup.", ExitCodes.Failure);
        }

        // The log of another state machine has no format, and is copied as it is.
        var isStore = survivor.UsableSnapshot is { IsOfStore: true } || survivor.Journal.State.Entries.Any(IsStoreCommand);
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
    private async Task<string> WriteAsync(Func<IEnumerable<object>> createRecords)
    {
        using var directory = NodeStorage.Open(config, settings);
        await using var journal = new OfflineJournal(config, settings.ServerId.Value);
        try
        {
            var count = await journal.ReplayAsync((_, _) => { });
            if (count > 0)
            {
                throw new NodeException(
                    $"The journal already holds {count} records of '{settings.ServerId}'. Choose an empty data directory or database.",
                    ExitCodes.Failure);
            }

            foreach (var batch in createRecords().Chunk(RecordsPerBatch))
            {
                await journal.WriteAsync(batch);
            }

            return directory.Path;
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException($"The journal cannot be written: {failure.Message}.", ExitCodes.Failure, failure);
        }
    }

    /// <summary>Builds journal records from all of the survivor's entries, committed or not. Its files are not modified.</summary>
    private IEnumerable<object> RecordsOf(ClusterSeed seed, DataDirectoryInspection survivor)
    {
        yield return seed.Owner;
        var state = survivor.Journal.State;
        var term = state.CurrentTerm.Next;
        var snapshot = survivor.UsableSnapshot;
        if (state.Bootstrap is { } bootstrap && snapshot is null)
        {
            yield return new Bootstrapped(bootstrap);
        }

        yield return new TermAndVote(term, null);
        if (snapshot is not null)
        {
            yield return new SnapshotRecorded(WriteSnapshot(seed, snapshot, isBackup: false), Installed: false);
        }

        var first = snapshot?.Header?.LastIncludedIndex ?? LogIndex.Zero;
        foreach (var entries in state.Entries.Where(entry => entry.Index > first).Chunk(EntriesPerRecord))
        {
            progress.Report("writing the log", ProgressUnit.Entries, entries[^1].Index - first, state.LastIndex - first);
            yield return new EntriesAppended(entries);
        }

        yield return seed.NewMembers(state.LastIndex, term, survivor.Journal.Configuration?.History ?? 0);
    }

    private SnapshotMetadata WriteSnapshot(ClusterSeed seed, InspectedSnapshot source, bool isBackup)
    {
        using var file = SnapshotFolder.OpenToRead(source.Path);
        var reader = new SnapshotFileReader(progress.Watch(file, "writing the state"));

        // The store's state is read and written again, because an older backup has secrets that the store removes when it reads them.
        return seed.WriteSnapshot(reader, isBackup, source.IsOfStore ? new KeyValueStore() : null);
    }
}

using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Sessions;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Inspection;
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

    private readonly JournalOwner _owner = new(settings.ClusterId, settings.ServerId)
    {
        Incarnation = Random.Shared.NextInt64(1, long.MaxValue / 2),
        StateFormat = StoreSnapshot.Format,
    };

    private string DataPath => Path.GetFullPath(config.GetString("akkaraft.data-directory"));

    public Task<string> RestoreAsync(InspectedSnapshot backup) => WriteAsync(RecordsOf(backup));

    public Task<string> RecoverAsync(DataDirectoryInspection survivor) => WriteAsync(RecordsOf(survivor));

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
        var isStore = survivor.UsableSnapshot is not null || survivor.Journal.State.Entries.Any(IsStoreCommand);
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
    private async Task<string> WriteAsync(IEnumerable<object> records)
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

            foreach (var batch in records.Prepend(_owner).Chunk(RecordsPerBatch))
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

    /// <summary>
    /// Builds journal records from a backup. Client sessions are dropped, because they lack the results of commands that ran after the
    /// backup was taken.
    /// </summary>
    private IEnumerable<object> RecordsOf(InspectedSnapshot backup)
    {
        var snapshot = Rewrite(backup.Path, keepSessions: false);
        var term = snapshot.LastIncludedTerm.Next;
        yield return new TermAndVote(term, null);
        yield return new SnapshotRecorded(snapshot, Installed: false);
        yield return NewMembers(snapshot.LastIncludedIndex, term, snapshot.Configuration.History);
    }

    /// <summary>Builds journal records from all of the survivor's entries, committed or not. Its files are not modified.</summary>
    private IEnumerable<object> RecordsOf(DataDirectoryInspection survivor)
    {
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
            yield return new SnapshotRecorded(Rewrite(snapshot.Path, keepSessions: true), Installed: false);
        }

        var first = snapshot?.Header?.LastIncludedIndex ?? LogIndex.Zero;
        foreach (var entries in state.Entries.Where(entry => entry.Index > first).Chunk(EntriesPerRecord))
        {
            progress.Report("writing the log", ProgressUnit.Entries, entries[^1].Index - first, state.LastIndex - first);
            yield return new EntriesAppended(entries);
        }

        yield return NewMembers(state.LastIndex, term, survivor.Journal.Configuration?.History ?? 0);
    }

    /// <summary>Makes this server the only voter, because no other server has the data. The others catch up as learners.</summary>
    private EntriesAppended NewMembers(LogIndex last, Term term, long formerHistory)
    {
        var others = settings.Members.Select(member => member.Id).Where(member => member != settings.ServerId).ToList();
        var members = new ClusterConfiguration(
            [settings.ServerId],
            [],
            others,
            settings.Members.Select(member => KeyValuePair.Create(member.Id, member.Address)),
            promotable: others,
            [KeyValuePair.Create(settings.ServerId, _owner.Incarnation)])
        {
            History = formerHistory,
        };
        return new EntriesAppended([new LogEntry(last.Next, term, new ConfigurationChange(members))]);
    }

    /// <summary>Writes a snapshot into this node's folder, with the new cluster's id.</summary>
    private SnapshotMetadata Rewrite(string source, bool keepSessions)
    {
        using var folder = SnapshotFolder.Open(
            settings.SnapshotDirectory.Length > 0 ? settings.SnapshotDirectory : Path.Combine(DataPath, "snapshots"));
        using var file = SnapshotFolder.OpenToRead(source);
        var reader = new SnapshotFileReader(progress.Watch(file, "writing the state"));
        var header = reader.Header with { ClusterId = settings.ClusterId };
        var sessions = keepSessions ? reader.Sessions : new SessionsCapture<Answer>(reader.Sessions.ReplicatedTime, []);

        // Do not copy the bytes: an older backup has secrets that the store removes when it reads them.
        var store = new KeyValueStore();
        reader.ReadState(store.Restore);
        using var state = store.Capture();
        using var target = folder.BeginOwn(header.LastIncludedIndex);
        SnapshotFileWriter.Write(target, header, sessions, state.WriteTo);
        var snapshot = new SnapshotMetadata(
            header.LastIncludedIndex, header.LastIncludedTerm, header.Configuration, target.SizeBytes, target.Checksum());
        target.Keep(folder.PathOf(snapshot));
        return snapshot;
    }
}

using Akka.Configuration;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Sessions;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.Journal;
using AkkaRaft.Requests;
using AkkaRaft.Snapshots;

namespace AkkaRaft.Node.Storage;

/// <summary>Creates the first node of a new history from a backup or a survivor. The other members join it without data.</summary>
internal static class DataRecovery
{
    private const int EntriesPerRecord = 256;
    private const int RecordsPerBatch = 16;

    public static ClusterConfiguration? ConfigurationOf(PersistentState state) =>
        state.Entries.Select(entry => entry.Payload).OfType<ConfigurationChange>().LastOrDefault()?.Configuration
        ?? state.Snapshot?.Configuration ?? state.Bootstrap;

    public static InspectedSnapshot CheckBackup(string file, WorkProgress progress)
    {
        var backup = InspectedSnapshot.Read(file, progress);
        return backup.Fault is { } fault ? throw new NodeException($"{file} cannot be restored: {fault}", ExitCodes.Failure) : backup;
    }

    /// <summary>Drops client sessions, because the backup lacks the results of later commands.</summary>
    public static async Task RestoreAsync(
        InspectedSnapshot backup, Config config, RaftSettings settings, DataDirectory directory, WorkProgress progress)
    {
        await using var journal = await NewJournal.OpenAsync(config, settings);
        var header = backup.Header!;
        var snapshot = Rewrite(backup.Path, settings, directory, keepSessions: false, progress);
        var owner = NewOwner(settings);
        var term = header.LastIncludedTerm.Next;
        await journal.WriteAsync(
        [
            [
                owner, new TermAndVote(term, null), new SnapshotRecorded(snapshot, Installed: false),
                NewMembers(settings, owner, header.LastIncludedIndex, term, header.Configuration.History),
            ],
        ]);
    }

    /// <summary>A damaged snapshot is acceptable if the log continues from an earlier one.</summary>
    public static void CheckSurvivor(DataDirectoryInspection survivor)
    {
        var first = survivor.UsableSnapshot?.Metadata.LastIncludedIndex ?? LogIndex.Zero;
        if (survivor.Journal.Faults.Count > 0 || first < survivor.Journal.State.LastIncludedIndex)
        {
            throw new NodeException(
                $"{survivor.Path} is damaged: {survivor.Faults[0]}. Use another survivor's data or a backup.", ExitCodes.Failure);
        }
    }

    /// <summary>Keeps every entry in the survivor's log, committed or not. Does not change the survivor's files.</summary>
    public static async Task RecoverAsync(
        DataDirectoryInspection survivor, Config config, RaftSettings settings, DataDirectory directory, WorkProgress progress)
    {
        await using var journal = await NewJournal.OpenAsync(config, settings);
        await journal.WriteAsync(RecordsOf(survivor, settings, directory, progress).Chunk(RecordsPerBatch));
    }

    private static IEnumerable<object> RecordsOf(
        DataDirectoryInspection survivor, RaftSettings settings, DataDirectory directory, WorkProgress progress)
    {
        var state = survivor.Journal.State;
        var term = state.CurrentTerm.Next;
        var snapshot = survivor.UsableSnapshot;
        var owner = NewOwner(settings);
        yield return owner;
        if (state.Bootstrap is { } bootstrap && snapshot is null)
        {
            yield return new Bootstrapped(bootstrap);
        }

        yield return new TermAndVote(term, null);
        if (snapshot is var (_, file))
        {
            yield return new SnapshotRecorded(Rewrite(file.Path, settings, directory, keepSessions: true, progress), Installed: false);
        }

        var first = snapshot?.Metadata.LastIncludedIndex ?? LogIndex.Zero;
        foreach (var entries in state.Entries.Where(entry => entry.Index > first).Chunk(EntriesPerRecord))
        {
            progress.Report("writing the log", ProgressUnit.Entries, entries[^1].Index - first, state.LastIndex - first);
            yield return new EntriesAppended(entries);
        }

        yield return NewMembers(settings, owner, state.LastIndex, term, ConfigurationOf(state)?.History ?? 0);
    }

    private static JournalOwner NewOwner(RaftSettings settings) =>
        new(settings.ClusterId, settings.ServerId) { Incarnation = Random.Shared.NextInt64(1, long.MaxValue / 2) };

    /// <summary>Makes this server the only voter, because only it has the data. The others catch up as learners.</summary>
    private static EntriesAppended NewMembers(RaftSettings settings, JournalOwner owner, LogIndex last, Term term, long formerHistory)
    {
        var others = settings.Members.Select(member => member.Id).Where(member => member != settings.ServerId).ToList();
        var members = new ClusterConfiguration(
            [settings.ServerId],
            [],
            others,
            settings.Members.Select(member => KeyValuePair.Create(member.Id, member.Address)),
            promotable: others,
            [KeyValuePair.Create(settings.ServerId, owner.Incarnation)])
        {
            History = formerHistory,
        };
        return new EntriesAppended([new LogEntry(last.Next, term, new ConfigurationChange(members))]);
    }

    private static SnapshotMetadata Rewrite(
        string source, RaftSettings settings, DataDirectory directory, bool keepSessions, WorkProgress progress)
    {
        using var folder = SnapshotFolder.Open(
            settings.SnapshotDirectory.Length > 0 ? settings.SnapshotDirectory : Path.Combine(directory.Path, "snapshots"));
        using var file = SnapshotFolder.OpenToRead(source);
        var reader = new SnapshotFileReader(progress.Watch(file, "writing the state"));
        var header = reader.Header with { ClusterId = settings.ClusterId };
        var sessions = keepSessions ? reader.Sessions : new SessionsCapture<Answer>(reader.Sessions.ReplicatedTime, []);
        using var target = folder.BeginOwn(header.LastIncludedIndex);
        SnapshotFileWriter.Write(target, header, sessions, state => reader.ReadState(bytes => bytes.CopyTo(state)));
        var snapshot = new SnapshotMetadata(
            header.LastIncludedIndex, header.LastIncludedTerm, header.Configuration, target.SizeBytes, target.Checksum());
        target.Keep(folder.PathOf(snapshot));
        return snapshot;
    }
}

using Akka.Actor;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Replay;
using AkkaRaft.Wire;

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

    public async Task<Restored> RestoreAsync(InspectedSnapshot backup)
    {
        var seed = SeedFor(Intact(backup));
        var path = await WriteAsync((journal, _) => RestoreAsync(journal, seed, backup));
        return new Restored(path, backup, $"entry {backup.Header!.LastIncludedIndex}", Caveat: null);
    }

    /// <summary>Replays the store up to a point, and restores it.</summary>
    public async Task<Restored> RestoreAsync(string source, ReplayPoint? point)
    {
        Restored? restored = null;
        var path = await WriteAsync(async (journal, system) =>
        {
            Raft.Prepare(system);
            using var replayed = new ReplayedBackup(WithSnapshots, () => new KeyValueStore(), new PayloadCodec(system, allowJson: false));
            var state = Intact(SnapshotInspection.Of(Replay(replayed, source, point), progress));
            restored = new Restored(Path: "", state, replayed.End!, replayed.Caveat);
            await RestoreAsync(journal, SeedFor(state), state);
        });
        return restored! with { Path = path };
    }

    public Task<string> RecoverAsync(InspectedDirectory survivor) =>
        WriteAsync((journal, _) => SurvivorRecovery.WriteAsync(journal, WithSnapshots, survivor, hold, progress));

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

    private static string Replay(ReplayedBackup replayed, string source, ReplayPoint? point)
    {
        try
        {
            return replayed.Write(Path.GetFullPath(source), point, WhyNotReplayed);
        }
        catch (Exception cause) when (cause is ReplayFailedException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new NodeException($"Nothing was restored. {cause.Message}", ExitCodes.Failure, cause);
        }
    }

    private static string? WhyNotReplayed(SnapshotHeader header) => header.WhyNotFor(nameof(KeyValueStore)) is null
        ? null
        : $"a replay needs the code of {header.StateMachine}. Set RestoreFrom and RestoreUpTo in its host";

    private static InspectedSnapshot Intact(InspectedSnapshot backup) =>
        backup.Error is null ? backup : throw new NodeException($"{backup.Path} cannot be restored: {backup.Error}", ExitCodes.Failure);

    private ClusterBootstrap SeedFor(InspectedSnapshot backup) =>
        new(WithSnapshots, backup.IsOfStore() ? StoreSnapshot.Format : 0) { IsAskedToHold = hold };

    private Task RestoreAsync(JournalAccess journal, ClusterBootstrap seed, InspectedSnapshot backup) =>
        journal.WriteAsync([seed.Owner, .. seed.RecordsAfter(WriteSnapshot(seed, backup), backup.Header!.ClusterId)]);

    /// <summary>Fills the node's empty journal, and returns the path of its data directory.</summary>
    private async Task<string> WriteAsync(Func<JournalAccess, ActorSystem, Task> write)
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

            await write(journal, offline.System);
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

/// <summary>A data directory, its state, that state's last entry in words, and a <see cref="ReplayedBackup.Caveat"/>.</summary>
internal sealed record Restored(string Path, InspectedSnapshot State, string End, string? Caveat);

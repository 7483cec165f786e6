using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Journal.Files;
using AkkaRaft.Messages;

namespace AkkaRaft.Data;

/// <summary>
/// Brings a data directory of format 2 into today's format, before its servers start. It goes through the journal's plugin, so it works
/// on every journal. It changes nothing in place, and the next start continues it after a kill at any step:
/// <list type="number">
/// <item>A file journal gets today's folder, and the data is verified. A refusal leaves the directory as it was.</item>
/// <item>The identity gets the new format, so that the former build refuses the directory.</item>
/// <item>Each snapshot is copied to its new name. The server deletes the old files, as it does all that its journal does not name.</item>
/// <item>Copies of the records are appended to the journal. The last one is an owner record, which trims the former records.</item>
/// <item>The former records are deleted.</item>
/// </list>
/// </summary>
/// <param name="system">The actor system in which the journal's plugin runs.</param>
/// <param name="directory">The locked directory.</param>
/// <param name="cancellation">Ends the migration between two steps.</param>
internal sealed class Migration(ActorSystem system, DataDirectory directory, CancellationToken cancellation)
{
    private DirectoryIdentity? Identity => directory.HasIdentity ? DirectoryIdentity.Read(directory.Path) : null;

    /// <summary>Opens the journal, and migrates the directory if it has data of format 2.</summary>
    /// <param name="open">Opens the journal.</param>
    /// <param name="migrate">Calls <see cref="OfServerAsync"/> or <see cref="OfRegionAsync"/>.</param>
    public async Task OpenAsync(Func<Task> open, Func<Task> migrate)
    {
        if (Identity is { Format: > FormatTwo.Number, IsMigrating: false })
        {
            await open().ConfigureAwait(false);
            return;
        }

        var rename = FormatTwoFolders.RenameFor(directory);
        rename?.Run();

        // A server of format 2 could run without a data directory, so a journal may have records although there is no identity.
        var mayHaveRecords = directory.Journal.Files?.Exists(directory.Owner.Server) ?? true;
        try
        {
            await open().ConfigureAwait(false);
            if (mayHaveRecords)
            {
                await migrate().ConfigureAwait(false);
            }
        }
        catch (Exception refusal) when (refusal is RaftConfigurationException or RaftJournalException && rename is not null)
        {
            await UndoUnlessBegunAsync(rename).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Migrates the directory of a single server. Damaged data stays as it is.</summary>
    /// <exception cref="DataDamagedException">The journal is damaged, or no snapshot is usable.</exception>
    /// <exception cref="RaftJournalException">The journal or a file cannot be read or written.</exception>
    public Task OfServerAsync(RaftSettings settings) => RunAsync(() => MigrateAsync(
        settings.PersistenceId, directory.Journal.Plugin, settings.SnapshotDirectory, RequireOwner));

    /// <summary>Migrates the directory of a region's node. A damaged replica stays as it is, and its server reports the damage.</summary>
    /// <param name="streams">The streams in the node's journal.</param>
    /// <param name="plugin">The plugin that reads and writes them.</param>
    /// <param name="groupsDirectory">The folder that has a folder of snapshots for each stream.</param>
    /// <exception cref="RaftJournalException">The journal or a file cannot be read or written.</exception>
    public Task OfRegionAsync(IEnumerable<string> streams, string plugin, string groupsDirectory)
    {
        // Streams that are written at the same time share their syncs.
        var options = new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = cancellation };
        return RunAsync(() => Parallel.ForEachAsync(streams, options, MigrateStreamAsync));

        async ValueTask MigrateStreamAsync(string stream, CancellationToken token)
        {
            try
            {
                await MigrateAsync(stream, plugin, Path.Combine(groupsDirectory, stream), checkOwner: _ => { }).ConfigureAwait(false);
            }
            catch (DataDamagedException damage)
            {
                // The journal may also have the remains of a replica that has moved away.
                directory.Warn($"the replica {stream} is not migrated. That matters only if this node still has it. {damage.Message}");
            }
        }
    }

    private async Task RunAsync(Func<Task> migrate)
    {
        try
        {
            await migrate().ConfigureAwait(false);
            directory.WhileLocked(End);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or InvalidDataException
            or SerializationException or RaftJournalException)
        {
            var advice = Identity is { IsMigrating: true }
                ? "Nothing is lost, and the next start continues. It needs free space for a second copy of the journal and the snapshots."
                : "Its data is unchanged.";
            throw new RaftJournalException($"{directory.Path} cannot be migrated: {FailureText.Of(cause)}. {advice}", cause);
        }
    }

    /// <summary>Leaves a refused directory as the former build needs it. A damaged one stays renamed, for its repair.</summary>
    private async Task UndoUnlessBegunAsync(FolderRename rename)
    {
        if (Identity is { IsMigrating: true })
        {
            return;
        }

        if (directory.Journal.Files is FileJournalFiles files)
        {
            await files.ClosePluginAsync(system, directory.Journal.Plugin, directory.Owner.Server).ConfigureAwait(false);
        }

        directory.WhileLocked(rename.Reversed().Run);
    }

    /// <summary>Marks the directory, unless that has been done. Call this before the first change.</summary>
    private void Begin()
    {
        if ((Identity ?? directory.Owner) is { IsMigrating: false } identity)
        {
            directory.Warn($"migrating {directory.Path} from format {FormatTwo.Number}. The former version cannot open it afterwards.");
            (identity with { Format = ClusterFormat.Named, IsMigrating = true }).Write(directory.Path);
        }
    }

    private void End()
    {
        if (Identity is { IsMigrating: true } identity)
        {
            (identity with { IsMigrating = false }).Write(directory.Path);
            directory.Warn($"{directory.Path} is migrated.");
        }
    }

    private async Task MigrateAsync(string persistenceId, string plugin, string snapshotDirectory, Action<JournalOwner> checkOwner)
    {
        var access = new JournalAccess(system, persistenceId, plugin);
        await using var closing = access.ConfigureAwait(false);
        if (await ReadAsync(access).ConfigureAwait(false) is not { HasFormerRecords: true } journal)
        {
            return;
        }

        if (!journal.IsCopied)
        {
            checkOwner(journal.Owner);
            var snapshots = new FormatTwoSnapshots(snapshotDirectory, journal.Verify());
            directory.WhileLocked(Begin);
            cancellation.ThrowIfCancellationRequested();
            directory.WhileLocked(snapshots.Copy);
            await journal.CopyAsync(access, snapshots.Replace, cancellation).ConfigureAwait(false);
        }

        await journal.DeleteFormerRecordsAsync(access, cancellation).ConfigureAwait(false);
    }

    private async Task<FormatTwoJournal?> ReadAsync(JournalAccess access)
    {
        var journal = new FormatTwoJournal(readCurrent: (_, _) => { });
        try
        {
            journal.OnReplayed(await access.ReplayAsStoredAsync(journal.Add).ConfigureAwait(false));
            return journal;
        }
        catch (RaftJournalException failure) when (IsOutageOfNewServer(failure, journal))
        {
            // Nothing says that there is old data. The server meets the same failure, reports it, and tries again.
            return null;
        }
        catch (RaftJournalException failure) when (failure.InnerException is { } cause && JournalAccess.IsDamage(cause))
        {
            throw new DataDamagedException($"The journal cannot be replayed: {failure.Message}.", failure);
        }
    }

    private bool IsOutageOfNewServer(RaftJournalException failure, FormatTwoJournal journal) =>
        !directory.HasIdentity && !journal.HasFormerRecords && failure.InnerException is not SerializationException;

    /// <summary>Refuses a journal that the settings have selected by mistake. Its own server may still run the former build.</summary>
    private void RequireOwner(JournalOwner owner)
    {
        var stored = directory.Owner with { Cluster = owner.ClusterId, Server = owner.ServerId.Value };
        if (!stored.IsSameOwner(directory.Owner))
        {
            throw new RaftConfigurationException(
                "akka-raft.cluster-id", $"'{directory.Owner.Cluster}'", $"the journal belongs to {stored.Name}");
        }
    }
}

using Akka.Actor;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>Fills a server's empty journal from a backup, before the server starts.</summary>
internal static class BackupRestore
{
    /// <summary>Restores the backup. Returns false, and changes nothing, if the journal has records.</summary>
    /// <remarks>
    /// With <c>history</c> 0, the server chooses one when it forms its cluster. <c>requireDefaults</c> throws if the state machine has
    /// other default values than the backup. <c>marked</c> is the directory that gets a <see cref="BackupMark"/>, if any.
    /// For a restore to a point, <c>replay</c> returns the file to read instead. It runs only if the journal is empty.
    /// </remarks>
    public static async Task<bool> RunAsync(
        ActorSystem system, IStateMachine machine, Action<string?> requireDefaults, RaftSettings settings, string file, bool hold,
        long history = 0, DataDirectory? marked = null, Func<string>? replay = null)
    {
        var journal = new JournalAccess(system, settings.PersistenceId, settings.JournalPluginId);
        await using var closing = journal.ConfigureAwait(false);
        if (await journal.ReplayAsync((_, _) => { }).ConfigureAwait(false) > 0)
        {
            return false;
        }

        if (machine is not ISnapshotStateMachine restorable || settings.SnapshotDirectory.Length == 0)
        {
            throw Refusal(file, $"a restore needs an {nameof(ISnapshotStateMachine)} and akka-raft.snapshot-directory");
        }

        // The snapshot comes first, and the records are one atomic write. After a crash in between, the restore runs again.
        var seed = new ClusterBootstrap(settings, StateFormats.Of(machine)) { IsAskedToHold = hold };
        var (snapshot, sourceClusterId) = WriteSnapshot(seed, restorable, requireDefaults, file, replay);
        marked?.WhileLocked(() => BackupMark.Write(marked, file));
        await journal.WriteAsync([seed.Owner, .. seed.RecordsAfter(snapshot, sourceClusterId, history)]).ConfigureAwait(false);
        return true;
    }

    private static (SnapshotMetadata Snapshot, string SourceClusterId) WriteSnapshot(
        ClusterBootstrap seed, ISnapshotStateMachine machine, Action<string?> requireDefaults, string file, Func<string>? replay)
    {
        try
        {
            var path = replay?.Invoke() ?? file;
            using var source = KnownFile.OpenToRead(path);
            var reader = new SnapshotFileReader(source);
            if (reader.Header.WhyNotFor(machine.StateMachineName) is { } why)
            {
                throw Refusal(file, why);
            }

            var supported = (machine as IVersionedStateMachine)?.LatestVersion ?? 1;
            if (reader.Header.StateMachineVersion > supported)
            {
                throw new UnsupportedVersionException(reader.Header.StateMachineVersion, supported);
            }

            requireDefaults(reader.Header.Defaults);
            return (seed.WriteSnapshot(reader, path, isBackup: true, machine), reader.Header.ClusterId);
        }
        catch (Exception cause) when (cause is not (RaftConfigurationException or UnsupportedVersionException))
        {
            // The user's Restore can throw anything.
            throw Refusal(file, $"it cannot be restored: {FailureText.Of(cause)}", cause);
        }
    }

    private static RaftConfigurationException Refusal(string file, string why, Exception? cause = null) =>
        new("The backup", $"'{file}'", why, cause);
}

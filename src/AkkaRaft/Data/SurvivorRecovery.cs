using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>Fills the empty journal of a rebuilt cluster's first server from the data of one survivor.</summary>
internal static class SurvivorRecovery
{
    /// <summary>
    /// The name of the file that marks a survivor's directory as used. Without that file, a forgotten option would roll back a server that
    /// loses its disk.
    /// </summary>
    public const string UsedMark = "recovered";

    // These sizes are a compromise: few syncs, but a bounded write for a log of any length.
    private const int EntriesPerRecord = 256;
    private const int RecordsPerBatch = 16;

    /// <summary>Fills the journal from the survivor's data, as <see cref="Raft.RecoverAsync"/> describes.</summary>
    public static async Task<bool> RunAsync(
        ActorSystem system, IStateMachine machine, RaftSettings settings, RaftServerOptions source, bool hold)
    {
        var path = source.DataDirectory!;
        var mark = Path.Combine(path, UsedMark);
        if (File.Exists(mark))
        {
            return false;
        }

        var journal = new JournalAccess(system, settings.ServerId.Value, settings.JournalPluginId);
        await using var closing = journal.ConfigureAwait(false);
        if (await journal.ReplayAsync((_, _) => { }).ConfigureAwait(false) > 0)
        {
            // The operator may have deleted the old directory after the recovery.
            return Directory.Exists(path)
                ? throw Refusal(path, "this server already has data, perhaps from an interrupted recovery. Give it an empty data directory")
                : false;
        }

        using var held = DirectoryLock.TryHold(path, out var obstacle);
        if (obstacle is not null)
        {
            throw Refusal(path, $"it {obstacle.TrimEnd('.')}");
        }

        var survivor = await InspectedDirectory.OfAsync(source.Journal!, path, source.SnapshotDirectory, isInUse: false)
            .ConfigureAwait(false);

        // The SnapshotDirectory of a host is the new server's, so setting it would not help.
        survivor = survivor with { HowToNameSnapshots = $"move that folder to {Path.Combine(path, "snapshots")}" };
        if (WhyNotFor(survivor, machine, settings) is { } why)
        {
            throw Refusal(path, why);
        }

        // Create the file first, so that a read-only directory is refused before anything is written.
        using var used = new DurableFile($"{mark}.unfinished");
        await WriteAsync(journal, settings, survivor, hold, progress: null).ConfigureAwait(false);
        used.Write("A cluster was recovered from this directory. Delete this file to recover from it again.\n"u8);
        used.Keep(mark);
        return true;
    }

    /// <summary>
    /// Returns why the survivor's data is unusable, as the end of a sentence about its directory, or null. A damaged snapshot is fine if
    /// the log has its entries.
    /// </summary>
    public static string? WhyDamaged(InspectedDirectory survivor)
    {
        var first = survivor.UsableSnapshot?.Header?.LastIncludedIndex ?? LogIndex.Zero;
        return survivor.Journal.Errors.Count > 0 || first < survivor.Journal.State.LastIncludedIndex
            ? $"is {(survivor.IsDamaged ? "damaged" : "unreadable")}: {survivor.Errors[0]}. Use another survivor's data or a backup"
            : null;
    }

    /// <summary>Writes all of the survivor's entries, committed or not. Its files are not modified.</summary>
    public static async Task WriteAsync(
        JournalAccess journal, RaftSettings settings, InspectedDirectory survivor, bool hold, IWorkProgress? progress)
    {
        var seed = new ClusterBootstrap(settings, survivor.Journal.Owner!.StateFormat) { IsAskedToHold = hold };
        foreach (var batch in RecordsOf(seed, survivor, progress).Chunk(RecordsPerBatch))
        {
            await journal.WriteAsync(batch).ConfigureAwait(false);
        }
    }

    private static string? WhyNotFor(InspectedDirectory survivor, IStateMachine machine, RaftSettings settings)
    {
        if (WhyDamaged(survivor) is { } damage)
        {
            return $"it {damage}";
        }

        if (survivor.Journal.Configuration is null)
        {
            return "its server has never received a cluster's data. Use another survivor's data or a backup";
        }

        if (survivor.UsableSnapshot is not null && settings.SnapshotDirectory.Length == 0)
        {
            return "it has a snapshot, and this server has no akka-raft.snapshot-directory";
        }

        var format = StateFormats.Of(machine);
        return StateFormats.WhyRefused(survivor.Journal.Owner!.StateFormat, format) is { } why
            ? $"it {why}"
            : survivor.UsableSnapshot?.Header!.WhyNotFor(machine.StateMachineName);
    }

    private static IEnumerable<object> RecordsOf(ClusterBootstrap seed, InspectedDirectory survivor, IWorkProgress? progress)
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
            yield return new SnapshotRecorded(CopySnapshot(seed, snapshot, progress), Installed: false);
        }

        var first = snapshot?.Header?.LastIncludedIndex ?? LogIndex.Zero;
        foreach (var entries in state.Entries.Where(entry => entry.Index > first).Chunk(EntriesPerRecord))
        {
            progress?.ReportEntries("writing the log", entries[^1].Index - first, state.LastIndex - first);
            yield return new EntriesAppended(entries);
        }

        var former = survivor.Journal.Configuration ?? ClusterConfiguration.Empty;
        yield return seed.NewMembers(state.LastIndex, term, former, survivor.Journal.Owner!.ClusterId);
    }

    private static SnapshotMetadata CopySnapshot(ClusterBootstrap seed, InspectedSnapshot source, IWorkProgress? progress)
    {
        using var file = KnownFile.OpenToRead(source.Path);
        var reader = new SnapshotFileReader(progress?.Watch(file, "writing the state") ?? file);
        return seed.WriteSnapshot(reader, source.Path, isBackup: false, machine: null);
    }

    private static RaftConfigurationException Refusal(string path, string why) => new("The survivor's directory", $"'{path}'", why);
}

using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>A read-only check of a data directory's journal and snapshots.</summary>
internal sealed record InspectedDirectory(
    string Path, DirectoryIdentity Identity, InspectedJournal Journal, List<InspectedSnapshot> Snapshots)
{
    private const int MaxAttempts = 3;

    /// <summary>What the user does about snapshots in another folder. Null if they cannot be anywhere else.</summary>
    public string? HowToNameSnapshots { get; init; } = $"set {nameof(RaftServerOptions.SnapshotDirectory)}";

    public IReadOnlyList<string> Errors => [.. Journal.Errors, .. SnapshotErrors()];

    /// <summary>Whether an error is damage, and not only something that this program cannot decode.</summary>
    public bool IsDamaged => Errors.Count > Snapshots.Count(file => file.IsOnlyUnreadable) + (Journal.IsOnlyUnreadable ? 1 : 0);

    /// <summary>The newest intact snapshot that the journal refers to.</summary>
    public InspectedSnapshot? UsableSnapshot => Journal.State.Snapshots
        .SelectMany(recorded => Snapshots.Where(file => file.Checksum == recorded.Checksum && file.Error is null)).LastOrDefault();

    /// <summary>Reads the journal and the snapshots that a host's options select. States are verified by their checksums.</summary>
    /// <exception cref="RaftJournalException">The directory is not a data directory, or its journal cannot be opened.</exception>
    public static Task<InspectedDirectory> OfAsync(RaftJournal journal, string path, string? snapshots, bool isInUse)
    {
        var identity = DirectoryIdentity.ReadOfServer(path);
        return OfAsync(path, identity, () => InspectedJournal.OfAsync(journal, identity, isInUse), snapshots, ReadChecksums, isInUse);
    }

    public static Task<InspectedDirectory> OfAsync(
        string path, DirectoryIdentity identity, Func<Task<InspectedJournal>> readJournal, string? snapshots,
        Func<string, InspectedSnapshot> readSnapshot, bool isInUse)
    {
        snapshots ??= System.IO.Path.Combine(path, "snapshots");
        return RepeatAsync(isInUse, ReadOnceAsync, inspection => inspection.Errors);

        async Task<InspectedDirectory> ReadOnceAsync() =>
            Of(path, identity, await readJournal().ConfigureAwait(false), snapshots, readSnapshot);
    }

    /// <summary>Adds the snapshots in a folder to a journal that has been read.</summary>
    public static InspectedDirectory Of(
        string path, DirectoryIdentity identity, InspectedJournal journal, string snapshots, Func<string, InspectedSnapshot> readSnapshot)
    {
        var files = FileNames.In(snapshots, SnapshotFolder.Ending);
        Array.Sort(files, StringComparer.Ordinal);
        return new InspectedDirectory(path, identity, journal, [.. files.Select(readSnapshot).Select(FormatTwoSnapshots.AsRecorded)]);
    }

    /// <summary>
    /// Runs a read, and repeats it if it finds errors in a directory that is in use. A running server may change files during a read.
    /// </summary>
    public static async Task<T> RepeatAsync<T>(bool isInUse, Func<Task<T>> read, Func<T, IReadOnlyList<string>> errorsOf)
    {
        for (var attempt = 1; ; attempt++)
        {
            var inspection = await read().ConfigureAwait(false);
            if (!isInUse || attempt == MaxAttempts || errorsOf(inspection).Count == 0)
            {
                return inspection;
            }
        }
    }

    public static InspectedSnapshot ReadChecksums(string file) => InspectedSnapshot.Read(file, _ => null, progress: null);

    private IEnumerable<string> SnapshotErrors()
    {
        foreach (var file in Snapshots.Where(file => file.Error is not null || file.Header!.ClusterId != Identity.Cluster))
        {
            yield return $"{file.Name}: {file.Error ?? $"it belongs to the cluster '{file.Header!.ClusterId}'"}";
        }

        foreach (var recorded in Journal.State.Snapshots)
        {
            var name = SnapshotFolder.NameOf(recorded);
            var found = Snapshots.Find(file => file.Name == name);

            // The server keeps only two snapshots, so the journal may still refer to an older one that was deleted.
            if (found is null && (recorded == Journal.State.Snapshot || UsableSnapshot is null))
            {
                var advice = HowToNameSnapshots is null ? "" : $". If it is in another folder, {HowToNameSnapshots}";
                yield return $"{name} is missing, but the journal refers to it{advice}";
            }
            else if (found is { Error: null } && found.Checksum != recorded.Checksum)
            {
                yield return $"{name}: its checksum is {found.Checksum}, but the journal says {recorded.Checksum}";
            }
        }
    }
}

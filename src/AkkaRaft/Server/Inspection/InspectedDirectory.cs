using AkkaRaft.Server.Snapshots;
using AkkaRaft.Storage;

namespace AkkaRaft.Server.Inspection;

/// <summary>A read-only check of a data directory's journal and snapshots.</summary>
internal sealed record InspectedDirectory(
    string Path, DirectoryIdentity Identity, InspectedJournal Journal, List<InspectedSnapshot> Snapshots)
{
    private const int MaxAttempts = 3;

    /// <summary>What the user does about snapshots in another folder.</summary>
    public string HowToNameSnapshots { get; init; } = $"set {nameof(RaftServerOptions.SnapshotDirectory)}";

    public IReadOnlyList<string> Faults => [.. Journal.Faults, .. SnapshotFaults()];

    /// <summary>Whether a fault is damage, and not only something that this program cannot decode.</summary>
    public bool IsDamaged => Faults.Count > Snapshots.Count(file => file.IsOnlyUnreadable) + (Journal.IsOnlyUnreadable ? 1 : 0);

    /// <summary>The newest intact snapshot that the journal refers to.</summary>
    public InspectedSnapshot? UsableSnapshot => Journal.State.Snapshots
        .SelectMany(recorded => Snapshots.Where(file => file.Checksum == recorded.Checksum && file.Fault is null)).LastOrDefault();

    /// <summary>Reads the journal and the snapshots that a host's options select. States are verified by their checksums.</summary>
    /// <exception cref="RaftJournalException">The directory is not a data directory, or its journal cannot be opened.</exception>
    public static Task<InspectedDirectory> OfAsync(RaftJournal journal, string path, string? snapshots, bool isInUse)
    {
        var identity = DirectoryIdentity.Read(path);
        if (journal.Files is { } missing && !missing.Exists(identity.Server))
        {
            throw new RaftJournalException($"There is no journal of '{identity.Server}' at {missing.Location}.");
        }

        return OfAsync(path, identity, ReadJournalAsync, snapshots, ReadSnapshot, isInUse);

        static InspectedSnapshot ReadSnapshot(string file) => InspectedSnapshot.Read(file, _ => null, progress: null);

        Task<InspectedJournal> ReadJournalAsync() => journal.Files is { } files
            ? InspectedJournal.OfFilesAsync(files, identity, isInUse)
            : InspectedJournal.InPlaceAsync(journal, identity);
    }

    public static async Task<InspectedDirectory> OfAsync(
        string path, DirectoryIdentity identity, Func<Task<InspectedJournal>> readJournal, string? snapshots,
        Func<string, InspectedSnapshot> readSnapshot, bool isInUse)
    {
        snapshots ??= System.IO.Path.Combine(path, "snapshots");
        for (var attempt = 1; ; attempt++)
        {
            var replayed = await readJournal().ConfigureAwait(false);
            var files = Directory.Exists(snapshots) ? Directory.GetFiles(snapshots, $"*{SnapshotFolder.Ending}") : [];
            Array.Sort(files, StringComparer.Ordinal);
            var inspection = new InspectedDirectory(path, identity, replayed, [.. files.Select(readSnapshot)]);

            // A running server may change files during the read, so retry before reporting damage.
            if (!isInUse || attempt == MaxAttempts || inspection.Faults.Count == 0)
            {
                return inspection;
            }
        }
    }

    private IEnumerable<string> SnapshotFaults()
    {
        foreach (var file in Snapshots.Where(file => file.Fault is not null || file.Header!.ClusterId != Identity.Cluster))
        {
            yield return $"{file.Name}: {file.Fault ?? $"it belongs to the cluster '{file.Header!.ClusterId}'"}";
        }

        foreach (var recorded in Journal.State.Snapshots)
        {
            var name = SnapshotFolder.NameOf(recorded);
            var found = Snapshots.Find(file => file.Name == name);

            // The server keeps only two snapshots, so the journal may still refer to an older one that was deleted.
            if (found is null && (recorded == Journal.State.Snapshot || UsableSnapshot is null))
            {
                yield return $"{name} is missing, but the journal refers to it. If it is in another folder, {HowToNameSnapshots}";
            }
            else if (found is { Fault: null } && found.Checksum != recorded.Checksum)
            {
                yield return $"{name}: its SHA-256 is {found.Checksum}, but the journal says {recorded.Checksum}";
            }
        }
    }
}

using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Storage;
using AkkaRaft.Server.Snapshots;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Inspection;

/// <summary>A read-only check of a data directory's journal and snapshots.</summary>
internal sealed record DataDirectoryInspection(
    string Path, DirectoryIdentity Identity, JournalInspection Journal, List<InspectedSnapshot> Snapshots)
{
    private const int MaxAttempts = 3;

    public IReadOnlyList<string> Faults => [.. Journal.Faults, .. SnapshotFaults()];

    /// <summary>The newest intact snapshot that the journal refers to.</summary>
    public InspectedSnapshot? UsableSnapshot => Journal.State.Snapshots
        .SelectMany(recorded => Snapshots.Where(file => file.Checksum == recorded.Checksum && file.Fault is null)).LastOrDefault();

    public static async Task<DataDirectoryInspection> OfAsync(
        string path, string? journal = null, string? snapshots = null, bool isInUse = false, WorkProgress? progress = null)
    {
        path = System.IO.Path.GetFullPath(path);
        var identity = DataDirectory.IdentityOf(path);
        journal ??= JournalSource.Locate(path, identity.Server);
        snapshots ??= System.IO.Path.Combine(path, "snapshots");
        for (var attempt = 1; ; attempt++)
        {
            var replayed = await JournalInspection.OfAsync(journal, identity, isInUse);
            var files = Directory.Exists(snapshots) ? Directory.GetFiles(snapshots, $"*{SnapshotFolder.Ending}") : [];
            var inspection = new DataDirectoryInspection(
                path, identity, replayed, [.. files.Order(StringComparer.Ordinal).Select(file => InspectedSnapshot.Read(file, progress))]);

            // A running node may change files during the read, so retry before reporting damage.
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
                yield return $"{name} is missing, but the journal refers to it. If it is in another folder, pass --snapshots";
            }
            else if (found is { Fault: null } && found.Checksum != recorded.Checksum)
            {
                yield return $"{name}: its SHA-256 is {found.Checksum}, but the journal says {recorded.Checksum}";
            }
        }
    }
}

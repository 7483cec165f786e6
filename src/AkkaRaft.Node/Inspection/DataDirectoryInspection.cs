using AkkaRaft.Core;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.Journal;
using AkkaRaft.Snapshots;

namespace AkkaRaft.Node.Inspection;

/// <summary>A read-only check of a data directory's journal and snapshots.</summary>
internal sealed class DataDirectoryInspection
{
    private const int MaxReadings = 3;
    private readonly List<string> _faults;
    private readonly List<InspectedSnapshot> _snapshots = [];

    private DataDirectoryInspection(string path, DirectoryIdentity identity, JournalInspection journal)
    {
        Path = path;
        Identity = identity;
        Journal = journal;
        _faults = [.. journal.Faults];
    }

    public string Path { get; }

    public DirectoryIdentity Identity { get; }

    public JournalInspection Journal { get; }

    public IReadOnlyList<InspectedSnapshot> Snapshots => _snapshots;

    public IReadOnlyList<string> Faults => _faults;

    public (SnapshotMetadata Metadata, InspectedSnapshot File)? UsableSnapshot
    {
        get
        {
            foreach (var metadata in Journal.State.Snapshots.Reverse())
            {
                if (_snapshots.Find(file => file.Checksum == metadata.Checksum && file.Fault is null) is { } intact)
                {
                    return (metadata, intact);
                }
            }

            return null;
        }
    }

    public static DataDirectoryInspection Of(
        string dataDirectory, string? journal = null, bool isInUse = false, WorkProgress? progress = null)
    {
        var path = System.IO.Path.GetFullPath(dataDirectory);
        var identity = DataDirectory.IdentityOf(path);
        var inspection = new DataDirectoryInspection(path, identity, InspectJournal(path, identity, journal, isInUse));
        inspection.ReadSnapshots(progress);
        inspection.CompareSnapshotsWithJournal();
        return inspection;
    }

    /// <summary>A running node may change files during the read, so retry before reporting damage.</summary>
    private static JournalInspection InspectJournal(string path, DirectoryIdentity identity, string? location, bool isInUse)
    {
        for (var reading = 1; ; reading++)
        {
            using var journal = JournalLocation.Open(path, identity.Server, location, isInUse);
            var inspection = JournalInspection.Of(journal, identity);
            if (!isInUse || reading == MaxReadings || inspection.Faults.Count == 0)
            {
                return inspection;
            }
        }
    }

    private void ReadSnapshots(WorkProgress? progress)
    {
        var folder = System.IO.Path.Combine(Path, "snapshots");
        var files = Directory.Exists(folder) ? Directory.GetFiles(folder, $"*{SnapshotFolder.Ending}") : [];
        foreach (var file in files.Order(StringComparer.Ordinal))
        {
            var snapshot = InspectedSnapshot.Read(file, progress);
            _snapshots.Add(snapshot);
            if (snapshot.Fault is { } fault)
            {
                _faults.Add($"{System.IO.Path.GetFileName(file)}: {fault}");
            }
            else if (snapshot.Header!.ClusterId != Identity.Cluster)
            {
                _faults.Add($"{System.IO.Path.GetFileName(file)}: it belongs to the cluster '{snapshot.Header.ClusterId}'");
            }
        }
    }

    private void CompareSnapshotsWithJournal()
    {
        foreach (var metadata in Journal.State.Snapshots)
        {
            var name = SnapshotFolder.NameOf(metadata);
            var found = _snapshots.Find(file => System.IO.Path.GetFileName(file.Path) == name);
            if (found is null)
            {
                // The server deletes a snapshot once it has two others, so the journal may still refer to a deleted one.
                if (metadata == Journal.State.Snapshot || UsableSnapshot is null)
                {
                    _faults.Add($"{name} is missing, but the journal refers to it");
                }
            }
            else if (found.Fault is null && found.Checksum != metadata.Checksum)
            {
                _faults.Add($"{name}: its SHA-256 is {found.Checksum}, but the journal says {metadata.Checksum}");
            }
        }
    }
}

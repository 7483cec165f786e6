using AkkaRaft.Core;
using AkkaRaft.Server;
using AkkaRaft.Snapshots;

namespace AkkaRaft.Node.Hosting;

/// <summary>
/// The journal and the snapshots of a data directory, with every checksum checked, and the faults that were found. Nothing is written.
/// </summary>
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

    /// <summary>The server and the cluster that the directory belongs to.</summary>
    public DirectoryIdentity Identity { get; }

    public JournalInspection Journal { get; }

    public IReadOnlyList<InspectedSnapshot> Snapshots => _snapshots;

    /// <summary>What is wrong with the journal or a snapshot, and where.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>The last snapshot that the journal refers to and whose file is intact, or null.</summary>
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

    /// <summary>Inspects a data directory.</summary>
    /// <param name="dataDirectory">The folder.</param>
    /// <param name="journal">Where its journal is, see <see cref="JournalLocation"/>; null for the journal in the folder.</param>
    /// <param name="isInUse">Whether a node runs on it.</param>
    /// <param name="progress">Is told how far the snapshots are read; null for nobody.</param>
    /// <exception cref="NodeException">It is no data directory, or the journal cannot be opened.</exception>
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

    /// <summary>
    /// A node that runs may write what is read, or delete it. So what looks like damage then is read again before it is called that.
    /// </summary>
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
                _faults.Add($"{System.IO.Path.GetFileName(file)}: it is of the cluster '{snapshot.Header.ClusterId}'");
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
                // The server deletes the older snapshot when it has two others, one of which its journal may not mention any more.
                if (metadata == Journal.State.Snapshot || UsableSnapshot is null)
                {
                    _faults.Add($"{name} is missing, and the journal refers to it");
                }
            }
            else if (found.Fault is null && found.Checksum != metadata.Checksum)
            {
                _faults.Add($"{name}: its SHA-256 is {found.Checksum}, and the journal says {metadata.Checksum}");
            }
        }
    }
}

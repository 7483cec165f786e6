using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Storage;
using AkkaRaft.Server.Inspection;

namespace AkkaRaft.Node.Inspection;

/// <summary>Inspects the data directory that a command line names. It may belong to a node or to a host.</summary>
internal static class DataDirectoryInspection
{
    public static async Task<InspectedDirectory> OfAsync(
        string path, string? journal = null, string? snapshots = null, bool isInUse = false, WorkProgress? progress = null)
    {
        path = Path.GetFullPath(path);
        var identity = DataDirectory.IdentityOf(path);
        journal ??= JournalSource.Locate(path, identity.Server);
        var inspection = await InspectedDirectory.OfAsync(
            path,
            identity,
            () => JournalInspection.OfAsync(journal, identity, isInUse),
            snapshots,
            file => SnapshotInspection.Of(file, progress),
            isInUse);
        return inspection with { HowToNameSnapshots = "pass --snapshots" };
    }
}

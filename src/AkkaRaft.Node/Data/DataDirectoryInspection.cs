using AkkaRaft.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Data;

/// <summary>Inspects the data directory that a command line names. It may belong to a node or to a host.</summary>
internal static class DataDirectoryInspection
{
    public static async Task<InspectedDirectory> OfAsync(
        string path, string? journal = null, string? snapshots = null, bool isInUse = false, WorkProgress? progress = null)
    {
        path = Path.GetFullPath(path);
        var identity = IdentityOf(path);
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

    public static DirectoryIdentity IdentityOf(string path)
    {
        try
        {
            return DirectoryIdentity.ReadOfServer(path);
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException(failure.Message, DirectoryIdentity.ExistsIn(path) ? ExitCodes.Failure : ExitCodes.WrongUse, failure);
        }
    }
}

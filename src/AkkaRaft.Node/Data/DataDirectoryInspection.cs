using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Sharding.Hosting;

namespace AkkaRaft.Node.Data;

/// <summary>Inspects the data directory that a command line names. It may belong to a node, a host or a region.</summary>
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

    public static bool IsOfRegion(string path) => DirectoryIdentity.ExistsIn(path) && DirectoryIdentity.Read(path).IsRegion;

    public static Task<RegionInspection> OfRegionAsync(string path, string? journal, bool isInUse)
    {
        path = Path.GetFullPath(path);
        var identity = DirectoryIdentity.Read(path);
        journal ??= JournalSource.Locate(path, identity.Server);
        return InspectedDirectory.RepeatAsync(
            isInUse,
            () => JournalInspection.ReadAsync(journal, identity, isInUse, source => RegionInspection.OfAsync(path, identity, source)),
            inspection => inspection.Errors);
    }

    /// <summary>Returns where the last write of a stopped node's journal is broken, or null. The journal must be free of errors.</summary>
    public static string? FindBrokenWrite(string path, string? journal)
    {
        path = Path.GetFullPath(path);
        var server = DirectoryIdentity.Read(path).Server;
        return JournalSource.FilesAt(journal ?? JournalSource.Locate(path, server))?.FindBrokenWrite(server);
    }

    public static DirectoryIdentity IdentityOf(string path)
    {
        if (!DirectoryIdentity.ExistsIn(path) && (ArchiveFolder.At(path) is not null || FileNames.In(path, ".backup").Length > 0))
        {
            throw new NodeException(
                $"{path} has backups or an archive, and is not a data directory. A backup is inspected by the name of its file. An archive"
                + " is verified by whatever reads it.",
                ExitCodes.WrongUse);
        }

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

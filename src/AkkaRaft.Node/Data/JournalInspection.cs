using AkkaRaft.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Data;

/// <summary>Replays the journal that a command line names, without changing it.</summary>
internal static class JournalInspection
{
    public static async Task<InspectedJournal> OfAsync(string location, DirectoryIdentity identity, bool isInUse = false)
    {
        try
        {
            return JournalSource.FilesAt(location) is { } files
                ? await InspectedJournal.OfFilesAsync(files, identity, isInUse)
                : await InspectedJournal.OfAsync(JournalSource.DatabaseAt(location), identity, isInUse);
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException(failure.Message, ExitCodes.Failure, failure);
        }
    }
}

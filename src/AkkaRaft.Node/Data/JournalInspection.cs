using AkkaRaft.Data;
using AkkaRaft.Journal;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Data;

/// <summary>Replays the journal that a command line names, without changing it.</summary>
internal static class JournalInspection
{
    public static Task<InspectedJournal> OfAsync(string location, DirectoryIdentity identity, bool isInUse = false) =>
        ReadAsync(location, identity, isInUse, source => InspectedJournal.OfAsync(source, identity));

    /// <summary>Passes the journal to <c>read</c>: a copy if it is in local files, and otherwise the database itself.</summary>
    public static async Task<T> ReadAsync<T>(string location, DirectoryIdentity identity, bool isInUse, Func<JournalCopy, Task<T>> read)
    {
        try
        {
            return JournalSource.FilesAt(location) is { } files
                ? await JournalReading.ReadAsync(files, identity.Server, isInUse, read)
                : await JournalReading.ReadAsync(JournalSource.DatabaseAt(location), identity.Server, isInUse, read);
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException(failure.Message, ExitCodes.Failure, failure);
        }
    }
}

using System.Data.Common;
using Akka.Configuration;
using AkkaRaft.Journal;

namespace AkkaRaft.Data;

/// <summary>Provides a <see cref="JournalCopy"/> for as long as an inspection reads it.</summary>
internal static class JournalReading
{
    /// <summary>Passes a journal to <c>read</c>: a copy if it is in local files, and otherwise the journal itself.</summary>
    /// <exception cref="RaftJournalException">The files are missing, or cannot be opened.</exception>
    public static Task<T> ReadAsync<T>(RaftJournal journal, string serverId, bool isInUse, Func<JournalCopy, Task<T>> read) =>
        journal.Files switch
        {
            null => read(InPlace(journal)),
            var files when FormatTwoFolders.Find(files, serverId).Exists(serverId) => ReadAsync(files, serverId, isInUse, read),
            var files => throw new RaftJournalException($"There is no journal of '{serverId}' at {files.Location}."),
        };

    /// <summary>Copies the files for as long as <c>read</c> runs.</summary>
    /// <exception cref="RaftJournalException">The files cannot be opened.</exception>
    public static async Task<T> ReadAsync<T>(IJournalFiles files, string serverId, bool isInUse, Func<JournalCopy, Task<T>> read)
    {
        DirectoryInfo? temporary = null;
        try
        {
            temporary = Directory.CreateTempSubdirectory("akkaraft-inspect-");
            var copy = FormatTwoFolders.Find(files, serverId).Copy(serverId, temporary.FullName, isInUse);
            return await read(copy).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DbException or IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException($"The journal {files.Location} cannot be opened: {failure.Message}", failure);
        }
        finally
        {
            temporary?.Delete(recursive: true);
        }
    }

    private static JournalCopy InPlace(RaftJournal journal)
    {
        var settings = ConfigurationFactory.ParseString($"{journal.Plugin}.auto-initialize = off")
            .WithFallback(journal.Settings).WithFallback(journal.Defaults);
        return new JournalCopy("the database", journal.Plugin, settings) { Setups = journal.SetupFor([]) is { } setup ? [setup] : [] };
    }
}

using AkkaRaft.Data;
using AkkaRaft.Journal;
using AkkaRaft.Journal.Files;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Data;

/// <summary>Finds the journal of a data directory, and interprets the option <c>--journal</c>.</summary>
internal static class JournalSource
{
    public static string Locate(string dataDirectory, string serverId)
    {
        var file = SqliteFile.PathIn(dataDirectory);
        var log = FormatTwoFolders.Find(FileJournalFiles.Of(dataDirectory), serverId);
        var folder = log.Location;
        return (File.Exists(file), log.Exists(serverId)) switch
        {
            (true, false) => file,
            (false, true) => folder,
            (true, true) => throw new NodeException(
                $"{dataDirectory} has two journals, {file} and {folder}. Pass --journal with the one in the node's configuration.",
                ExitCodes.WrongUse),
            _ => throw new NodeException(
                $"There is no journal at {file} or in a file-journal folder next to it. If it is elsewhere, pass --journal with its"
                    + " file-journal folder or PostgreSQL connection string.",
                ExitCodes.Failure),
        };
    }

    /// <summary>Returns the files of a journal at a path, or null for a connection string.</summary>
    public static IJournalFiles? FilesAt(string journal) => journal switch
    {
        _ when Directory.Exists(journal) => new FileJournalFiles(Path.GetFullPath(journal)),
        _ when File.Exists(journal) => SqliteJournalFiles.At(journal),
        _ when journal.Contains('=') => null,
        _ => throw new NodeException($"--journal {journal} is not a folder, a file or a connection string.", ExitCodes.WrongUse),
    };

    public static RaftJournal DatabaseAt(string connectionString) =>
        new(RaftJournal.SqlPlugin, RaftJournal.SqlSettings("PostgreSQL.15", connectionString), RaftJournal.SqlDefaults);
}

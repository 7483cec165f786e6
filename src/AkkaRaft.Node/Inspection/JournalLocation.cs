namespace AkkaRaft.Node.Inspection;

internal static class JournalLocation
{
    public static IJournalSource Open(string dataDirectory, string serverId, string? journal, bool isInUse)
    {
        if (journal is null)
        {
            return OpenIn(dataDirectory, serverId, isInUse);
        }

        if (Directory.Exists(journal))
        {
            return RaftLogSource.Open(journal, serverId);
        }

        if (File.Exists(journal))
        {
            return SqliteJournalSource.Open(journal, isInUse);
        }

        return journal.Contains('=', StringComparison.Ordinal)
            ? PostgresJournalSource.Open(journal)
            : throw new NodeException($"--journal {journal} is not a folder, a file or a connection string.", ExitCodes.WrongUse);
    }

    private static IJournalSource OpenIn(string dataDirectory, string serverId, bool isInUse)
    {
        var (file, folder) = (SqliteJournalSource.PathIn(dataDirectory), RaftLogSource.PathIn(dataDirectory));
        return (File.Exists(file), Directory.Exists(folder)) switch
        {
            (true, true) when RaftLogSource.HasLog(folder, serverId) => throw new NodeException(
                $"{dataDirectory} has two journals, {file} and {folder}. Pass --journal with the one in the node's configuration.",
                ExitCodes.WrongUse),
            (true, _) => SqliteJournalSource.Open(file, isInUse),
            (false, true) => RaftLogSource.Open(folder, serverId),
            _ => throw new NodeException(
                $"There is no journal {file}, and none in {folder}. If it is elsewhere, pass --journal with its raft-log folder or"
                    + " PostgreSQL connection string.",
                ExitCodes.Failure),
        };
    }
}

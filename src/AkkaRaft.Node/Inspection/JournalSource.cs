using Akka.Configuration;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Storage;

namespace AkkaRaft.Node.Inspection;

/// <summary>A journal prepared for replay. Journal files are copied first, because plugins write to the files that they open.</summary>
internal sealed record JournalSource(string Name, string Plugin, Config Settings)
{
    /// <summary>A <see cref="SqliteFacts"/> or <see cref="RaftLogFacts"/>. Null for a database server.</summary>
    public object? Facts { get; set; }

    /// <summary>The original folder of the copied files. Error messages show it instead of the temporary folder.</summary>
    public string? Folder { get; init; }

    public List<string> Faults { get; } = [];

    public static string Locate(string dataDirectory, string serverId)
    {
        var file = SqliteFile.PathIn(dataDirectory);
        var folder = RaftLogStorage.PathIn(dataDirectory);
        return (File.Exists(file), RaftLogStorage.Exists(folder, serverId)) switch
        {
            (true, false) => file,
            (false, true) => folder,
            (true, true) => throw new NodeException(
                $"{dataDirectory} has two journals, {file} and {folder}. Pass --journal with the one in the node's configuration.",
                ExitCodes.WrongUse),
            _ => throw new NodeException(
                $"There is no journal at {file} or in {folder}. If it is elsewhere, pass --journal with its raft-log folder or"
                    + " PostgreSQL connection string.",
                ExitCodes.Failure),
        };
    }

    public static JournalSource Open(string journal, string serverId, string copyFolder, bool isInUse) => journal switch
    {
        _ when Directory.Exists(journal) => RaftLogCopy.Make(Path.GetFullPath(journal), serverId, copyFolder),
        _ when File.Exists(journal) => SqliteCopy.Make(journal, serverId, copyFolder, isInUse),
        _ when journal.Contains('=') => Sql("the database", "PostgreSQL.15", journal),
        _ => throw new NodeException($"--journal {journal} is not a folder, a file or a connection string.", ExitCodes.WrongUse),
    };

    public static JournalSource Sql(string name, string provider, string connectionString) =>
        new(name, RaftJournal.SqlPlugin, RaftJournal.SqlSettings(provider, connectionString));

    public static long SizeOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;
}

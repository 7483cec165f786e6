using System.Data.Common;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace AkkaRaft.Journal;

/// <summary>A journal prepared for replay. Journal files are copied first, because plugins write to the files that they open.</summary>
internal sealed record JournalCopy(string Name, string Plugin, Config Settings)
{
    /// <summary>Describes the original files. Null for a database server, which is read in place.</summary>
    public object? Facts { get; set; }

    /// <summary>The folder of the copied files, and that of the originals. Error messages show the second instead of the first.</summary>
    public (string Copy, string Original)? Folders { get; init; }

    public IReadOnlyList<Setup> Setups { get; init; } = [];

    public List<string> Errors { get; } = [];

    public IEnumerable<string> NamedErrors => Errors.Select(error => $"{Name}: {error}");

    /// <summary>Passes a journal to <c>read</c>: a copy if it is in local files, and otherwise the journal itself.</summary>
    /// <exception cref="RaftJournalException">The files are missing, or cannot be opened.</exception>
    public static Task<T> ReadAsync<T>(RaftJournal journal, string serverId, bool isInUse, Func<JournalCopy, Task<T>> read) =>
        journal.Files switch
        {
            null => read(InPlace(journal)),
            var files when files.Exists(serverId) => ReadAsync(files, serverId, isInUse, read),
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
            return await read(files.Copy(serverId, temporary.FullName, isInUse)).ConfigureAwait(false);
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

    public static long SizeOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;

    public string WithOriginalPaths(string error) =>
        Folders is var (copy, original) ? error.Replace(copy, original, StringComparison.Ordinal) : error;

    private static JournalCopy InPlace(RaftJournal journal)
    {
        var settings = ConfigurationFactory.ParseString($"{journal.Plugin}.auto-initialize = off")
            .WithFallback(journal.Settings).WithFallback(journal.Defaults);
        return new JournalCopy("the database", journal.Plugin, settings) { Setups = journal.SetupFor([]) is { } setup ? [setup] : [] };
    }
}

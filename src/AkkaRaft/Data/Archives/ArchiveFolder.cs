using System.Globalization;
using AkkaRaft.Core;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>
/// What one server has archived of one history: the folder <c>CLUSTER@SERVER@HISTORY.archive</c> among the backups. Only that server
/// changes it, so servers that share a directory need no lock.
/// </summary>
/// <param name="Path">The folder's full path.</param>
/// <param name="Cluster">The cluster's id, as a file name.</param>
/// <param name="History">The history.</param>
internal sealed record ArchiveFolder(string Path, string Cluster, long History)
{
    private const string Ending = ".archive";

    public static ArchiveFolder Of(RaftSettings settings, long history)
    {
        var cluster = FileNames.Of(settings.ClusterId);
        var name = $"{cluster}@{FileNames.Of(settings.ServerId.Value)}@{history:x}{Ending}";
        return new ArchiveFolder(System.IO.Path.GetFullPath(System.IO.Path.Combine(settings.BackupDirectory, name)), cluster, history);
    }

    /// <summary>Returns the folder at a full path, or null if its name is not that of an archive.</summary>
    public static ArchiveFolder? At(string path)
    {
        var name = System.IO.Path.GetFileName(path);
        return name.EndsWith(Ending, StringComparison.Ordinal) && name[..^Ending.Length].Split('@') is [var cluster, _, var digits]
            && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var history)
            ? new ArchiveFolder(path, cluster, history)
            : null;
    }

    /// <summary>Returns the archives in a directory of backups, sorted by name.</summary>
    public static List<ArchiveFolder> AllIn(string directory) => Directory.Exists(directory)
        ? [.. Directory.GetDirectories(directory).Order(StringComparer.Ordinal).Select(At).OfType<ArchiveFolder>()]
        : [];

    /// <summary>Lists the files, in no particular order.</summary>
    public IEnumerable<ArchiveFile> Files() => FileNames.In(Path, ArchiveFile.Ending)
        .Select(file => ArchiveFile.Named(this, System.IO.Path.GetFileName(file))).OfType<ArchiveFile>();

    /// <summary>Deletes the files that have no entry after an index, oldest first. Returns the first error, or null.</summary>
    public string? DeleteUpTo(LogIndex index) =>
        Deletion.OfEach(Files().Where(file => file.Last <= index).OrderBy(file => file.First).Select(file => file.Path), File.Delete);
}

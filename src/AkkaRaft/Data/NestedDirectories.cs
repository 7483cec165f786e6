using System.Collections.Concurrent;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>Finds a data directory inside another. A restore, or an operator who moves the outer one aside, would take both.</summary>
internal static class NestedDirectories
{
    private static readonly EnumerationOptions Below = new()
    {
        RecurseSubdirectories = true,
        MaxRecursionDepth = 3,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    /// <summary>The directories that this process has locked. A new one has no identity yet.</summary>
    public static ConcurrentDictionary<DataDirectory, string> Locked { get; } = new();

    /// <summary>Returns which directory is in the way, or null. The path is full, and has no links.</summary>
    public static string? WhyNested(string path, DirectoryIdentity owner)
    {
        var locked = Locked.Values.ToHashSet(FileNames.PathComparer);
        if (ParentsOf(path).FirstOrDefault(parent => locked.Contains(parent) || OwnerOf(parent) is not null) is { } outer)
        {
            return $"it is inside the data directory {outer}";
        }

        // A mount point cannot be renamed, so an operator may have moved the owner's former files into a folder of it.
        var files = Directory.Exists(path) ? Directory.GetFiles(path, DirectoryIdentity.FileName, Below) : [];
        var others = files.Select(DiskSync.ParentOf).Where(folder => OwnerOf(folder) is { } other && other.Cluster != owner.Cluster);
        var inner = others.Concat(locked).FirstOrDefault(folder => ParentsOf(folder).Contains(path, FileNames.PathComparer));
        return inner is null ? null : $"it contains the data directory {inner}";
    }

    private static IEnumerable<string> ParentsOf(string path) =>
        Path.GetDirectoryName(path) is { } parent ? ParentsOf(parent).Prepend(parent) : [];

    private static DirectoryIdentity? OwnerOf(string folder)
    {
        try
        {
            return DirectoryIdentity.ExistsIn(folder) ? DirectoryIdentity.Read(folder) : null;
        }
        catch (RaftJournalException)
        {
            // Other programs have files of that name too.
            return null;
        }
    }
}

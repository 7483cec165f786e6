using AkkaRaft.Data;

namespace AkkaRaft.FileSystem;

/// <summary>Creates directories and files that only their owner can read. On Windows they inherit the parent's permissions.</summary>
internal static class PrivateFiles
{
    private const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerDirectory = OwnerFile | UnixFileMode.UserExecute;
    private const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>What a server or a region keeps in its data directory. The patterns also match files that a repair has set aside.</summary>
    private static readonly string[] DataPatterns =
        ["identity.json*", "lock", "claim", "raft.db*", "file-journal*", "snapshots*", "placement*", "groups", MarkFile.Name];

    public static void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, OwnerDirectory);
        }
    }

    /// <summary>Opens an unbuffered file for reading and writing, and keeps its content. It is for files that outlive a process.</summary>
    public static FileStream OpenOrCreate(string path, FileShare share) => Open(path, FileMode.OpenOrCreate, share);

    /// <summary>Creates an empty, unbuffered file for reading and writing, in place of any file that has its name.</summary>
    /// <exception cref="IOException">Another process has taken the name in the meantime.</exception>
    public static FileStream CreateNew(string path, FileShare share)
    {
        // Truncating an old file would keep its owner, its mode and its readers, and would follow a link.
        File.Delete(path);
        return Open(path, FileMode.CreateNew, share);
    }

    /// <summary>Takes an existing data directory away from other users. Returns a warning if that fails, or null.</summary>
    public static string? RestrictDataDirectory(string path)
    {
        var entries = DataPatterns.SelectMany(pattern => Directory.GetFileSystemEntries(path, pattern)).SelectMany(WithContents);
        return Restrict(entries.Prepend(path)) is [var first, ..]
            ? $"Other users may be able to read {first}, and its permissions cannot be changed. Make this user its owner."
            : null;
    }

    /// <summary>Removes the permissions of other users. Returns the paths for which that failed.</summary>
    /// <remarks>A failure must not stop a server: a mounted volume often belongs to root, and some file systems have no modes.</remarks>
    public static List<string> Restrict(IEnumerable<string> paths)
    {
        var failed = new List<string>();
        if (OperatingSystem.IsWindows())
        {
            return failed;
        }

        foreach (var path in paths.Where(Path.Exists))
        {
            try
            {
                // The sticky bit marks a directory that users share, such as /tmp.
                var mode = File.GetUnixFileMode(path);
                if ((mode & Others) != 0 && !mode.HasFlag(UnixFileMode.StickyBit))
                {
                    File.SetUnixFileMode(path, mode & ~Others);
                }
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                failed.Add(path);
            }
        }

        return failed;
    }

    private static FileStream Open(string path, FileMode mode, FileShare share)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = share, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerFile;
        }

        return new FileStream(path, options);
    }

    private static IEnumerable<string> WithContents(string path)
    {
        var withoutLinks = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        return Directory.Exists(path) ? [path, .. Directory.GetFileSystemEntries(path, "*", withoutLinks)] : [path];
    }
}

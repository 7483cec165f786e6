using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.FileSystem;

/// <summary>
/// Makes files and directories durable, or throws an <see cref="IOException"/>. Nothing else may sync: on Unix, .NET's own calls return
/// normally when the sync has failed (tests/Upstream/dotnet-flush-to-disk-hides-a-failed-fsync.sh).
/// </summary>
/// <remarks>
/// Never repeat a sync that has failed. Linux reports the error once and marks the pages as clean, so a second sync succeeds without
/// writing them. Write the data again, or give up the file.
/// </remarks>
internal static class DiskSync
{
    private const int ReadOnly = 0;

    /// <summary>EINTR: a signal arrived before the call had a result.</summary>
    private const int Interrupted = 4;

    /// <summary>ENOTSUP on macOS.</summary>
    private const int NotSupported = 45;

    /// <summary>F_FULLFSYNC on macOS.</summary>
    private const int FullSync = 51;

    /// <summary>POSIX_FADV_DONTNEED on Linux.</summary>
    private const int DontNeed = 4;

    /// <summary>MOVEFILE_REPLACE_EXISTING on Windows.</summary>
    private const int ReplaceExisting = 1;

    /// <summary>MOVEFILE_WRITE_THROUGH on Windows.</summary>
    private const int WriteThrough = 8;

    /// <summary>Syncs a file's bytes and its length. The stream must have no buffered writes.</summary>
    public static void SyncFile(FileStream file) => SyncFile(file.SafeFileHandle, file.Name);

    /// <summary>Syncs a file's bytes and its length. Its name is durable only after <see cref="SyncDirectory"/>.</summary>
    public static void SyncFile(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsWindows())
        {
            // Here .NET does check the result of FlushFileBuffers.
            RandomAccess.FlushToDisk(file);
            return;
        }

        // fdatasync avoids a second disk write for the modification time.
        Sync(file, path, OperatingSystem.IsLinux() ? Fdatasync : SyncFully);
    }

    /// <summary>Syncs a file that an earlier process has written. Afterwards, reads return only what the disk has.</summary>
    public static void SyncInheritedFile(FileStream file)
    {
        SyncFile(file);

        // If that process had a failed sync, the cache has clean pages that never reached the disk.
        var error = OperatingSystem.IsLinux() ? Fadvise(file.SafeFileHandle, offset: 0, length: 0, DontNeed) : 0;
        if (error != 0)
        {
            throw Failure(file.Name, error);
        }
    }

    /// <summary>Gives a file or a directory a name that is not in use. Call <see cref="SyncDirectory"/> afterwards.</summary>
    public static void Rename(string source, string target)
    {
        if (OperatingSystem.IsWindows())
        {
            MoveOnWindows(source, target, WriteThrough);
            return;
        }

        // This moves files too.
        Directory.Move(source, target);
    }

    /// <summary>Renames a file, and replaces one that has the name. Call <see cref="SyncDirectory"/> afterwards.</summary>
    public static void Replace(string source, string target)
    {
        if (OperatingSystem.IsWindows())
        {
            MoveOnWindows(source, target, WriteThrough | ReplaceExisting);
            return;
        }

        File.Move(source, target, overwrite: true);
    }

    /// <summary>
    /// Syncs the names in a directory. On Windows it does nothing. There, renames are written through, and the next rename or sync on that
    /// volume must cover the other changes.
    /// </summary>
    public static void SyncDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var descriptor = Open(path, ReadOnly);
        if (descriptor < 0)
        {
            throw Failure(path, Marshal.GetLastPInvokeError());
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        Sync(directory, path, SyncFully);
    }

    /// <summary>Syncs a directory and its parent, which also makes the directory's own name durable.</summary>
    public static void SyncDirectoryAndParent(string path)
    {
        SyncDirectory(path);
        SyncDirectory(ParentOf(path));
    }

    /// <summary>Creates the missing directories of a path one by one. Each survives a power cut only after its parent is synced.</summary>
    public static void CreateDirectory(string path)
    {
        if (Directory.Exists(path))
        {
            return;
        }

        // A drive that does not exist is its own parent.
        var parent = ParentOf(path);
        if (parent != path)
        {
            CreateDirectory(parent);
        }

        PrivateFiles.CreateDirectory(path);
        SyncDirectory(parent);
    }

    /// <summary>
    /// Returns a path's parent. Unlike <see cref="Path.GetDirectoryName(string)"/>, this is right for a path that ends with a separator.
    /// </summary>
    public static string ParentOf(string path) => Path.GetFullPath(Path.Combine(path, ".."));

    /// <summary>Renames through the Windows API. .NET's own moves return before the new name is on disk.</summary>
    private static void MoveOnWindows(string source, string target, int flags)
    {
        if (!MoveFile(WindowsPath.Extended(Path.GetFullPath(source)), WindowsPath.Extended(Path.GetFullPath(target)), flags))
        {
            throw new IOException($"{source} cannot be renamed to {target}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    private static void Sync(SafeFileHandle file, string path, Func<SafeFileHandle, int> call)
    {
        while (call(file) == -1)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                throw Failure(path, error);
            }
        }
    }

    /// <summary>
    /// Syncs all the way to the disk, with F_FULLFSYNC on macOS. There, fsync leaves the data in the drive's cache. But some network file
    /// systems offer nothing else.
    /// </summary>
    private static int SyncFully(SafeFileHandle file)
    {
        if (!OperatingSystem.IsMacOS())
        {
            return Fsync(file);
        }

        var result = Fcntl(file, FullSync);
        return result == -1 && Marshal.GetLastPInvokeError() == NotSupported ? Fsync(file) : result;
    }

    private static IOException Failure(string path, int error) =>
        new($"{path} cannot be synced to disk: {Marshal.GetPInvokeErrorMessage(error)}");

    [DllImport("kernel32", EntryPoint = "MoveFileExW", CharSet = CharSet.Unicode, SetLastError = true)]
    private static extern bool MoveFile(string source, string target, int flags);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int Fsync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int Fdatasync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static extern int Fcntl(SafeFileHandle file, int command);

    // Returns the error itself, or 0.
    [DllImport("libc", EntryPoint = "posix_fadvise")]
    private static extern int Fadvise(SafeFileHandle file, nint offset, nint length, int advice);
}

using System.Runtime.InteropServices;

namespace AkkaRaft.FileSystem;

/// <summary>
/// Notices when a path no longer names the file that this process has open. On Unix, writes and syncs to such a file still succeed, but
/// the next start would not find them. Windows does not let anyone delete or move the files that a server writes.
/// </summary>
internal sealed class FileInUse
{
    /// <summary>ENOENT.</summary>
    private const int NoSuchFile = 2;

    /// <summary>ENOTDIR.</summary>
    private const int NotADirectory = 20;

    /// <summary>AT_FDCWD on Linux.</summary>
    private const int WorkingDirectory = -100;

    /// <summary>AT_STATX_DONT_SYNC. A network file system need not ask its server for attributes that never change.</summary>
    private const int FromCache = 0x4000;

    /// <summary>STATX_INO. The result always has the device.</summary>
    private const uint OnlyInode = 0x100;

    /// <summary>The size of <c>struct statx</c>. The <c>struct stat</c> of macOS is smaller.</summary>
    private const int StatusBytes = 256;

    private readonly string _path;
    private readonly FileNumber _number;

    /// <param name="path">A file that the caller keeps open. Otherwise a new file could get its number.</param>
    public FileInUse(string path)
    {
        _path = Path.GetFullPath(path);
        _number = NumberOf(_path);
    }

    /// <summary>
    /// Throws unless the path still names the open file. Call this after a sync, and before anything relies on that sync. It costs one
    /// system call, and no disk access.
    /// </summary>
    /// <exception cref="FileGoneException">The file, or one of its directories, was deleted, moved or replaced.</exception>
    /// <exception cref="IOException">The path cannot be looked up.</exception>
    public void RequireInPlace()
    {
        if (NumberOf(_path) != _number)
        {
            throw new FileGoneException(_path);
        }
    }

    private static FileNumber NumberOf(string path)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        if (OperatingSystem.IsLinux())
        {
            // Unlike stat, statx has the same layout on all processors: the inode at byte 32, and the device at 136.
            Check(Statx(WorkingDirectory, path, FromCache, OnlyInode, ref status[0]), path);
            return new FileNumber(MemoryMarshal.Read<long>(status[136..]), MemoryMarshal.Read<long>(status[32..]));
        }

        if (OperatingSystem.IsMacOS())
        {
            // The device is at byte 0, and the inode at 8.
            var isIntel = RuntimeInformation.ProcessArchitecture == Architecture.X64;
            Check(isIntel ? StatOnIntel(path, ref status[0]) : Stat(path, ref status[0]), path);
            return new FileNumber(MemoryMarshal.Read<int>(status), MemoryMarshal.Read<long>(status[8..]));
        }

        return default;
    }

    private static void Check(int result, string path)
    {
        if (result == 0)
        {
            return;
        }

        var error = Marshal.GetLastPInvokeError();
        throw error is NoSuchFile or NotADirectory
            ? new FileGoneException(path)
            : new IOException($"{path} cannot be looked up: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    private static extern int Statx(int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, ref byte status);

    [DllImport("libc", EntryPoint = "stat", SetLastError = true)]
    private static extern int Stat([MarshalAs(UnmanagedType.LPUTF8Str)] string path, ref byte status);

    // On Intel Macs, the plain name has an older layout.
    [DllImport("libc", EntryPoint = "stat$INODE64", SetLastError = true)]
    private static extern int StatOnIntel([MarshalAs(UnmanagedType.LPUTF8Str)] string path, ref byte status);

    private readonly record struct FileNumber(long Device, long Inode);
}

using System.Runtime.InteropServices;

namespace AkkaRaft.FileSystem;

/// <summary>Measures the disk that a directory is on.</summary>
internal static class FreeSpace
{
    /// <summary>Returns how many bytes this user can still write to the directory.</summary>
    /// <exception cref="IOException">The directory cannot be measured.</exception>
    public static long In(string directory)
    {
        if (!OperatingSystem.IsWindows())
        {
            return new DriveInfo(directory).AvailableFreeSpace;
        }

        // Here DriveInfo takes only a drive letter. A share has none, and a volume that is mounted in a folder has that of another disk.
        if (!GetDiskFreeSpace(WindowsPath.ExtendedDirectory(Path.GetFullPath(directory)), out var available, out _, out _))
        {
            throw new IOException($"{directory} cannot be measured: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        return available;
    }

    [DllImport("kernel32", EntryPoint = "GetDiskFreeSpaceExW", CharSet = CharSet.Unicode, SetLastError = true)]
    private static extern bool GetDiskFreeSpace(string directory, out long available, out long total, out long free);
}

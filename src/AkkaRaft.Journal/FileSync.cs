using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Journal;

internal static class FileSync
{
    private const int Interrupted = 4;

    /// <summary>Uses fdatasync on Linux, which avoids a second disk write for the modification time.</summary>
    public static void Flush(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file);
            return;
        }

        while (Sync(file) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                var cause = new Win32Exception(error);
                throw new IOException($"fdatasync failed: {cause.Message}", cause);
            }
        }
    }

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int Sync(SafeFileHandle file);
}

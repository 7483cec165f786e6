using System.Runtime.InteropServices;

namespace AkkaRaft.Storage;

/// <summary>Gives a file a second name. .NET 10 has no method for that.</summary>
internal static class HardLink
{
    /// <exception cref="IOException">The link cannot be created.</exception>
    public static void Create(string existing, string link)
    {
        var isCreated = OperatingSystem.IsWindows()
            ? CreateHardLink(WindowsPath.Extended(Path.GetFullPath(link)), WindowsPath.Extended(Path.GetFullPath(existing)), security: 0)
            : Link(existing, link) == 0;
        if (!isCreated)
        {
            throw new IOException($"{existing} cannot get the hard link {link}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [DllImport("kernel32", EntryPoint = "CreateHardLinkW", CharSet = CharSet.Unicode, SetLastError = true)]
    private static extern bool CreateHardLink(string link, string existing, nint security);

    [DllImport("libc", EntryPoint = "link", SetLastError = true)]
    private static extern int Link([MarshalAs(UnmanagedType.LPUTF8Str)] string existing, [MarshalAs(UnmanagedType.LPUTF8Str)] string link);
}

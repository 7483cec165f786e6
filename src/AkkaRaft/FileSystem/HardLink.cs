using System.Runtime.InteropServices;

namespace AkkaRaft.FileSystem;

/// <summary>Gives a file a second name. .NET 10 has no method for that.</summary>
internal static class HardLink
{
    /// <summary>Returns false if the link cannot be created, for example because the file system has no hard links.</summary>
    public static bool TryCreate(string existing, string link) => OperatingSystem.IsWindows()
        ? CreateHardLink(WindowsPath.Extended(Path.GetFullPath(link)), WindowsPath.Extended(Path.GetFullPath(existing)), security: 0)
        : Link(existing, link) == 0;

    [DllImport("kernel32", EntryPoint = "CreateHardLinkW", CharSet = CharSet.Unicode)]
    private static extern bool CreateHardLink(string link, string existing, nint security);

    [DllImport("libc", EntryPoint = "link")]
    private static extern int Link([MarshalAs(UnmanagedType.LPUTF8Str)] string existing, [MarshalAs(UnmanagedType.LPUTF8Str)] string link);
}

namespace AkkaRaft.FileSystem;

/// <summary>Prepares paths for direct calls of Windows. Unlike .NET, those refuse an ordinary path of over 260 characters.</summary>
internal static class WindowsPath
{
    /// <summary>The longest path that SQLite and RocksDB can open on Windows. They pass it on as it is.</summary>
    public const int MaxLength = 259;

    /// <summary>Returns the form of a full path that can have any length.</summary>
    public static string Extended(string fullPath) => fullPath switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] => fullPath,
        ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
        _ => $@"\\?\{fullPath}",
    };

    /// <summary>Returns the form of <c>Extended</c> with a final backslash, which Windows requires for the root of a share.</summary>
    public static string ExtendedDirectory(string fullPath) => Extended(fullPath).TrimEnd('\\') + '\\';
}

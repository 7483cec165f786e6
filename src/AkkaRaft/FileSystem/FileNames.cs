using System.Security.Cryptography;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.FileSystem;

/// <summary>Names files so that a directory that was written on Linux, macOS or Windows also opens on the others.</summary>
internal static class FileNames
{
    /// <summary>As long as a server id. The name of a backup has two ids, and most file systems allow 255 characters.</summary>
    private const int MaxReadableLength = 64;
    private const int HashDigits = 16;

    /// <summary>Compares full paths as the usual file system of this operating system does.</summary>
    public static StringComparer PathComparer { get; } =
        OperatingSystem.IsWindows() || OperatingSystem.IsMacOS() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;

    /// <summary>
    /// Returns the file name for an id. A portable name in lower case stays as it is. Any other gets a hash, as in
    /// <c>Node1~fea82e10e894419f</c>, so that two ids have two files even where names ignore case.
    /// </summary>
    /// <exception cref="ArgumentException">The id is not valid Unicode.</exception>
    public static string Of(string id)
    {
        if (PortableName.Matches(id) && id.Length <= MaxReadableLength && !id.Any(char.IsAsciiLetterUpper))
        {
            return id;
        }

        var readable = id.Take(MaxReadableLength).Select(each => char.IsAsciiLetterOrDigit(each) || each == '-' ? each : '_');
        var hash = Convert.ToHexStringLower(SHA256.HashData(StoredText.StrictUtf8.GetBytes(id)));
        return $"{string.Concat(readable)}~{hash[..HashDigits]}";
    }

    /// <summary>Returns our files in a folder that have an ending, or none if the folder is missing.</summary>
    public static string[] In(string folder, string ending) =>
        Directory.Exists(folder) ? [.. Directory.GetFiles(folder, $"*{ending}").Where(file => !IsAppleDouble(file))] : [];

    /// <summary>Whether a file is a <c>._NAME</c>. macOS adds one with the attributes of <c>NAME</c> to a copy or an archive.</summary>
    public static bool IsAppleDouble(string path) => Path.GetFileName(path).StartsWith("._", StringComparison.Ordinal);
}

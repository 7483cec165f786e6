using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace AkkaRaft.Storage;

/// <summary>Names files so that a directory that was written on Linux, macOS or Windows also opens on the others.</summary>
internal static partial class FileNames
{
    /// <summary>As long as a server id. The name of a backup has two ids, and most file systems allow 255 characters.</summary>
    private const int MaxReadableLength = 64;
    private const int HashDigits = 16;

    /// <summary>A strict encoding. It rejects unpaired surrogates, which would give different ids the same hash.</summary>
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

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
        if (IsPortable(id) && id.Length <= MaxReadableLength && !id.Any(char.IsAsciiLetterUpper))
        {
            return id;
        }

        var readable = id.Take(MaxReadableLength).Select(each => char.IsAsciiLetterOrDigit(each) || each == '-' ? each : '_');
        var hash = Convert.ToHexStringLower(SHA256.HashData(Utf8.GetBytes(id)));
        return $"{string.Concat(readable)}~{hash[..HashDigits]}";
    }

    /// <summary>
    /// Whether a name is that of an ordinary file on every system, and stays inside its folder. Windows drops a final dot, and takes
    /// <c>nul</c> or <c>com1.log</c> for a device.
    /// </summary>
    public static bool IsPortable(string name) => name is [not '.', ..] and [.., not '.']
        && name.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '-' or '_')
        && !Device().IsMatch(name);

    /// <summary>
    /// Returns the files in a folder that have an ending, or none if the folder is missing. It leaves out <c>._NAME</c>, which holds the
    /// attributes of <c>NAME</c> in a copy or an archive that was made on macOS.
    /// </summary>
    public static string[] In(string folder, string ending) => Directory.Exists(folder)
        ? [.. Directory.GetFiles(folder, $"*{ending}").Where(file => !Path.GetFileName(file).StartsWith("._", StringComparison.Ordinal))]
        : [];

    [GeneratedRegex(@"^(con|prn|aux|nul|com[0-9]|lpt[0-9])(\.|\z)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Device();
}

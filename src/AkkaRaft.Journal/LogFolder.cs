using System.Globalization;
using System.Text;

namespace AkkaRaft.Journal;

internal static class LogFolder
{
    private const string Ending = ".segment";
    private const int MaxNameLength = 200;

    /// <summary>Rejects unpaired surrogates, which would map different ids to one folder.</summary>
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static string Of(string directory, string persistenceId)
    {
        var name = new StringBuilder();
        foreach (var part in Utf8.GetBytes(persistenceId))
        {
            var isPlain = char.IsAsciiLetterOrDigit((char)part) || part is (byte)'-' or (byte)'_' || (part == '.' && name.Length > 0);
            name.Append(isPlain ? ((char)part).ToString() : $"%{part:X2}");
        }

        return name.Length is > 0 and <= MaxNameLength
            ? Path.Combine(directory, name.ToString())
            : throw new ArgumentException(
                $"The persistence id '{persistenceId}' needs {name.Length} characters for its folder name;"
                + $" 1 to {MaxNameLength} are allowed.");
    }

    public static string SegmentPath(string folder, long segment) =>
        Path.Combine(folder, segment.ToString("D10", CultureInfo.InvariantCulture) + Ending);

    public static IReadOnlyList<string> Segments(string folder)
    {
        var found = new SortedList<long, string>();
        foreach (var path in Directory.Exists(folder) ? Directory.GetFiles(folder, "*" + Ending) : [])
        {
            if (!long.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || SegmentPath(folder, number) != path)
            {
                throw new JournalDamagedException($"{path} is not a valid segment name: a ten-digit number is expected.");
            }

            found.Add(number, path);
        }

        for (var i = 1; i < found.Count; i++)
        {
            if (found.Keys[i] != found.Keys[i - 1] + 1)
            {
                var missing = SegmentPath(folder, found.Keys[i - 1] + 1);
                throw new JournalDamagedException($"{missing} is missing, but a later segment exists.");
            }
        }

        return [.. found.Values];
    }
}

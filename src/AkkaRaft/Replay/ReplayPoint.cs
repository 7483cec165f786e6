using System.Globalization;
using AkkaRaft.Core;

namespace AkkaRaft.Replay;

/// <summary>The point up to which a restore goes: an index, a time in UTC, or neither, which means the end.</summary>
internal sealed record ReplayPoint(LogIndex? Index = null, DateTime? Time = null)
{
    public const string Expected = "an index, or a time with its zone, such as 2030-01-31T14:05:00Z or 2030-01-31T15:05+01:00";

    /// <summary>A time without a zone is refused. A wrong guess would silently lose hours of commands, or keep the wrong one.</summary>
    private static readonly string[] TimeFormats =
    [
        .. from separator in (string[])["'T'", " "]
           from time in (string[])["HH:mm", "HH:mm:ss.FFFFFFF"]
           from zone in (string[])["'Z'", "zzz", " zzz"]
           select $"yyyy-MM-dd{separator}{time}{zone}",
    ];

    /// <summary>Returns the point that a text names, or null if it names none.</summary>
    public static ReplayPoint? Parse(string text)
    {
        text = text.Trim();
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
        {
            return index > 0 ? new ReplayPoint(Index: new LogIndex(index)) : null;
        }

        return DateTimeOffset.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? new ReplayPoint(Time: time.UtcDateTime)
            : null;
    }

    /// <summary>Returns the point in an option, or null if the option is null.</summary>
    /// <exception cref="RaftConfigurationException">It names no point. That includes an empty text, as from an unset variable.</exception>
    public static ReplayPoint? Of(string? text, string option) =>
        text is null ? null : Parse(text) ?? throw new RaftConfigurationException(option, $"'{text}'", $"it must be {Expected}");

    /// <summary>Writes a time in UTC as <see cref="Parse"/> reads it.</summary>
    public static string TextOf(DateTime time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);
}

using System.Globalization;
using System.Text.RegularExpressions;
using System.Web;
using Akka.Configuration.Hocon;

namespace AkkaRaft.Settings;

/// <summary>Writes and reads single values as HOCON does. The command line uses the same units.</summary>
internal static partial class HoconValues
{
    /// <summary>Quotes a text. HOCON has the escapes of JSON.</summary>
    public static string Quote(string text) => HttpUtility.JavaScriptStringEncode(text, addDoubleQuotes: true);

    /// <summary>Says how Akka would change a value even in quotes, or returns null. It omits the value, which may be a secret.</summary>
    public static string? WhyChanged(string text) => text switch
    {
        "null" => "Akka would read the text null as no value. Choose another text",
        _ when text.Trim() != text => "Akka would drop the white space at its start or end. Remove it",
        _ => null,
    };

    /// <summary>Reads a number with a unit, or returns null. Akka alone would take 60 for 60 ms, and 1,5 for 15 ms.</summary>
    public static TimeSpan? DurationOf(string text)
    {
        try
        {
            return Duration().IsMatch(text) ? ValueOf(text).GetTimeSpan() : null;
        }
        catch (Exception failure) when (failure is FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Reads a number of bytes with an optional unit, or returns null. Akka alone would let a large one wrap around.</summary>
    public static long? SizeOf(string text)
    {
        try
        {
            return Size().Match(text) is { Success: true, Groups: [_, var count, var unit] }
                ? checked(long.Parse(count.Value, CultureInfo.InvariantCulture) * ValueOf($"1{unit}").GetByteSize())
                : null;
        }
        catch (Exception failure) when (failure is FormatException or OverflowException)
        {
            return null;
        }
    }

    private static HoconValue ValueOf(string text) => new([new HoconLiteral { Value = text }]);

    [GeneratedRegex(@"^[0-9]+(\.[0-9]+)?\s*[a-z]+\z")]
    private static partial Regex Duration();

    [GeneratedRegex(@"^([0-9]+)\s*([A-Za-z]*)\z")]
    private static partial Regex Size();
}

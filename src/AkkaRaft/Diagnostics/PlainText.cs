using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using AkkaRaft.Messages;

namespace AkkaRaft.Diagnostics;

/// <summary>Keeps the text of users and peers from forging a line of a log, and from giving orders to a terminal.</summary>
internal static partial class PlainText
{
    private const int MaxPeerLength = 200;

    /// <summary>Writes line breaks and control characters as the escapes of JSON, such as <c>\n</c> and <c>\u001B</c>.</summary>
    public static string OneLine(string text) => Control().Replace(text, found => JavaScriptEncoder.Default.Encode(found.Value));

    /// <summary>Like <see cref="OneLine"/>, and short, for what anyone who connects can choose.</summary>
    public static string OfPeer(string text) => OneLine(text.Length <= MaxPeerLength ? text : $"{StoredText.Cut(text, MaxPeerLength)}...");

    public static bool IsOneLine(string text) => !Control().IsMatch(text);

    /// <summary>The last two ranges change the direction in which the rest of a line is shown.</summary>
    [GeneratedRegex(@"[\p{Cc}\u2028\u2029\u202A-\u202E\u2066-\u2069]+")]
    private static partial Regex Control();
}

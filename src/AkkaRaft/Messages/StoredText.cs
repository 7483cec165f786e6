using System.Text;

namespace AkkaRaft.Messages;

/// <summary>
/// Checks whether a text comes back unchanged from storage. Journals, snapshots and messages hold text as UTF-8, which has no form for half
/// of a surrogate pair.
/// </summary>
internal static class StoredText
{
    /// <summary>Whether a text comes back as it was written.</summary>
    public static bool IsValid(string? text) => text is not null && Of(text) == text;

    /// <summary>Returns the text as it comes back: each unpaired surrogate is replaced with U+FFFD.</summary>
    public static string Of(string text) =>
        text.AsSpan().ContainsAnyInRange('\ud800', '\udfff') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;
}

using System.Text;

namespace AkkaRaft.Messages;

/// <summary>
/// Checks whether a text comes back unchanged from storage. Journals, snapshots and messages hold text as UTF-8, which has no form for half
/// of a surrogate pair.
/// </summary>
internal static class StoredText
{
    /// <summary>Throws for half of a surrogate pair, which <see cref="Encoding.UTF8"/> would replace with U+FFFD.</summary>
    public static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the start of a longer text, without splitting a surrogate pair.</summary>
    public static string Cut(string text, int length) => text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)];

    /// <summary>Whether a text comes back as it was written.</summary>
    public static bool IsValid(string? text) => text is not null && Of(text) == text;

    /// <summary>Returns the text as it comes back: each unpaired surrogate is replaced with U+FFFD.</summary>
    public static string Of(string text) =>
        text.AsSpan().ContainsAnyInRange('\ud800', '\udfff') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;
}

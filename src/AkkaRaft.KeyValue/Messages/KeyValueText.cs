using System.Text;

namespace AkkaRaft.KeyValue.Messages;

/// <summary>Rejects unpaired surrogates, which .NET and protobuf would silently replace with U+FFFD.</summary>
internal static class KeyValueText
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static byte[] Encode(string text, string name)
    {
        ArgumentNullException.ThrowIfNull(text, name);
        try
        {
            return Strict.GetBytes(text);
        }
        catch (EncoderFallbackException cause)
        {
            throw NoText(name, cause);
        }
    }

    public static string Checked(string text, string name)
    {
        try
        {
            Strict.GetByteCount(text);
            return text;
        }
        catch (EncoderFallbackException cause)
        {
            throw NoText(name, cause);
        }
    }

    private static ArgumentException NoText(string name, EncoderFallbackException cause) => new(
        $"The {name} is not text: character {cause.Index + 1} is half a surrogate pair. Keys are text; other bytes can only be values.",
        name,
        cause);
}

using System.Text;

namespace AkkaRaft.KeyValue.Messages;

/// <summary>Parses the most common command without copying its value. Falls back to protobuf for unexpected input.</summary>
internal static class SetKeyReader
{
    private const int KeyTag = (1 << 3) | LengthDelimited;
    private const int ValueTag = (2 << 3) | LengthDelimited;
    private const int LeaseTag = (3 << 3) | Varint;
    private const int Varint = 0;
    private const int LengthDelimited = 2;

    /// <summary>The bytes must not change afterwards.</summary>
    public static SetKey Read(byte[] bytes) => TryRead(bytes) ?? KeyValueSchema.Read(Proto.SetKey.Parser.ParseFrom(bytes));

    private static SetKey? TryRead(byte[] bytes)
    {
        var (key, value, lease) = ("", ValueBytes.Empty, 0L);
        for (var at = 0; at < bytes.Length;)
        {
            var tag = bytes[at++];
            if (!TryReadVarint(bytes, ref at, out var number))
            {
                return null;
            }

            if (tag == LeaseTag)
            {
                lease = (long)number;
                continue;
            }

            if (tag is not (KeyTag or ValueTag) || number > (ulong)(bytes.Length - at))
            {
                return null;
            }

            var part = bytes.AsMemory(at, (int)number);
            at += part.Length;
            if (tag == ValueTag)
            {
                value = part.Length == 0 ? ValueBytes.Empty : new ValueBytes(part);
            }
            else if (!TryReadText(part.Span, out key))
            {
                return null;
            }
        }

        return new SetKey(key, value, lease);
    }

    private static bool TryReadText(ReadOnlySpan<byte> bytes, out string text)
    {
        var isText = System.Text.Unicode.Utf8.IsValid(bytes);
        text = isText ? Encoding.UTF8.GetString(bytes) : "";
        return isText;
    }

    private static bool TryReadVarint(byte[] bytes, ref int at, out ulong number)
    {
        number = 0;
        for (var shift = 0; shift < 64 && at < bytes.Length; shift += 7)
        {
            var part = bytes[at++];
            number |= (ulong)(part & 0x7f) << shift;
            if (part < 0x80)
            {
                return true;
            }
        }

        return false;
    }
}

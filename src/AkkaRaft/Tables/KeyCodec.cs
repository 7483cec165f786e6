using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text;
using AkkaRaft.Messages;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tables;

/// <summary>Converts the keys of one table to bytes that sort as the keys do. <c>docs/internals/formats.md</c> describes them.</summary>
internal sealed class KeyCodec
{
    /// <summary>This is not a setting, because all servers must fail the same commands.</summary>
    private const int MaxKeyBytes = 4 * 1024;

    private const int UsualKeyBytes = 96;
    private const int GuidBytes = 16;
    private const string Advice = "Declare the table with its former type, and use a table with another name for the new type.";

    /// <summary>Ends a table's name or a string. It is the lowest byte, so that "a" sorts before "ab".</summary>
    private const byte End = 0x00;

    /// <summary>Follows a zero that is part of a string. It sorts after each <see cref="Part"/>, which may follow the end.</summary>
    private const byte Escape = 0xff;

    private static readonly Type[] Integers =
        [typeof(int), typeof(long), typeof(short), typeof(sbyte), typeof(uint), typeof(ulong), typeof(ushort), typeof(byte)];

    private readonly Type _type;
    private readonly RowRange _all;

    /// <exception cref="ArgumentException">The type cannot be a key.</exception>
    public KeyCodec(string table, Type type)
    {
        if (!IsSupported(type))
        {
            throw new ArgumentException(
                $"{JsonShape.NameOf(type)} cannot be the key of the table '{table}'."
                + " Use a string, an integer, a Guid, or a tuple of these.");
        }

        var name = Encoding.ASCII.GetBytes(table);
        Table = table;
        Kind = KindOf(type);
        _type = type;
        _all = new RowRange([.. name, End], [.. name, End + 1]);
    }

    /// <summary>The byte before each part of a key. Do not change the values: they are stored on disk.</summary>
    private enum Part : byte
    {
        Text = 1,
        NegativeInteger = 2,
        OtherInteger = 3,
        Guid = 4,
    }

    public string Table { get; }

    /// <summary>The parts of each key, such as "integer, string". Keys of different kinds never have the same bytes.</summary>
    public string Kind { get; }

    /// <summary>Whether a stored key looks as if its last eight bytes were a non-negative integer. A few other keys do so too.</summary>
    public static bool MayEndWithInteger(byte[] stored) =>
        stored.Length > sizeof(ulong) && stored[^(sizeof(ulong) + 1)] == (byte)Part.OtherInteger;

    /// <summary>Returns an error if a stored key of this table is of another kind; otherwise null.</summary>
    public SerializationException? MismatchOf(byte[] stored)
    {
        List<string> parts = [];
        ReadOnlySpan<byte> rest = stored.AsSpan(_all.Low.Length);
        while (!rest.IsEmpty)
        {
            var type = (Part)rest[0] switch
            {
                Part.Text => typeof(string),
                Part.Guid => typeof(Guid),
                Part.NegativeInteger => typeof(long),
                _ => typeof(ulong),
            };
            Read(type, ref rest);
            parts.Add(KindOf(type));
        }

        var found = string.Join(", ", parts);
        return found == Kind ? null : new($"The table '{Table}' has keys of the kind ({found}), but the code uses ({Kind}). {Advice}");
    }

    public RowRange All(bool isBackward) => _all with { IsBackward = isBackward };

    /// <exception cref="ArgumentException">The key cannot be stored.</exception>
    public byte[] Encode(object? key)
    {
        var bytes = new List<byte>(UsualKeyBytes);
        bytes.AddRange(_all.Low);
        Write(key, bytes);
        var sizeBytes = bytes.Count - _all.Low.Length;
        return sizeBytes <= MaxKeyBytes
            ? [.. bytes]
            : throw Refusal($"it has {sizeBytes} bytes, and the limit is {MaxKeyBytes}. Use an id or a hash as the key");
    }

    /// <exception cref="SerializationException">The row was written with another type of key.</exception>
    public object Decode(byte[] stored)
    {
        ReadOnlySpan<byte> rest = stored.AsSpan(_all.Low.Length);
        try
        {
            var key = Read(_type, ref rest);
            return rest.IsEmpty ? key : throw OtherType();
        }
        catch (OverflowException)
        {
            throw OtherType();
        }
    }

    private static bool IsSupported(Type type) => type == typeof(string) || type == typeof(Guid) || Integers.Contains(type)
        || (IsTuple(type) && type.GenericTypeArguments.All(IsSupported));

    private static string KindOf(Type type) => type switch
    {
        _ when IsTuple(type) => string.Join(", ", type.GenericTypeArguments.Select(KindOf)),
        _ when type == typeof(string) => "string",
        _ when type == typeof(Guid) => "Guid",
        _ => "integer",
    };

    private static bool IsTuple(Type type) => type is { IsValueType: true, IsGenericType: true } && type.IsAssignableTo(typeof(ITuple));

    private static void WriteText(string text, List<byte> bytes)
    {
        bytes.Add((byte)Part.Text);
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
        while (rest.IndexOf(End) is >= 0 and var zero)
        {
            bytes.AddRange(Take(zero + 1, ref rest));
            bytes.Add(Escape);
        }

        bytes.AddRange(rest);
        bytes.Add(End);
    }

    /// <summary>Writes all integers in one form, so that a table's key can become a wider type.</summary>
    private static void WriteInteger(Part sign, ulong bits, List<byte> bytes)
    {
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, bits);
        bytes.Add((byte)sign);
        bytes.AddRange(number);
    }

    private static string ReadText(ref ReadOnlySpan<byte> rest)
    {
        List<byte> text = [];
        while (rest is [not End, ..] or [End, Escape, ..])
        {
            text.Add(rest[0]);
            rest = rest[(rest[0] == End ? 2 : 1)..];
        }

        rest = rest[1..];
        return Encoding.UTF8.GetString([.. text]);
    }

    private static ReadOnlySpan<byte> Take(int length, scoped ref ReadOnlySpan<byte> rest)
    {
        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }

    private void Write(object? key, List<byte> bytes)
    {
        switch (key)
        {
            case null:
                throw Refusal("it is null, or contains a null");
            case string text when !StoredText.IsValid(text):
                throw Refusal("it is not valid Unicode");
            case string text:
                WriteText(text, bytes);
                break;
            case Guid id:
                bytes.Add((byte)Part.Guid);
                bytes.AddRange(id.ToByteArray(bigEndian: true));
                break;
            case ITuple tuple:
                for (var i = 0; i < tuple.Length; i++)
                {
                    Write(tuple[i], bytes);
                }

                break;
            case ulong large:
                WriteInteger(Part.OtherInteger, large, bytes);
                break;
            default:
                var number = Convert.ToInt64(key, CultureInfo.InvariantCulture);
                WriteInteger(number < 0 ? Part.NegativeInteger : Part.OtherInteger, (ulong)number, bytes);
                break;
        }
    }

    private object Read(Type type, ref ReadOnlySpan<byte> rest)
    {
        if (IsTuple(type))
        {
            List<object> items = [];
            foreach (var item in type.GenericTypeArguments)
            {
                items.Add(Read(item, ref rest));
            }

            return Activator.CreateInstance(type, [.. items])!;
        }

        if (rest.IsEmpty)
        {
            throw OtherType();
        }

        return (Part)Take(1, ref rest)[0] switch
        {
            Part.Text when type == typeof(string) => ReadText(ref rest),
            Part.Guid when type == typeof(Guid) => new Guid(Take(GuidBytes, ref rest), bigEndian: true),
            Part.NegativeInteger when Integers.Contains(type) =>
                Convert.ChangeType(BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long), ref rest)), type, CultureInfo.InvariantCulture),
            Part.OtherInteger when Integers.Contains(type) =>
                Convert.ChangeType(BinaryPrimitives.ReadUInt64BigEndian(Take(sizeof(long), ref rest)), type, CultureInfo.InvariantCulture),
            _ => throw OtherType(),
        };
    }

    private ArgumentException Refusal(string why) => new($"The table '{Table}' cannot have this key: {why}.");

    private SerializationException OtherType() => new(
        $"The table '{Table}' has a key that is not of the type {JsonShape.NameOf(_type)}. {Advice}");
}

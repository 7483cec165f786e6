using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using AkkaRaft.Messages;

namespace AkkaRaft.Tables;

/// <summary>One part of a key: a tag, and then bytes that sort as the values do. <c>docs/internals/formats.md</c> describes them.</summary>
internal abstract class PartShape(Type type, string kind) : KeyShape(type, [])
{
    /// <summary>Ends a table's name or a string. It is the lowest byte, so that "a" sorts before "ab".</summary>
    public const byte End = 0x00;

    /// <summary>Follows a zero that is part of a string. It sorts after each tag, which may follow the end, and after all UTF-8.</summary>
    public const byte Escape = 0xff;

    private static readonly Type[] Integers =
        [typeof(int), typeof(long), typeof(short), typeof(sbyte), typeof(uint), typeof(ulong), typeof(ushort), typeof(byte)];

    /// <summary>The types that have a tag to themselves.</summary>
    private static readonly Dictionary<Tag, PartShape> ByTag = new()
    {
        [Tag.Text] = new TextPart(),
        [Tag.Guid] = new GuidPart(),
        [Tag.Date] = new CountedPart<DateOnly>(Tag.Date, date => date.DayNumber, days => DateOnly.FromDayNumber((int)days)),
        [Tag.Instant] = new CountedPart<DateTimeOffset>(Tag.Instant, time => time.UtcTicks, ticks => new(ticks, TimeSpan.Zero)),
        [Tag.TimeOfDay] = new CountedPart<TimeOnly>(Tag.TimeOfDay, time => time.Ticks, ticks => new(ticks)),
        [Tag.Duration] = new CountedPart<TimeSpan>(Tag.Duration, span => span.Ticks, ticks => new(ticks)),
        [Tag.Boolean] = new CountedPart<bool>(Tag.Boolean, value => value ? 1 : 0, number => number != 0),
    };

    /// <summary>The byte before each part. Do not change the values: they are stored on disk.</summary>
    private enum Tag : byte
    {
        Text = 1,
        NegativeInteger = 2,
        OtherInteger = 3,
        Guid = 4,
        Date = 5,
        Instant = 6,
        TimeOfDay = 7,
        Duration = 8,
        Boolean = 9,
    }

    /// <summary>Such as "integer". Parts of different kinds never have the same bytes.</summary>
    public string Kind { get; } = kind;

    public static bool IsInteger(Type type) => Integers.Contains(type);

    /// <summary>Returns null if the type cannot be a part.</summary>
    public static PartShape? Find(Type type) => IsInteger(type.IsEnum ? type.GetEnumUnderlyingType() : type)
        ? new IntegerPart(type)
        : ByTag.Values.FirstOrDefault(part => part.Type == type);

    /// <summary>Returns a shape that can read any stored part with this first byte.</summary>
    public static PartShape OfStored(byte tag) =>
        ByTag.GetValueOrDefault((Tag)tag) ?? new IntegerPart((Tag)tag == Tag.NegativeInteger ? typeof(long) : typeof(ulong));

    /// <summary>Whether a stored part with this first byte is a non-negative integer.</summary>
    public static bool IsNonNegativeInteger(byte tag) => (Tag)tag == Tag.OtherInteger;

    private static void WriteNumber(Tag tag, ulong bits, List<byte> bytes)
    {
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, bits);
        bytes.Add((byte)tag);
        bytes.AddRange(number);
    }

    private static ulong ReadNumber(Tag tag, ref ReadOnlySpan<byte> rest)
    {
        ReadTag(tag, ref rest);
        return BinaryPrimitives.ReadUInt64BigEndian(Take(sizeof(ulong), ref rest));
    }

    private static void ReadTag(Tag tag, ref ReadOnlySpan<byte> rest)
    {
        if (!rest.StartsWith((byte)tag))
        {
            throw new NotSupportedException("it has other parts");
        }

        rest = rest[1..];
    }

    private static ReadOnlySpan<byte> Take(int length, scoped ref ReadOnlySpan<byte> rest)
    {
        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }

    private sealed class TextPart() : PartShape(typeof(string), "string")
    {
        public override object Read(ref ReadOnlySpan<byte> rest)
        {
            ReadTag(Tag.Text, ref rest);
            List<byte> text = [];
            while (rest is [not End, ..] or [End, Escape, ..])
            {
                text.Add(rest[0]);
                rest = rest[(rest[0] == End ? 2 : 1)..];
            }

            rest = rest[1..];
            return Encoding.UTF8.GetString([.. text]);
        }

        protected override void WriteValue(object key, List<byte> bytes, KeyUse use)
        {
            var text = (string)key;
            if (!StoredText.IsValid(text))
            {
                throw new NotSupportedException("it is not valid Unicode");
            }

            bytes.Add((byte)Tag.Text);
            ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
            while (rest.IndexOf(End) is >= 0 and var zero)
            {
                bytes.AddRange(Take(zero + 1, ref rest));
                bytes.Add(Escape);
            }

            bytes.AddRange(rest);
            bytes.Add(End);
        }
    }

    private sealed class GuidPart() : PartShape(typeof(Guid), nameof(Guid))
    {
        private const int GuidBytes = 16;

        public override object Read(ref ReadOnlySpan<byte> rest)
        {
            ReadTag(Tag.Guid, ref rest);
            return new Guid(Take(GuidBytes, ref rest), bigEndian: true);
        }

        protected override void WriteValue(object key, List<byte> bytes, KeyUse use)
        {
            bytes.Add((byte)Tag.Guid);
            bytes.AddRange(((Guid)key).ToByteArray(bigEndian: true));
        }
    }

    /// <summary>Writes all integers and enums in one form, so that a table's key can become a wider type.</summary>
    private sealed class IntegerPart(Type type) : PartShape(type, "integer")
    {
        /// <summary>For an enum, this is the code of its underlying type.</summary>
        private readonly TypeCode _code = Type.GetTypeCode(type);
        private readonly bool _isEnum = type.IsEnum;

        public override object Read(ref ReadOnlySpan<byte> rest)
        {
            var stored = rest.StartsWith((byte)Tag.NegativeInteger)
                ? (object)(long)ReadNumber(Tag.NegativeInteger, ref rest)
                : ReadNumber(Tag.OtherInteger, ref rest);
            try
            {
                var number = Convert.ChangeType(stored, _code, CultureInfo.InvariantCulture);
                return _isEnum ? Enum.ToObject(Type, number) : number;
            }
            catch (OverflowException)
            {
                throw new NotSupportedException($"it has an integer that does not fit into {Type.Name}");
            }
        }

        protected override void WriteValue(object key, List<byte> bytes, KeyUse use)
        {
            if (_code == TypeCode.UInt64)
            {
                WriteNumber(Tag.OtherInteger, Convert.ToUInt64(key, CultureInfo.InvariantCulture), bytes);
                return;
            }

            var number = Convert.ToInt64(key, CultureInfo.InvariantCulture);
            WriteNumber(number < 0 ? Tag.NegativeInteger : Tag.OtherInteger, (ulong)number, bytes);
        }
    }

    /// <summary>A value that is sorted by a count, such as its days or ticks.</summary>
    private sealed class CountedPart<T>(Tag tag, Func<T, long> countOf, Func<long, T> valueOf) : PartShape(typeof(T), typeof(T).Name)
        where T : struct
    {
        /// <summary>With this bit inverted, negative counts sort first.</summary>
        private const ulong SignBit = 1UL << 63;

        public override object Read(ref ReadOnlySpan<byte> rest) => valueOf((long)(ReadNumber(tag, ref rest) ^ SignBit));

        protected override void WriteValue(object key, List<byte> bytes, KeyUse use)
        {
            // Two values of one instant are equal, so they must be one row. That leaves no room for the offset in the key.
            if (use == KeyUse.Store && key is DateTimeOffset time && time.Offset != TimeSpan.Zero)
            {
                throw new NotSupportedException("it has a DateTimeOffset whose offset would be lost. Call ToUniversalTime() on it");
            }

            WriteNumber(tag, (ulong)countOf((T)key) ^ SignBit, bytes);
        }
    }
}

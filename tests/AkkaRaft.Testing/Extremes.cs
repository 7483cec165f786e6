using FsCheck;
using FsCheck.Fluent;

namespace AkkaRaft.Testing;

/// <summary>Generators that favor the ends of a range, for the property tests of the stored formats.</summary>
public static class Extremes
{
    /// <summary>One more than a block of a snapshot holds, and more than a length of two bytes can count.</summary>
    private const int Long = (64 * 1024) + 1;

    private static readonly string[] ValidPieces =
        ["a", "Z9", " ", "\0", "\r\n", "\"", ": ", "/", "..", "ü", "日本", "😀", "\ufeff", "\uffff"];

    public static Gen<bool> Flag { get; } = Gen.Elements(false, true);

    public static Gen<long> AnyLong { get; } = Between(long.MinValue, long.MaxValue);

    public static Gen<int> AnyInt { get; } = Between(int.MinValue, int.MaxValue).Select(value => (int)value);

    public static Gen<DateTime> Utc { get; } = Between(0, DateTime.MaxValue.Ticks).Select(ticks => new DateTime(ticks, DateTimeKind.Utc));

    /// <summary>Valid Unicode, which may be empty or very long.</summary>
    public static Gen<string> Text { get; } = TextOf(ValidPieces);

    /// <summary>Like <see cref="Text"/>, but often with unpaired surrogates.</summary>
    public static Gen<string> AnyText { get; } = TextOf([.. ValidPieces, "\ud800", "\udfff", "\udc00\ud800"]);

    public static Gen<byte[]> Bytes { get; } =
        from length in Gen.Frequency((30, Gen.Elements(0, 1, 7, 8, 127, 128)), (1, Gen.Elements(Long - 2, Long - 1, Long)))
        from first in Gen.Elements(0, 1, 0x80, 0xff)
        from step in Gen.Elements(0, 37)
        select Enumerable.Range(0, length).Select(at => (byte)(first + (at * step))).ToArray();

    /// <summary>The ends of the range, their neighbors, and the numbers around each power of two.</summary>
    public static Gen<long> Between(long min, long max)
    {
        var powers =
            from shift in Enumerable.Range(0, 63)
            from offset in new[] { -1, 0, 1 }
            from sign in new[] { -1, 1 }
            select sign * ((1L << shift) + offset);
        long[] ends = [min, min + 1, max - 1, max, 0, 1, -1];
        return Gen.OneOf(Within(ends), Within(powers.Append(min)));

        Gen<long> Within(IEnumerable<long> values) => Gen.Elements(values.Where(value => value >= min && value <= max).ToArray());
    }

    /// <summary>Up to a number of items, or none.</summary>
    public static Gen<T[]> UpTo<T>(this Gen<T> items, int count) => Gen.Choose(0, count).SelectMany(length => items.ArrayOf(length));

    /// <summary>Runs assertions on generated values. The seed is fixed, so each run tries the same ones.</summary>
    public static void ForAll<T>(Gen<T> values, Action<T> assert, int count = 200) => Prop.ForAll(values.ToArbitrary(), assert)
        .Check(Config.QuickThrowOnFailure.WithReplay(46, 1_000_003).WithMaxTest(count).WithQuietOnSuccess(true));

    private static Gen<string> TextOf(string[] pieces)
    {
        var brief = Gen.Elements(pieces).UpTo(4).Select(chosen => string.Concat(chosen));
        var lengthy =
            from start in brief
            from piece in Gen.Elements(pieces)
            select start + string.Concat(Enumerable.Repeat(piece, Long / piece.Length));
        return Gen.Frequency((30, brief), (1, lengthy));
    }
}

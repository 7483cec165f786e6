using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.Tables;

namespace AkkaRaft.Tests.Tables;

/// <summary>Before format 5, a table refuses exactly the rows that d0cabea5 refuses. The outcomes here are from that build.</summary>
public sealed class EarlyRowRulesTests
{
    private static readonly DateTime Local = new(2026, 3, 1, 0, 0, 0, DateTimeKind.Local);
    private static readonly List<int> Shared = [1];

    public static TheoryData<string, object> Refused => new()
    {
        { "Row<DateTime[]>.Value[] is a local time", new Row<DateTime[]>([Local]) },
        { "would lose its comparer", new Row<Dictionary<string, int>>(IgnoringCase()) },
        { "would lose its comparer", new Row<SortedSet<string>>([]) },
        { "was never set", new Row<ImmutableArray<int>>(default) },
        { "is a HashSet<Int32>", new Row<ICollection<int>>(new HashSet<int>()) },
        { "is the same mutable object as", new Row<(List<int>, List<int>)>((Shared, Shared)) },
    };

    /// <summary>Format 5 refuses these. A log that has stored one must still replay.</summary>
    public static TheoryData<object> Changed =>
    [
        new Row<IReadOnlyDictionary<string, int>>(IgnoringCase().AsReadOnly()),
        new Row<(IReadOnlyList<int>, List<int>)>((Shared, Shared)),
        new Row<Stamp>(new Stamp(Local)),
    ];

    [Theory]
    [MemberData(nameof(Refused))]
    public void A_row_that_the_former_build_refuses_is_refused_during_an_upgrade(string reason, object row) =>
        Assert.Contains(reason, Assert.Throws<SerializationException>(() => Encode(row, isEarly: true)).Message);

    [Theory]
    [MemberData(nameof(Changed))]
    public void A_row_that_the_former_build_accepts_is_refused_only_from_format_5_on(object row)
    {
        Assert.NotEmpty(Encode(row, isEarly: true));
        Assert.Throws<SerializationException>(() => Encode(row, isEarly: false));
    }

    [Fact]
    public void An_ordinary_row_is_the_same_in_both_formats()
    {
        var row = new Row<Dictionary<string, List<DateTime>>>(new() { ["a"] = [DateTime.UnixEpoch], ["b"] = [] });

        Assert.Equal(Encode(row, isEarly: false), Encode(row, isEarly: true));
    }

    private static byte[] Encode(object row, bool isEarly) =>
        new ValueCodec("rows", row.GetType()).Encode([1], row, isEarly).Content.ToArray();

    private static Dictionary<string, int> IgnoringCase() => new(StringComparer.OrdinalIgnoreCase) { ["Ann"] = 7 };

    private sealed record Row<T>(T Value);

    [JsonConverter(typeof(StampConverter))]
    private sealed record Stamp(DateTime At);

    private sealed class StampConverter : JsonConverter<Stamp>
    {
        public override Stamp Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(new DateTime(reader.GetInt64(), DateTimeKind.Utc));

        public override void Write(Utf8JsonWriter writer, Stamp value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.At.Ticks);
    }
}

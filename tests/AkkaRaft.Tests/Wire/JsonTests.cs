using System.Collections.Frozen;
using System.Collections.Immutable;
using System.IO.Compression;
using System.Numerics;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.Tests.Server.Applying;
using AkkaRaft.Tests.Wire.RoundTrips;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tests.Wire;

/// <summary>What System.Text.Json would change silently either comes back unchanged, or is refused.</summary>
public sealed partial class JsonTests
{
    [Theory]
    [InlineData(typeof(Box<object>), "Box<Object>.Value cannot be stored as JSON: an object is read back as a JsonElement")]
    [InlineData(typeof(List<BigInteger>), "would be lost")]
    [InlineData(typeof(PriorityQueue<int, int>), "would be lost")]
    [InlineData(typeof(FrozenSet<int>), "FrozenSet<Int32> cannot be stored")]
    [InlineData(typeof(Dictionary<Box<int>, int>), "cannot be a key")]
    [InlineData(typeof(Box<IDisposable>), "must list its types")]
    [InlineData(typeof(Box<Action>), "does not support Action")]
    [InlineData(typeof(PrivateSetter), "PrivateSetter.Count would be lost")]
    public void A_type_that_would_change_is_refused(Type type, string error) =>
        Assert.Contains(error, Assert.Throws<SerializationException>(() => JsonShape.Check(type)).Message);

    [Fact]
    public void Values_come_back_unchanged()
    {
        Assert.Equal((1, "a"), Copy((1, "a")));
        Assert.Equal(KeyValuePair.Create(1, 2), Copy(KeyValuePair.Create(1, 2)));
        Assert.Equal(double.PositiveInfinity, Copy(double.PositiveInfinity));
        Assert.Equal("0.00", $"{Copy(new Grown(1, 0.00m)).Fee}");
        Assert.Equal(new Grown(1, 2, DayOfWeek.Sunday, null), Copy(new Grown(1, 2, DayOfWeek.Sunday, null)));
        Assert.Equal([1, 2], Copy(ImmutableQueue.Create(1, 2)));
        Assert.Equal(DateTimeKind.Utc, Copy(new Dictionary<DateTime, int> { [DateTime.Now] = 1 }).Keys.Single().Kind);
        Assert.Equal("\"Monday\"", JsonSerializer.Serialize(DayOfWeek.Monday, RaftJson.Commands));
        Assert.Throws<EncoderFallbackException>(() => JsonSerializer.Serialize("\ud800", RaftJson.Commands));
        Assert.Throws<JsonException>(() => Copy<Box<int>>(new LargerBox(1, 2)));
    }

    [Fact]
    public void Sorted_strings_come_back_in_ordinal_order_and_other_comparers_are_refused()
    {
        var map = Copy(ImmutableSortedDictionary.Create<string, Box<int>>(StringComparer.Ordinal).Add("a", new(1)).Add("B", new(2)));

        Assert.Equal((StringComparer.Ordinal, 2), (map.KeyComparer, map["B"].Value));
        Assert.Same(StringComparer.Ordinal, Copy(new SortedSet<string>(["a"], StringComparer.Ordinal)).Comparer);
        Assert.Contains("comparer", HeldState.RefusalOf(new SortedSet<string>()));
        Assert.Contains("comparer", HeldState.RefusalOf(new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase)));
    }

    [Fact]
    public void Old_code_reads_a_value_until_a_new_member_is_used()
    {
        Assert.Equal(new Box<int>(1), ReadAs<Box<int>>(new Grown(1)));
        Assert.Equal(new Grown(1), ReadAs<Grown>(new Box<int>(1)));
        Assert.Equal(Digest(new Box<int>(1)), Digest(new Grown(1)));
        Assert.NotEqual(Digest(new Grown(1)), Digest(new Grown(1, Note: null)));
        Assert.Throws<JsonException>(() => ReadAs<Box<int>>(new Grown(1, Fee: 2)));
    }

    [Fact]
    public void A_digest_ignores_the_order_of_dictionaries_and_sets_but_not_of_lists()
    {
        Assert.Equal(Digest(Map(("a", 1.1m), ("b", 2))), Digest(Map(("b", 2), ("a", 1.10m))));
        Assert.Equal(Digest<HashSet<int>>([1, 2]), Digest<HashSet<int>>([2, 1]));
        Assert.NotEqual(Digest(Map(("a", 1), ("b", 2))), Digest(Map(("a", 2), ("b", 1))));
        Assert.NotEqual(Digest(Map(("a", 0))), Digest(Map()));
        Assert.NotEqual(Digest<List<int>>([1, 2]), Digest<List<int>>([2, 1]));
        Assert.NotEqual(Digest<LedgerCommand>(new Close("a")), Digest<LedgerCommand>(new Divide("a", 0)));

        static Dictionary<string, decimal> Map(params (string, decimal)[] entries) => entries.ToDictionary();
    }

    [Theory]
    [InlineData("""{"a":[1,2],"b":3}""", """{"b":3,"a":[2,1]}""", """{"b":[1,2],"a":3}""")]
    [InlineData("[a=3216;b=1;", "[b=1;a=3216;", "[a=2838;b=1;")]
    public void The_digest_of_a_users_snapshot_ignores_order(string snapshot, string reordered, string different)
    {
        Assert.Equal(Of(snapshot), Of(reordered));
        Assert.NotEqual(Of(snapshot), Of(different));
        Assert.Equal(Of(snapshot), BytesDigest.Of(target =>
        {
            using var compressed = new GZipStream(target, CompressionLevel.Fastest);
            compressed.Write(Encoding.UTF8.GetBytes(reordered));
        }));

        static UInt128 Of(string text) => BytesDigest.Of(target => target.Write(Encoding.UTF8.GetBytes(text)));
    }

    [Fact]
    public void Only_a_state_that_can_change_in_place_is_copied_for_a_snapshot()
    {
        Assert.False(JsonShape.Check(typeof(Box<ImmutableDictionary<string, Grown>>)).IsMutable);
        Assert.True(JsonShape.Check(typeof(Box<ImmutableList<List<int>>>)).IsMutable);
    }

    [Fact]
    public void Generated_metadata_is_used_and_does_not_turn_a_missing_member_into_zero()
    {
        RaftJson.AddContext(Context.Default);

        Assert.Equal(new Generated(1) { Limit = 2 }, Copy(new Generated(1) { Limit = 2 }));
        Assert.Same(Context.Default, RaftJson.Commands.GetTypeInfo(typeof(Generated)).OriginatingResolver);
        Assert.Throws<JsonException>(() => ReadAs<Generated>(new Box<int>(1)));
    }

    private static UInt128 Digest<T>(T value) => ValueDigest.Of(value, typeof(T));

    private static T ReadAs<T>(object value) => JsonSerializer.Deserialize<T>(JsonSerializer.Serialize(value, RaftJson.Commands), RaftJson.Commands)!;

    private static T Copy<T>(T value)
    {
        JsonShape.Check(typeof(T));
        var copy = JsonSerializer.Deserialize<T>(JsonSerializer.Serialize(value, RaftJson.States), RaftJson.States)!;
        Assert.Equal(Digest(value), Digest(copy));
        return copy;
    }

    private record Box<T>(T Value);

    private sealed record LargerBox(int Value, int More) : Box<int>(Value);

    private sealed record Grown(int Value, decimal Fee = 0, DayOfWeek? Day = DayOfWeek.Monday, string? Note = "none")
    {
        public decimal Total => Value + Fee;
    }

    private sealed class PrivateSetter
    {
        public int Count { get; private set; }
    }

    internal sealed record Generated(int Value)
    {
        public int Limit { get; init; } = 7;
    }

    [JsonSerializable(typeof(Generated))]
    private sealed partial class Context : JsonSerializerContext;
}

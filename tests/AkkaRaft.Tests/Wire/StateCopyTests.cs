using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.Tests.Wire.RoundTrips;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tests.Wire;

/// <summary>The shortcuts that keep the cost of a snapshot, a check and a digest away from commands.</summary>
public sealed class StateCopyTests
{
    [Fact]
    public void A_copy_does_not_change_with_the_state_at_any_level()
    {
        var hall = new Hall(new() { [1] = new Row { Free = [1, 2], Prices = [3m] } }, [new Row { Name = "box" }], ["ann"], new([7]));
        var before = JsonOf(hall);

        Assert.True(StateCopy.TryCopy(hall, out var copy));
        hall.Rows[1].Free.Add(3);
        hall.Rows[1].Prices![0] = 4m;
        hall.Rows[1].Name = "first";
        hall.Rows.Add(2, new Row());
        hall.Boxes[0].Name = "loge";
        hall.Guests.Add("bob");
        hall.Waiting.Numbers.Clear();

        Assert.Equal(before, JsonOf(copy));
    }

    [Fact]
    public void Immutable_parts_are_shared()
    {
        var seats = new Dictionary<int, Seat> { [1] = new("ann") };
        var frozen = seats.ToImmutableDictionary();

        Assert.True(StateCopy.TryCopy(seats, out var copy));
        Assert.True(StateCopy.TryCopy(frozen, out var same));

        Assert.NotSame(seats, copy);
        Assert.Same(seats[1], copy[1]);
        Assert.Same(frozen, same);
    }

    [Fact]
    public void What_cannot_be_copied_safely_is_left_to_the_serializer()
    {
        Assert.False(StateCopy.TryCopy(new Tree([]), out _));
        Assert.False(StateCopy.TryCopy(new WithCache(), out _));
        Assert.False(StateCopy.TryCopy(new List<Row> { new BackRow() }, out _));
        Assert.False(StateCopy.TryCopy(ImmutableList.Create(new Row()), out _));
        Assert.False(StateCopy.TryCopy<IReadOnlyList<int>>(new List<int> { 1 }, out _));
    }

    [Fact]
    public void A_part_that_only_looks_immutable_is_never_shared_with_the_copy()
    {
        Assert.False(StateCopy.TryCopy(new Tally([1]), out _));
        Assert.False(StateCopy.TryCopy(new List<Tally> { new([1]) }, out _));
        Assert.False(StateCopy.TryCopy(new Dictionary<int, Memory<byte>> { [1] = new byte[1] }, out _));
        Assert.False(StateCopy.TryCopy(Tuple.Create(new Memory<int>([1])), out _));
    }

    [Fact]
    public void A_check_finds_an_object_with_a_private_list_in_two_places()
    {
        var tally = new Tally([1]);
        var state = ImmutableList.Create(tally, tally);

        Assert.Contains("is the same mutable object as", HeldState.RefusalOf(state));
    }

    [Fact]
    public void A_check_still_visits_immutable_items_that_can_have_a_problem()
    {
        var bookings = ImmutableList.Create(new Booking(new Seat("ann"), new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Local)));

        Assert.Contains("is a local time", HeldState.RefusalOf(bookings));
    }

    [Theory]
    [InlineData(7, "7")]
    [InlineData(long.MinValue, "-9223372036854775808")]
    public void An_integer_has_the_digest_of_its_json_as_in_earlier_versions(object number, string json) =>
        Assert.Equal(XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(json)), ValueDigest.Of(number, number.GetType()));

    private static string JsonOf<T>(T state) => JsonSerializer.Serialize(state, RaftJson.States);

    private sealed record Seat(string Holder);

    private sealed record Booking(Seat Seat, DateTime At);

    private sealed record Hall(Dictionary<int, Row> Rows, List<Row> Boxes, HashSet<string> Guests, Line Waiting);

    private readonly record struct Line(List<int> Numbers);

    private sealed record Tree(List<Tree> Children);

    private sealed class Tally(ImmutableArray<long> amounts)
    {
        private readonly List<long> _amounts = [.. amounts];

        public ImmutableArray<long> Amounts => [.. _amounts];
    }

    private class Row
    {
        public string Name { get; set; } = "";

        public List<int> Free { get; init; } = [];

        public decimal[]? Prices { get; init; }
    }

    private sealed class BackRow : Row;

    private sealed class WithCache
    {
        [JsonIgnore]
        public List<int> Cache { get; } = [];

        public int Count { get; set; }
    }
}

using System.Collections.Immutable;
using System.Runtime.Serialization;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tests.Wire.RoundTrips;

/// <summary>A server keeps the snapshot of a plain state without reading it, so each such state must be readable.</summary>
public sealed class ProvenStateTests
{
    [Flags]
    private enum Rights : ulong
    {
        Read = 1,
        All = ulong.MaxValue,
    }

    [Fact]
    public void Extreme_keys_and_values_come_back()
    {
        AssertProven("", "$type", "$id", "\ud800", "\udc00", "\uffffutf16:00", "\0", "a", "A");
        AssertProven(double.NaN, double.NegativeInfinity, double.Epsilon, double.MaxValue, -0.0);
        AssertProven(float.NaN, float.PositiveInfinity, float.Epsilon, float.MinValue);
        AssertProven(decimal.MinValue, decimal.MaxValue, 1e-28m);
        AssertProven(long.MinValue, long.MaxValue);
        AssertProven(ulong.MaxValue);
        AssertProven(true, false);
        AssertProven(Rights.Read, Rights.All, (Rights)0, (Rights)6);
        AssertProven(DayOfWeek.Monday, (DayOfWeek)(-1));
        AssertProven(Guid.Empty, Guid.AllBitsSet);
        AssertProven(TimeSpan.MinValue, TimeSpan.MaxValue);
        AssertProven(DateOnly.MinValue, DateOnly.MaxValue);
        AssertProven(TimeOnly.MinValue, TimeOnly.MaxValue);
        AssertProven(DateTimeOffset.MinValue, DateTimeOffset.MaxValue, DateTimeOffset.MinValue.ToOffset(TimeSpan.FromHours(1)).AddTicks(1));
    }

    [Fact]
    public void Null_comes_back_where_the_type_allows_none()
    {
        var state = ImmutableList.Create(new Seat(null!), null!);

        Assert.False(NeedsReadBack(state));
        Assert.Equal(state, HeldState.ThroughSnapshot(state));
    }

    [Fact]
    public void The_deepest_state_that_is_kept_can_be_restored()
    {
        var deepest = Chain(DeepStack.MaxDepth - 1);

        Assert.False(NeedsReadBack(deepest));
        Assert.IsType<Link>(HeldState.ThroughSnapshot(deepest));
        Assert.Throws<SerializationException>(() => HeldState.Verified(new Link(0, deepest)));
    }

    [Fact]
    public void One_initializer_with_code_has_the_state_read_back() => Assert.True(NeedsReadBack(ImmutableList.Create(new Named())));

    private static void AssertProven<T>(params T[] values)
        where T : notnull
    {
        var state = values.ToImmutableDictionary(value => value, value => value);

        Assert.False(NeedsReadBack(state));
        Assert.Equal(state, (ImmutableDictionary<T, T>)HeldState.ThroughSnapshot(state));
    }

    private static bool NeedsReadBack<T>(T state) => StateJson.FingerprintOf(state, typeof(T)).NeedsReadBack;

    private static Link Chain(int length) => Enumerable.Range(1, length - 1).Aggregate(new Link(0), (next, id) => new Link(id, next));

    private sealed record Seat(string Holder);

    private sealed record Link(int Id, Link? Next = null);

    private sealed record Named
    {
        public string Name { get; init; } = "none";
    }
}

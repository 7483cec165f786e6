using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.TypedHost;

internal sealed record Seat(string Holder, long Version);

[JsonDerivedType(typeof(Reserve), "reserve"), JsonDerivedType(typeof(ReserveForParty), "party")]
internal abstract record SeatCommand;

/// <summary>Replaces one seat, and returns how often it has been reserved.</summary>
internal record Reserve(int Number, string Holder) : SeatCommand, IReturns<long>;

/// <summary>Does the same, and also carries a list. The state machines ignore that, so only its way to them is measured.</summary>
internal sealed record ReserveForParty(int Number, string Holder, List<Guest> Party) : Reserve(Number, Holder);

internal sealed record Guest(int Id, string Name, decimal Price, DateTime Booked);

[JsonDerivedType(typeof(CountSeats), "count")]
internal abstract record SeatQuery;

internal sealed record CountSeats : SeatQuery, IReturns<int>;

internal sealed class ImmutableSeats() : StateMachine<ImmutableDictionary<int, Seat>, SeatCommand, SeatQuery>([])
{
    public override (ImmutableDictionary<int, Seat> State, object? Result) Apply(ImmutableDictionary<int, Seat> state, SeatCommand command)
    {
        var (number, holder) = (Reserve)command;
        var version = (state.GetValueOrDefault(number)?.Version ?? 0) + 1;
        return (state.SetItem(number, new Seat(holder, version)), version);
    }

    public override object? Query(ImmutableDictionary<int, Seat> state, SeatQuery query) => state.Count;
}

internal sealed class MutableSeats() : StateMachine<Dictionary<int, Seat>, SeatCommand, SeatQuery>([])
{
    public override (Dictionary<int, Seat> State, object? Result) Apply(Dictionary<int, Seat> state, SeatCommand command)
    {
        var (number, holder) = (Reserve)command;
        var version = (state.GetValueOrDefault(number)?.Version ?? 0) + 1;
        state[number] = new Seat(holder, version);
        return (state, version);
    }

    public override object? Query(Dictionary<int, Seat> state, SeatQuery query) => state.Count;
}

/// <summary>The seats in a table. The state counts them.</summary>
internal sealed class TableSeats() : StateMachine<int, SeatCommand, SeatQuery>(0)
{
    private static readonly Table<int, Seat> Seats = new("seats");

    public override (int State, object? Result) Apply(int count, SeatCommand command)
    {
        var (number, holder) = (Reserve)command;
        var seats = Open(Seats);
        var version = (seats.Get(number)?.Version ?? 0) + 1;
        seats.Set(number, new Seat(holder, version));
        return (version == 1 ? count + 1 : count, version);
    }

    public override object? Query(int count, SeatQuery query) => count;
}

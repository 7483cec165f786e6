using System.Text.Json.Serialization;
using AkkaRaft;
using Hall = System.Collections.Immutable.ImmutableDictionary<string, Reservation>;

[JsonDerivedType(typeof(Hold), "hold"), JsonDerivedType(typeof(Release), "release"), JsonDerivedType(typeof(Book), "book")]
public abstract record SeatCommand(string Seat) : IReturns<bool>;
public sealed record Release(string Seat) : SeatCommand(Seat);
public sealed record Book(string Seat, string Guest) : SeatCommand(Seat);
public sealed record Hold(string Seat, string Guest) : SeatCommand(Seat)
{
    public int Seconds { get; init; } = 600;
}

[JsonDerivedType(typeof(SeatHeld), "held"), JsonDerivedType(typeof(SeatReleased), "released")]
[JsonDerivedType(typeof(SeatBooked), "booked")]
public abstract record SeatEvent(string Seat);
public sealed record SeatHeld(string Seat, string Guest, DateTimeOffset At) : SeatEvent(Seat);
public sealed record SeatReleased(string Seat) : SeatEvent(Seat);
public sealed record SeatBooked(string Seat, string Guest) : SeatEvent(Seat);

[JsonDerivedType(typeof(Reservations), "reservations")]
public abstract record SeatQuery;
public sealed record Reservations : SeatQuery, IReturns<Hall>;
public sealed record Reservation(string Guest, bool IsBooked);

public sealed class Seats() : StateMachine<Hall, SeatCommand, SeatQuery>(Hall.Empty)
{
    public override Acceptance Accepts(SeatCommand command) =>
        command is Hold { Seconds: < 1 or > 600 } ? Acceptance.No("a hold lasts from 1 to 600 seconds") : Acceptance.Yes;

    public override (Hall State, object? Result) Apply(Hall state, SeatCommand command)
    {
        var current = state.GetValueOrDefault(command.Seat);
        switch (command)
        {
            case Hold(var seat, var guest) hold when current is null:
                Timers.StartSingleTimer($"hold/{seat}", new Release(seat), TimeSpan.FromSeconds(hold.Seconds));
                Publish(new SeatHeld(seat, guest, Now));
                return (state.Add(seat, new Reservation(guest, IsBooked: false)), true);
            case Book(var seat, var guest) when current is { IsBooked: false } && current.Guest == guest:
                Timers.Cancel($"hold/{seat}");
                Publish(new SeatBooked(seat, guest));
                return (state.SetItem(seat, current with { IsBooked = true }), true);
            case Release(var seat) when current is { IsBooked: false }:
                Timers.Cancel($"hold/{seat}");
                Publish(new SeatReleased(seat));
                return (state.Remove(seat), true);
            default:
                return (state, false);
        }
    }

    public override object? Query(Hall state, SeatQuery query) => state;
}

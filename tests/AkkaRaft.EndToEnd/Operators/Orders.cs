using System.Text.Json.Serialization;

namespace AkkaRaft.EndToEnd.Operators;

[JsonDerivedType(typeof(Place), "place")]
[JsonDerivedType(typeof(Snooze), "snooze")]
[JsonDerivedType(typeof(Remind), "remind")]
[JsonDerivedType(typeof(Explode), "explode")]
public abstract record OrderCommand;

/// <summary>Adds items, and publishes <see cref="Placed"/>.</summary>
public sealed record Place(int Items) : OrderCommand;

/// <summary>Starts a timer that is due at once.</summary>
public sealed record Snooze(OrderCommand Then) : OrderCommand;

public sealed record Remind : OrderCommand;

public sealed record Explode : OrderCommand;

[JsonDerivedType(typeof(CountItems), "count")]
public abstract record OrderQuery;

public sealed record CountItems : OrderQuery, IReturns<int>;

[JsonDerivedType(typeof(Placed), "placed")]
public abstract record OrderEvent;

public sealed record Placed : OrderEvent;

/// <summary>A number of items, with everything that can need an operator.</summary>
public class Orders(Action explode) : StateMachine<int, OrderCommand, OrderQuery>(0)
{
    /// <summary>Added to each order: a rule that changes without a version.</summary>
    public int Bonus { get; set; }

    public override (int, object?) Apply(int state, OrderCommand command)
    {
        switch (command)
        {
            case Place place:
                Publish(new Placed());
                return (state + place.Items + Bonus, null);
            case Snooze snooze:
                Timers.StartSingleTimer(snooze.Then.GetType().Name, snooze.Then, TimeSpan.Zero);
                break;
            case Explode:
                explode();
                break;
        }

        return (state, null);
    }

    public override object? Query(int state, OrderQuery query) => state;
}

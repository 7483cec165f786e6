using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace AkkaRaft.Sharding.Tests;

[JsonDerivedType(typeof(Place), "place"), JsonDerivedType(typeof(Remind), "remind"), JsonDerivedType(typeof(Close), "close")]
[JsonDerivedType(typeof(Look), "look")]
public abstract record OrderCommand;

/// <summary>Adds an item, and starts two timers. The result is the order's id.</summary>
public sealed record Place(string Item) : OrderCommand, IReturns<string>;

/// <summary>Only starts a timer, which sends <c>Command</c>.</summary>
public sealed record Remind(OrderCommand Command, TimeSpan Delay) : OrderCommand;

/// <summary>Deletes the order, and then starts one more timer. The result is the order's id.</summary>
public sealed record Close(bool Throws = false) : OrderCommand, IReturns<string>;

/// <summary>Publishes an event, and returns an equal copy of the state.</summary>
public sealed record Look : OrderCommand;

[JsonDerivedType(typeof(Describe), "describe")]
public abstract record OrderQuery;

public sealed record Describe(bool Deletes = false) : OrderQuery, IReturns<string>;

[JsonDerivedType(typeof(OrderEvent), "order")]
public record OrderEvent(string What);

public sealed record OrderState(ImmutableList<string> Items);

/// <summary>An entity that knows its id and deletes itself.</summary>
public class Order() : StateMachine<OrderState, OrderCommand, OrderQuery>(new OrderState([]))
{
    public static readonly TimeSpan Day = TimeSpan.FromDays(1);

    public override (OrderState State, object? Result) Apply(OrderState state, OrderCommand command)
    {
        switch (command)
        {
            case Place(var item):
                Timers.StartSingleTimer("once", new Place("late"), Day);
                Timers.StartPeriodicTimer("daily", new Place("daily"), Day);
                Publish(new OrderEvent("placed"));
                return (new OrderState(state.Items.Add(item)), EntityId);
            case Remind(var later, var delay):
                Timers.StartSingleTimer("remind", later, delay);
                return (state, null);
            case Close(var throws):
                DeleteEntity();
                Timers.StartSingleTimer("after", new Place("after"), Day);
                Publish(new OrderEvent("closed"));
                return throws ? throw new OverflowException() : (state, EntityId);
            default:
                Publish(new OrderEvent("seen"));
                return (new OrderState(state.Items.Add("x").Remove("x")), null);
        }
    }

    public override object? Query(OrderState state, OrderQuery query)
    {
        if (query is Describe(Deletes: true))
        {
            DeleteEntity();
        }

        return $"{EntityId}: {string.Join(", ", state.Items)}";
    }
}

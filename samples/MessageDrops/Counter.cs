using System.Text.Json.Serialization;
using AkkaRaft;

namespace MessageDrops;

/// <summary>The state machine under test: a number that starts at 0.</summary>
public sealed class Counter() : StateMachine<int, CounterCommand, CounterQuery>(0)
{
    public override (int, object?) Apply(int total, CounterCommand command) => command switch
    {
        Add add => (total + add.Amount, total + add.Amount),
        _ => (total, null),
    };

    public override object? Query(int total, CounterQuery query) => total;
}

[JsonDerivedType(typeof(Add), "add")]
public abstract record CounterCommand;

/// <summary>Adds to the counter, and returns the new total.</summary>
public sealed record Add(int Amount) : CounterCommand, IReturns<int>;

[JsonDerivedType(typeof(Total), "total")]
public abstract record CounterQuery;

/// <summary>Asks for the total.</summary>
public sealed record Total : CounterQuery, IReturns<int>;

using System.Text.Json.Serialization;
using AkkaRaft;

// The names are stored in the log, so they are permanent.
[JsonDerivedType(typeof(Add), "add")]
public abstract record CounterCommand;

/// <summary>Adds to the counter, and returns its new value.</summary>
public sealed record Add(long Amount) : CounterCommand, IReturns<long>;

[JsonDerivedType(typeof(Read), "read")]
public abstract record CounterQuery;

public sealed record Read : CounterQuery, IReturns<long>;

/// <summary>Each node applies the same commands in the same order. So do not read a clock or call a service here.</summary>
public sealed class Counter() : StateMachine<long, CounterCommand, CounterQuery>(0)
{
    public override (long State, object? Result) Apply(long state, CounterCommand command) => command switch
    {
        Add add => checked((state + add.Amount, state + add.Amount)),
        _ => throw new ArgumentException($"{command} is not a command of the counter."),
    };

    public override object? Query(long state, CounterQuery query) => state;
}

using System.Text.Json.Serialization;
using AkkaRaft;

namespace HoconCounter;

[JsonDerivedType(typeof(Add), "add")]
public abstract record CounterCommand;

/// <summary>Adds to the counter, and returns the new value.</summary>
public sealed record Add(long Amount) : CounterCommand, IReturns<long>;

[JsonDerivedType(typeof(Read), "read")]
public abstract record CounterQuery;

public sealed record Read : CounterQuery, IReturns<long>;

/// <summary>A number that starts at 0. Its snapshots and backups need no code.</summary>
public sealed class Counter() : StateMachine<long, CounterCommand, CounterQuery>(0)
{
    public override (long State, object? Result) Apply(long state, CounterCommand command) =>
        command is Add(var amount) ? (state + amount, state + amount) : (state, null);

    public override object? Query(long state, CounterQuery query) => state;
}

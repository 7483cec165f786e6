using System.Text.Json.Serialization;

namespace AkkaRaft.RegionHost;

[JsonDerivedType(typeof(Increment), "increment"), JsonDerivedType(typeof(Hang), "hang"), JsonDerivedType(typeof(Echo), "echo")]
public abstract record CounterCommand;

public sealed record Increment : CounterCommand, IReturns<long>;

public sealed record Hang : CounterCommand;

public sealed record Echo(string Text) : CounterCommand, IReturns<string>;

[JsonDerivedType(typeof(Count), "count")]
public abstract record CounterQuery;

public sealed record Count : CounterQuery, IReturns<long>;

/// <summary>An entity whose results show a command that was lost or applied twice.</summary>
public sealed class Counter() : StateMachine<long, CounterCommand, CounterQuery>(0)
{
    public const int HangingGroup = 0;

    internal static ManualResetEventSlim Released { get; } = new(initialState: true);

    internal static int ApplyWaitMilliseconds { get; set; }

    public override (long State, object? Result) Apply(long state, CounterCommand command)
    {
        if (command is Hang)
        {
            Released.Wait();
            return (state, null);
        }

        if (command is Echo echo)
        {
            return (state, echo.Text);
        }

        if (ApplyWaitMilliseconds > 0)
        {
            Thread.Sleep(ApplyWaitMilliseconds);
        }

        return (state + 1, state + 1);
    }

    public override object? Query(long state, CounterQuery query) => state;
}

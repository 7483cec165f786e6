using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.Overload;

[JsonDerivedType(typeof(Sleep), "sleep")]
internal abstract record SleeperRequest;

/// <summary>A command or a query that takes this long.</summary>
internal sealed record Sleep(int Milliseconds) : SleeperRequest, IReturns<long>;

/// <summary>Counts its commands. It sleeps instead of computing, so its capacity is the same on any machine.</summary>
internal sealed class Sleeper() : StateMachine<long, SleeperRequest, SleeperRequest>(0)
{
    public override (long State, object? Result) Apply(long state, SleeperRequest command)
    {
        Thread.Sleep(((Sleep)command).Milliseconds);
        return (state + 1, state + 1);
    }

    public override object? Query(long state, SleeperRequest query)
    {
        Thread.Sleep(((Sleep)query).Milliseconds);
        return state;
    }
}

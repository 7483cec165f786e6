using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.Sharding;

/// <summary>The Raft state machine that <c>sharding</c> probes. It counts its commands.</summary>
internal sealed class Counter() : StateMachine<long, CounterCommand, string>(0)
{
    public override (long, object?) Apply(long count, CounterCommand command) => (count + 1, count + 1);

    public override object? Query(long count, string query) => count;
}

[JsonDerivedType(typeof(Increment), "increment")]
internal abstract record CounterCommand;

internal sealed record Increment : CounterCommand, IReturns<long>;

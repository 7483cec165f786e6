using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.Overload;

[JsonDerivedType(typeof(Sleep), "sleep")]
[JsonDerivedType(typeof(Hang), "hang")]
internal abstract record SleeperRequest;

/// <summary>A command or a query that takes this long.</summary>
/// <remarks>It takes twice as long until <see cref="Environment.TickCount64"/> reaches <c>SlowUntil</c>.</remarks>
internal sealed record Sleep(int Milliseconds, long SlowUntil = 0) : SleeperRequest, IReturns<long>;

/// <summary>A command that never returns in one process, and is quick in all others.</summary>
internal sealed record Hang(int ProcessId) : SleeperRequest, IReturns<long>;

/// <summary>Counts its commands. It sleeps instead of computing, so its capacity is the same on any machine.</summary>
internal sealed class Sleeper() : StateMachine<long, SleeperRequest, SleeperRequest>(0)
{
    public override (long State, object? Result) Apply(long state, SleeperRequest command)
    {
        Thread.Sleep(MillisecondsOf(command));
        return (state + 1, state + 1);
    }

    public override object? Query(long state, SleeperRequest query)
    {
        Thread.Sleep(MillisecondsOf(query));
        return state;
    }

    private static int MillisecondsOf(SleeperRequest request) => request switch
    {
        Sleep sleep when Environment.TickCount64 < sleep.SlowUntil => 2 * sleep.Milliseconds,
        Sleep sleep => sleep.Milliseconds,
        Hang hang when hang.ProcessId == Environment.ProcessId => Timeout.Infinite,
        _ => 0,
    };
}

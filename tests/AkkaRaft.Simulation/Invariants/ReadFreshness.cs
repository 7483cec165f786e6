using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>
/// A linearizable answer has everything that was committed when it was asked for, a stale one what was committed a given time before, and
/// one at an index has that entry. Every answer comes from a state that has what the core says it must see.
/// </summary>
internal sealed class ReadFreshness : Invariant
{
    public void OnServe(SimulatedServer server, Attempt attempt, Serve serve)
    {
        var index = server.StateMachine.LastIndex;
        Require(index >= serve.ReadIndex.Value, server, $"its state ends at entry {index}, and the read needs {serve.ReadIndex}");
        var maxAge = attempt.Consistency == ReadConsistency.Stale ? attempt.MaxAge : TimeSpan.Zero;
        var needed = attempt.Consistency is ReadConsistency.AtIndex or ReadConsistency.Local
            ? attempt.AtIndex
            : attempt.MustSee ?? Ledger.LastIndexAt(attempt.AskedAt - maxAge.Ticks);
        Require(index >= needed, server, $"{attempt}, {attempt.Consistency}, is answered from entry {index}, and needs {needed}");
    }
}

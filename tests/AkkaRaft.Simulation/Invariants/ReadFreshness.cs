using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>
/// A linearizable read sees everything that was committed when it was sent. A stale read sees what was committed a given time earlier, and
/// a read at an index sees that entry. Every answer comes from a state that includes what the core says it must see.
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

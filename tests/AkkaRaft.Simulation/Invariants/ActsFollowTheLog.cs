using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// Time, timers and events are the same on all servers, and are what <see cref="ExpectedActs"/> derives from the log: time never goes back,
/// a timer fires once and only when it is due and active, a periodic timer does not catch up, and a failed command has no effect.
/// </summary>
/// <remarks>A decision comes later in the log than its entry. So states are compared at once, but judged only at the end.</remarks>
internal sealed class ActsFollowTheLog : Invariant
{
    private readonly Dictionary<(long Index, ulong Lineage), Observed> _observed = [];

    /// <summary>Available once the run is over.</summary>
    public ExpectedActs? Expected { get; private set; }

    public override void AfterApply(SimulatedServer server, LogEntry entry)
    {
        if (World.Acting is null)
        {
            return;
        }

        var machine = server.StateMachine;
        var own = new Observed(server, machine.Facts, machine.State.Context.Digest);
        var key = (entry.Index.Value, machine.Lineage);
        _observed.TryAdd(key, own);
        var (other, facts, digest) = _observed[key];
        var isSame = facts == own.Facts && digest == own.Digest;
        Require(isSame, server, $"after entry {entry.Index} it has {own.Facts}; {other.Id} had {facts}");

        // A server may apply a command before it learns that it is skipped, but it must have undone that by the time of the decision.
        if (entry.Payload is SkipEntry { Skipped.Value: var skipped } && Ledger.Skips[skipped] == entry.Index)
        {
            var isUndone = !machine.Succeeded.Exists(index => index.Value == skipped);
            Require(isUndone, server, $"it applies the decision {entry.Index}, and has not skipped entry {skipped}");
        }
    }

    public override void AtEnd()
    {
        if (World.Acting is null)
        {
            return;
        }

        Expected = new ExpectedActs(World, Ledger, World.RefusedBySession.Contains);
        foreach (var (key, expected) in Expected.States)
        {
            if (_observed.TryGetValue(key, out var observed))
            {
                Require(
                    observed.Facts == expected, observed.Server, $"after entry {key.Index} it had {observed.Facts}, and not {expected}");
            }
        }
    }

    private readonly record struct Observed(SimulatedServer Server, ActingFacts Facts, ulong Digest);
}

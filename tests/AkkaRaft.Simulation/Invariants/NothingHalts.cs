using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// A command that throws halts a state machine only for a reason that the guide names. Either the entry has been applied
/// before, or a former leader with another build cannot say what it did. So nothing halts if all servers run the same deterministic code,
/// not even for a moment. In a rolling deployment, only an old build can fail at an entry that has been applied.
/// </summary>
internal sealed class NothingHalts : Invariant
{
    public void OnHalted(SimulatedServer server, StateMachineHalted halt)
    {
        World.Statistics.MayHaveSucceeded += halt.Reason == HaltReason.CannotSkip ? 0 : 1;
        Require(!World.FailsCommands || MayHalt(server, halt), server, $"it halts at entry {halt.Failure.Index} ({halt.Reason})");
    }

    private bool MayHalt(SimulatedServer server, StateMachineHalted halt) => halt.Reason switch
    {
        HaltReason.WasApplied => MayFailAtApplied(server, halt.Failure.Index),

        // A halt is announced again when more members have failed.
        HaltReason.LeaderUnheard when server.HaltedAt is not null => true,
        HaltReason.LeaderUnheard => server.IsLeader && LeadersSince(server, halt.Failure.Index).Any(leader => CannotTell(server, leader)),
        _ => false,
    };

    private bool MayFailAtApplied(SimulatedServer server, LogIndex index) => World.Acting!.Changes switch
    {
        CodeChanges.Never => false,
        CodeChanges.RollingUpgrade when server.Build == World.LatestBuild => false,
        _ => World.Histories.Successes.ContainsKey(Ledger.EntryAt(index.Value)),
    };

    /// <summary>Whether a former leader ran another build, and has forgotten what it did, was removed, or is unreachable.</summary>
    private bool CannotTell(SimulatedServer server, NoOp leader) =>
        leader.LeaderBuildId != server.Build.Number && !History.Invariants.Outcomes.PresentFor(server).Contains(leader.LeaderMark);

    /// <summary>The no-ops of the entry's term and of all later ones. The first may no longer be in the server's log.</summary>
    private IEnumerable<NoOp> LeadersSince(SimulatedServer server, LogIndex index)
    {
        var first = Ledger.EntryAt(index.Value);
        while (first.Index.Value > 1 && Ledger.EntryAt(first.Index.Value - 1).Term == first.Term)
        {
            first = Ledger.EntryAt(first.Index.Value - 1);
        }

        return server.Log.Entries.Where(entry => entry.Index > index).Prepend(first).Select(entry => entry.Payload).OfType<NoOp>();
    }
}

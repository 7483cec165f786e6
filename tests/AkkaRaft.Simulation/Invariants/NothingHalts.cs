using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// A command that throws halts a state machine or stops a server only for a reason that the guide names. Either the entry has been applied
/// before, or a former leader with another build cannot say what it did. So nothing halts if all servers run the same deterministic code,
/// not even for a moment. In an orderly deployment, only an old build can fail at an entry that has been applied.
/// </summary>
internal sealed class NothingHalts : Invariant
{
    /// <summary>The servers ask each other at least once a second, and a report counts for two such rounds.</summary>
    private const long ReportLifetime = 2 * Duration.Second;

    /// <summary>When a server was last in a halt that can take away the majority for a decision.</summary>
    private long _lastBlockingHalt = long.MinValue;

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        // In an orderly deployment, an old build that waits for its fix must not hold up the others.
        var mayBlock = World.Acting?.Code != CodeChanges.InOrder || server.Core!.Halt?.Reason == HaltReason.LeaderUnheard;
        if (server.HaltedAt is not null && mayBlock)
        {
            _lastBlockingHalt = World.Now;
        }
    }

    public void OnHalted(SimulatedServer server, StateMachineHalted halt)
    {
        World.Statistics.MayHaveSucceeded += halt.Reason == HaltReason.CannotSkip ? 0 : 1;
        Require(MayHalt(server, halt), server, $"it halts at entry {halt.Failure.Index} ({halt.Reason})");
    }

    public void OnLocalFault(SimulatedServer server, FaultIsLocal fault)
    {
        World.Statistics.LocalFaults++;

        // An orderly deployment stops nothing.
        var mayStop = World.Acting is null || (World.Acting.Code != CodeChanges.InOrder && MayFailAtApplied(server, fault.Failure.Index));
        Require(mayStop, server, $"it takes its failure at entry {fault.Failure.Index} for a fault of its own");
    }

    /// <summary>Without acts, the servers are set to halt at each exception.</summary>
    private bool MayHalt(SimulatedServer server, StateMachineHalted halt) => World.Acting is null || halt.Reason switch
    {
        HaltReason.WasApplied => MayFailAtApplied(server, halt.Failure.Index),
        HaltReason.LeaderUnheard => LeadersSince(server, halt.Failure.Index).Any(leader => CannotTell(server, leader)),

        // The server waits for a member whose own halt was excused.
        _ => _lastBlockingHalt >= World.Now - ReportLifetime,
    };

    private bool MayFailAtApplied(SimulatedServer server, LogIndex index) => World.Acting!.Code switch
    {
        CodeChanges.Never => false,
        CodeChanges.InOrder when server.Build == World.LatestBuild => false,
        _ => World.Acting.Applied.Contains(Ledger.EntryAt(index.Value)),
    };

    /// <summary>Whether a former leader ran another build, and has forgotten what it did, was removed, or is away.</summary>
    private bool CannotTell(SimulatedServer server, NoOp leader)
    {
        if (leader.LeaderCode == server.Build.Number)
        {
            return false;
        }

        var former = World.Servers.FirstOrDefault(each => each.MarkId == leader.LeaderMark);
        return former is null
            || !server.Log.Configuration.IsMember(former.Id)
            || former.HasBeenAway(from: server, since: World.Now - ReportLifetime);
    }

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

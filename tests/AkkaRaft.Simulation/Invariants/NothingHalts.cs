using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// A command that throws halts a state machine only for a reason that the guide names. Either the entry has been applied
/// before, or a former leader cannot say what it did. So nothing else halts if all servers run the same deterministic code, not even for
/// a moment. In a rolling deployment, only an old build can fail at an entry that has been applied.
/// </summary>
internal sealed class NothingHalts : Invariant
{
    private readonly Dictionary<ServerId, TimeSpan> _electedAt = [];

    public override void OnLeader(SimulatedServer server)
    {
        if (World.Acting is not null)
        {
            _electedAt[server.Id] = server.LocalTime;
        }
    }

    /// <remarks><see cref="DigestsHold"/> judges a divergence.</remarks>
    public void OnHalted(SimulatedServer server, StateMachineHalted halt)
    {
        if (halt.Failure.Divergence is not null)
        {
            return;
        }

        World.Statistics.MayHaveSucceeded += halt.Reason == HaltReason.CannotSkip ? 0 : 1;
        Require(!World.FailsCommands || MayHalt(server, halt), server, $"it halts at entry {halt.Failure.Index} ({halt.Reason})");
    }

    private bool MayHalt(SimulatedServer server, StateMachineHalted halt) => halt.Reason switch
    {
        HaltReason.WasApplied => MayFailAtApplied(server, halt.Failure.Index),

        // A halt is announced again when more members have failed.
        HaltReason.LeaderUnheard when server.HaltedAt is not null => true,
        HaltReason.LeaderUnheard => IsLeaderAway(server, halt.Failure.Index),
        _ => false,
    };

    private bool MayFailAtApplied(SimulatedServer server, LogIndex index) => World.Acting!.Changes switch
    {
        CodeChanges.Never => false,
        CodeChanges.RollingUpgrade when server.Build == World.LatestBuild => false,
        _ => World.Histories.Successes.Contains(Ledger.EntryAt(index.Value)),
    };

    /// <summary>Whether this is a leader, and a former one has forgotten what it did, was removed, is unreachable or hangs.</summary>
    public bool IsLeaderAway(SimulatedServer server, LogIndex index) =>
        server.IsLeader && LeadersSince(server, index).Select(leader => leader.LeaderMark).Except(PresentFor(server)).Any();

    /// <summary>The ids of the marks that a leader can ask for. After a long time, a member that owes an answer hangs.</summary>
    private IEnumerable<long> PresentFor(SimulatedServer leader)
    {
        var mayHang = leader.LocalTime - _electedAt[leader.Id] >= 10 * leader.Options.MaxApplyDelay;
        var responding = leader.Core!.Progress
            .Where(member => member.SinceContact < leader.Options.ElectionTimeoutMin)
            .Select(member => World.Servers[World.IndexOf(member.Id)])
            .Where(member => !mayHang || leader.Core.ReportOf(member.Id)?.LastIssued < leader.Core.FailedAt);
        return responding.Append(leader).Select(server => server.MarkId);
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

using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>Only a leader gives its state machine an entry that no server has applied or skipped.</summary>
internal sealed class LeaderAppliesFirst : Invariant
{
    private long _lastApplied;

    public override void AfterApply(SimulatedServer server, LogEntry entry) => _lastApplied = Math.Max(_lastApplied, entry.Index.Value);

    public void OnIssued(SimulatedServer server, Apply apply)
    {
        // A leader steps down in the same step that commits its removal.
        var leads = server.IsLeader || (server.Change.Role == RaftRole.Leader && server.Change.Term == server.Core!.CurrentTerm);
        var last = apply.Entries[^1].Index.Value;
        Require(leads || last <= Math.Max(_lastApplied, Ledger.RestoredUpTo), server, $"it tries entry {last} before a leader");
    }
}

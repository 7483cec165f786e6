using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// If a server has applied an entry at a given index, no other server ever applies a different one there (Raft paper, figure 3). This is
/// checked when a server reports an entry as committed, again when it applies it, and on the resulting state.
/// </summary>
internal sealed class StateMachineSafety : Invariant
{
    public override void OnCommitted(SimulatedServer server, LogEntry entry) => RequireSame(server, entry, "commits");

    public override void BeforeApply(SimulatedServer server, LogEntry entry)
    {
        var index = entry.Index.Value;
        var isSkipped = entry.Payload is NoOp or SkippedPayload && Ledger.Skips.ContainsKey(index);
        RequireSame(server, isSkipped ? entry with { Payload = Ledger.EntryAt(index).Payload } : entry, "applies");
    }

    public override void AfterApply(SimulatedServer server, LogEntry entry)
    {
        var index = entry.Index.Value;
        var hash = Ledger.StateHashAt(index, server.StateMachine.Hash);
        Require(hash == server.StateMachine.Hash, server, $"its state after entry {index} is not that of others");
    }

    private void RequireSame(SimulatedServer server, LogEntry entry, string does)
    {
        var index = entry.Index.Value;
        Require(index <= Ledger.LastIndex, server, $"it {does} {index}, which nobody has committed");
        var committed = Ledger.EntryAt(index);
        Require(
            ReferenceEquals(committed, entry) || committed == entry,
            server,
            $"it {does} an entry of term {entry.Term} at {index}; committed was one of term {committed.Term}");
    }
}

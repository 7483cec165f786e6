using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>No leader skips a command that any server applies, whichever happens first.</summary>
internal sealed class OutcomesStay : Invariant
{
    /// <summary>For each uncommitted entry, how far its leader had applied. The entry must record that.</summary>
    private readonly Dictionary<LogEntry, LogIndex> _appliedBefore = [];

    private LogIndex _safeUpTo;

    /// <summary>A server has applied a command that may throw elsewhere.</summary>
    public void OnSucceeded(SimulatedServer server, LogIndex index)
    {
        var entry = Ledger.EntryAt(index.Value);
        World.Histories.Successes.Add(entry);
        Check(server, entry);
    }

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        for (var index = server.Change.FirstWritten; World.Acting is not null && server.IsLeader && index <= server.Log.LastIndex; index++)
        {
            _appliedBefore[server.Log[index]] = server.Core!.LastApplied;
        }
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        _appliedBefore.Remove(entry, out var applied);
        _safeUpTo = LogIndex.Max(_safeUpTo, applied);
        switch (entry.Payload)
        {
            case SkipEntry { Error: not null } repeated when Ledger.Skips[repeated.Skipped.Value] != entry.Index:
                World.Statistics.RepeatedDecisions++;
                break;
            case SkipEntry { Error: not null } skip:
                World.Statistics.Skipped++;
                Require(skip.Skipped > _safeUpTo, server, $"it skips entry {skip.Skipped}, whose success a committed entry has followed");
                Check(server, Ledger.EntryAt(skip.Skipped.Value));
                break;
        }
    }

    private void Check(SimulatedServer server, LogEntry entry) => Require(
        !Ledger.Skips.ContainsKey(entry.Index.Value) || !World.Histories.Successes.Contains(entry),
        server,
        $"entry {entry.Index} has succeeded, and is skipped");
}

using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>
/// When an entry is declared committed, it is on the disks of a majority of the voters in the leader's configuration. From then on, no log
/// overwrites it.
/// </summary>
internal sealed class CommittedOnQuorum : Invariant
{
    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        // A configuration that the leader appends in the same step follows the commit, and must not excuse it.
        var configuration = server.Change.Configuration;
        if (!Majorities.Has(configuration, HasIt))
        {
            throw Broken(server, $"it commits {entry.Index}, which is on the disks of {Majorities.Describe(configuration, HasIt)}");
        }

        bool HasIt(ServerId id) => IsOnDisk(configuration, id, entry);
    }

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        foreach (var removed in server.Change.Removed)
        {
            var index = removed.Index.Value;
            if (index > Ledger.LastIndex || Ledger.EntryAt(index).Term != removed.Term)
            {
                continue;
            }

            Require(
                server.Log.Covers(index, removed.Term),
                server,
                $"it replaces the entry {index} of term {removed.Term}, which is committed");
        }
    }

    /// <summary>What was on a disk that is lost counts: it was acknowledged, and that disk no longer votes.</summary>
    private bool IsOnDisk(ClusterConfiguration configuration, ServerId id, LogEntry entry) => World.Servers[World.IndexOf(id)]
        .HasWritten(configuration.Incarnations.GetValueOrDefault(id), entry.Index.Value, entry.Term);
}

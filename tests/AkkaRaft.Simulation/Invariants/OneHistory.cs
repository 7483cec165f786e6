using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// A cluster has one history at a time. None begins while the disk of a member has another. A log belongs to one history permanently. Once
/// a history has committed an entry, earlier ones commit nothing more. <see cref="NoSecondCluster"/> covers lists that are outdated.
/// </summary>
internal sealed class OneHistory : Invariant
{
    /// <summary>A member may have confirmed that it has no history, and had its disk replaced since.</summary>
    private const long ConfirmationTime = 5 * Duration.Second;

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        var (before, name) = (server.Change.History, server.Core!.History);
        if (before == name)
        {
            return;
        }

        Require(
            before == 0 || server.Change.Configuration.Voters.IsEmpty,
            server,
            $"it leaves the history {before} for {name}, and its log ends at {server.Change.Last}");
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        var latest = World.Histories.Latest;
        Require(
            latest == History || History.IsSecond || latest.Ledger.LastIndex == latest.Ledger.RestoredUpTo,
            server,
            $"it commits {entry.Index} in the history {server.Core!.History}, and a later history has committed {latest.Ledger.LastIndex}");
    }

    /// <summary>A server has begun a history.</summary>
    public void OnBegun(SimulatedServer founder)
    {
        var absent = World.Servers.SelectMany(server => server.Absent);
        foreach (var member in founder.Members.Except(absent).Select(id => World.Servers[World.IndexOf(id)]))
        {
            Require(
                member == founder || member.HistoryName == 0 || World.Now - member.HasDiskSince < ConfirmationTime
                    || World.Histories.Named(member.HistoryName)!.Ledger.LastIndex == 0,
                founder,
                $"it begins a history, and {member.Id} has entries up to {member.DurableLog.LastIndex} of {member.HistoryName}");
        }
    }
}

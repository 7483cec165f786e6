using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>What was durable on a server's disk.</summary>
internal sealed record Backup(SimulatedDisk Disk, Term Term, LogIndex LastIndex, long History, long Origin)
{
    public static Backup Of(SimulatedServer server) => new(
        server.Disk.Copy(), server.DurableTerm, new LogIndex(server.DurableLog.LastIndex), server.HistoryName,
        server.DurableLog.Configuration.FirstHistory);

    /// <summary>
    /// A disk from which a server starts a new history with this data. Its last entry makes that server the only voter, and the other
    /// members become voters once they have caught up.
    /// </summary>
    public SimulatedDisk RestoreFor(ServerId server, IReadOnlyList<ServerId> members)
    {
        var disk = Disk.Copy(isNew: true);
        var others = members.Where(member => member != server).ToList();
        var alone = new ClusterConfiguration([server], [], others, [], others, [KeyValuePair.Create(server, disk.Incarnation)])
        {
            History = History,
            Origin = Origin,
        };
        var entry = new LogEntry(LastIndex.Next, Term.Next, new ConfigurationChange(alone.AwaitingMajority()));
        disk.Prepare(new TermAndVote(entry.Term, null), new EntriesAppended([entry]));
        return disk;
    }
}

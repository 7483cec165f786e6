using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// The entries that a leader believes to be on a member's disk are there, and were not just acknowledged under an earlier membership or
/// from a lost disk. This is checked in runs that lose disks, when the member replies to the latest leader. A former leader does not know
/// yet what its successor has changed.
/// </summary>
internal sealed class MatchIsOnDisk : Invariant
{
    private Term _latest;

    public override void OnLeader(SimulatedServer server)
    {
        if (server.Core!.CurrentTerm > _latest)
        {
            _latest = server.Core.CurrentTerm;
        }
    }

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        if (World.Statistics.Wipes == 0 || !server.IsLeader || server.Core!.CurrentTerm != _latest
            || input is not MessageReceived { Message: AppendEntriesReply or InstallSnapshotReply } received)
        {
            return;
        }

        var member = World.Servers[World.IndexOf(received.Message.From)];
        if (!server.Log.Configuration.Incarnations.TryGetValue(member.Id, out var incarnation))
        {
            // It is removed, and forgotten once that is committed.
            return;
        }

        foreach (var status in server.Core.Progress)
        {
            var match = status.MatchIndex.Value;
            if (status.Id == member.Id && match > server.Log.LastIncludedIndex)
            {
                Require(
                    member.HasWritten(incarnation, match, server.Log.TermAt(match)),
                    server,
                    $"it takes {match} to be on the disk of {member.Id}, which ends at {member.DurableLog.LastIndex}");
            }
        }
    }
}

using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>
/// A server begins to vote only once the entry that admitted it is on its disk, with all entries before it. So a member that lost its data
/// neither votes nor counts until it has caught up.
/// </summary>
internal sealed class VotersHaveData : Invariant
{
    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        var (before, next) = (server.Change.Configuration, server.Log.Configuration);
        if (!server.IsLeader || ReferenceEquals(before, next))
        {
            return;
        }

        foreach (var voter in next.Voters.Select(id => World.Servers[World.IndexOf(id)]))
        {
            var incarnation = next.Incarnations.GetValueOrDefault(voter.Id);
            Require(
                (before.IsVoter(voter.Id) && before.Admits(voter.Id, incarnation)) || voter.KnowsItsAdmission(incarnation),
                server,
                $"it lets {voter.Id} vote, whose disk ends at {voter.DurableLog.LastIndex}");
        }
    }
}

using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// Who is no voter in its own log does not campaign, unless it does not know its removal to be committed (dissertation, section
/// 4.2.2). A server without data, or in whose place another data directory was admitted, grants no vote.
/// </summary>
internal sealed class OnlyVotersCampaign : Invariant
{
    public override void OnSend(SimulatedServer server, RaftMessage message)
    {
        switch (message)
        {
            case PreVote or RequestVote:
                var known = Math.Max(server.Core!.CommitIndex.Value, server.Log.LastIncludedIndex);
                Require(
                    server.Log.ConfigurationsSince(known).Any(configuration => configuration.IsVoter(server.Id)),
                    server,
                    $"it campaigns in term {message.Term} and is no voter of {server.Log.Configuration}");
                break;
            case PreVoteReply { Granted: true } or RequestVoteReply { Granted: true }:
                var configuration = server.Log.Configuration;
                Require(
                    !configuration.Voters.IsEmpty
                        && (!configuration.IsMember(server.Id) || configuration.Admits(server.Id, server.Disk.Incarnation)),
                    server,
                    $"it votes for {message.To} in term {message.Term}, and has lost its data");
                break;
        }
    }
}

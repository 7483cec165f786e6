using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// A server that is not a voter in its own log does not campaign, unless it does not know that its removal is committed (dissertation,
/// section 4.2.2), or it is a learner whose vote a candidate with an older log has requested since it last had a leader. A server grants no
/// vote if it has no data, or if another data directory was admitted in its place.
/// </summary>
internal sealed class OnlyVotersCampaign : Invariant
{
    private readonly HashSet<Vote> _rightfulVotes = [];
    private readonly HashSet<ServerId> _askedByOlderLog = [];

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        if (input is MessageReceived { Message: RequestVote request } && server.Core!.VotedFor == request.From && MayVote(server))
        {
            _rightfulVotes.Add(new Vote(server.Disk.Incarnation, server.Core.CurrentTerm, request.From));
        }

        if (input is Started || server.IsLeader || IsFromItsLeader(server, input))
        {
            _askedByOlderLog.Remove(server.Id);
        }
        else if (IsFromOlderLog(server, input))
        {
            _askedByOlderLog.Add(server.Id);
        }
    }

    public override void OnSend(SimulatedServer server, RaftMessage message)
    {
        switch (message)
        {
            case PreVote or RequestVote when IsNeededLearner(server):
                break;
            case PreVote or RequestVote:
                var known = Math.Max(server.Core!.CommitIndex.Value, server.Log.LastIncludedIndex);
                Require(
                    server.Log.ConfigurationsSince(known).Any(configuration => configuration.IsVoter(server.Id)),
                    server,
                    $"it campaigns in term {message.Term} and is no voter of {server.Log.Configuration}");
                break;
            case RequestVoteReply { Granted: true }
                when _rightfulVotes.Contains(new Vote(server.Disk.Incarnation, message.Term, message.To)):
                // A vote waits for its write. On a stalled disk, the server can meanwhile receive a configuration that no longer admits it.
                break;
            case PreVoteReply { Granted: true } or RequestVoteReply { Granted: true }:
                Require(MayVote(server), server, $"it votes for {message.To} in term {message.Term}, and has lost its data");
                break;
        }
    }

    private static bool IsFromItsLeader(SimulatedServer server, RaftInput input) =>
        input is MessageReceived { Message: AppendEntries append } received
        && received.History == server.Core!.History && append.Term == server.Core.CurrentTerm;

    private static bool IsFromOlderLog(SimulatedServer server, RaftInput input)
    {
        return input switch
        {
            MessageReceived { Message: PreVote request } => IsOlder(request.LastLogTerm, request.LastLogIndex),
            MessageReceived { Message: RequestVote request } => IsOlder(request.LastLogTerm, request.LastLogIndex),
            _ => false,
        };

        bool IsOlder(Term term, LogIndex index) =>
            term < server.Log.LastTerm || (term == server.Log.LastTerm && index.Value < server.Log.LastIndex);
    }

    private bool IsNeededLearner(SimulatedServer server) =>
        _askedByOlderLog.Contains(server.Id) && server.Log.Configuration.Learners.Contains(server.Id) && MayVote(server);

    private static bool MayVote(SimulatedServer server)
    {
        var configuration = server.Log.Configuration;
        return !configuration.Voters.IsEmpty
            && (!configuration.IsMember(server.Id) || configuration.Admits(server.Id, server.Disk.Incarnation));
    }

    private readonly record struct Vote(long Incarnation, Term Term, ServerId Candidate);
}

using AkkaRaft.Core;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// A reply answers a request of the same term: its heartbeat round is one that the leader has already started. A round from another term
/// would confirm reads and leases that no follower was asked about.
/// </summary>
internal sealed class AnswersWhatWasAsked : Invariant
{
    /// <summary>The last heartbeat round that each member was sent, and its term.</summary>
    private readonly Dictionary<ServerId, (Term Term, long HeartbeatSequence)> _asked = [];

    public override void OnSend(SimulatedServer server, RaftMessage message)
    {
        switch (message)
        {
            case AppendEntries request:
                Ask(request, request.HeartbeatSequence);
                break;
            case InstallSnapshot request:
                Ask(request, request.HeartbeatSequence);
                break;
            case AppendEntriesReply reply:
                Answer(server, reply, reply.HeartbeatSequence);
                break;
            case InstallSnapshotReply reply:
                Answer(server, reply, reply.HeartbeatSequence);
                break;
        }
    }

    private void Ask(RaftMessage request, long round)
    {
        if (!_asked.TryGetValue(request.To, out var asked) || (request.Term, round).CompareTo(asked) > 0)
        {
            _asked[request.To] = (request.Term, round);
        }
    }

    private void Answer(SimulatedServer server, RaftMessage reply, long round)
    {
        // A server without data answers the leader of any history. On a slow disk, it may join another one before the answer is sent.
        var wasAsked = server.Core!.History == 0 || server.DurableLog.LastIndex == 0
            ? World.Histories.All.Any(history => history.Invariants.Answers.WasAsked(reply, round))
            : WasAsked(reply, round);
        var asked = _asked.GetValueOrDefault(server.Id);
        Require(
            wasAsked,
            server,
            $"it answers round {round} of term {reply.Term}; it was asked no later than in round {asked.HeartbeatSequence} of term {asked.Term}");
    }

    private bool WasAsked(RaftMessage reply, long round)
    {
        var asked = _asked.GetValueOrDefault(reply.From);
        return round == 0 || reply.Term < asked.Term || (reply.Term == asked.Term && round <= asked.HeartbeatSequence);
    }
}

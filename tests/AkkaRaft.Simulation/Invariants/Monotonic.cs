using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// Between restarts, the term, the vote within a term, the commit index and the applied index only move forward. Across all restarts on one
/// disk, the terms of a server's messages never decrease, and it votes for one candidate per term (Raft paper, figure 2 and section 5.2).
/// </summary>
internal sealed class Monotonic : Invariant
{
    private readonly Dictionary<((int Server, long Incarnation) Disk, Term Term), ServerId> _votes = [];
    private readonly Dictionary<(int Server, long Incarnation), Term> _spokenTerms = [];

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        var core = server.Core!;
        var before = server.Change;
        Require(core.CurrentTerm >= before.Term, server, $"the term falls from {before.Term} to {core.CurrentTerm}");
        Require(core.CommitIndex >= before.Commit, server, $"the commit index falls from {before.Commit} to {core.CommitIndex}");
        Require(core.LastApplied >= before.Applied, server, $"the applied index falls from {before.Applied} to {core.LastApplied}");
        Require(
            core.CurrentTerm > before.Term || before.Vote is null || core.VotedFor == before.Vote,
            server,
            $"the vote in term {core.CurrentTerm} changes from {before.Vote} to {core.VotedFor}");
    }

    public override void OnSend(SimulatedServer server, RaftMessage message)
    {
        var disk = (server.Index, server.Disk.Incarnation);
        var spoken = _spokenTerms.GetValueOrDefault(disk);
        if (message.Term != spoken && !server.IsOlder)
        {
            Require(message.Term > spoken, server, $"it speaks in term {message.Term} after it spoke in term {spoken}");
            _spokenTerms[disk] = message.Term;
        }

        if (message is RequestVote)
        {
            NoteVote(server, message.Term, server.Id);
        }
        else if (message is RequestVoteReply { Granted: true })
        {
            NoteVote(server, message.Term, message.To);
        }
    }

    private void NoteVote(SimulatedServer server, Term term, ServerId candidate)
    {
        var vote = ((server.Index, server.Disk.Incarnation), term);
        if (!_votes.TryAdd(vote, candidate))
        {
            // No server can know of a campaign that a rollback has erased, and for which nobody has voted. It has not won either.
            if (server.IsOlder && _votes[vote] == server.Id && _votes.Count(each => each.Key.Term == term && each.Value == server.Id) == 1)
            {
                _votes[vote] = candidate;
            }

            var former = _votes[vote];
            Require(former == candidate, server, $"in term {term} it votes for {candidate} after it voted for {former}");
        }
    }
}

namespace AkkaRaft.Core.Log;

/// <summary>
/// Holds messages until the writes that they depend on are durable (Raft paper, figure 2: "updated on stable storage before responding to
/// RPCs").
/// </summary>
internal sealed class Outbox(ServerState state)
{
    private readonly List<HeldMessage> _held = [];

    private readonly record struct HeldMessage(long Sequence, RaftMessage Message);

    public void Post(RaftMessage message, long sequence = 0)
    {
        var needed = Math.Max(sequence, state.Writes.TermSequence);
        if (!state.Rules.MustWait(needed, state.Writes.DurableSequence))
        {
            state.Step.Emit(new Send(message));
        }
        else if (_held.Count < state.Options.MaxHeldMessages || message is RequestVote)
        {
            // Vote requests are exempt from the limit. Otherwise the same voters would be left out in every term.
            _held.Add(new HeldMessage(needed, message));
        }
    }

    /// <summary>Called on a new term, in which the entries that a held reply acknowledges may be truncated.</summary>
    public void Clear() => _held.Clear();

    public void Release()
    {
        var kept = 0;
        for (var i = 0; i < _held.Count; i++)
        {
            var held = _held[i];
            if (held.Sequence > state.Writes.DurableSequence)
            {
                _held[kept++] = held;
            }
            else if (held.Message is JoinRequest && state.History != 0)
            {
                CoverageMark.Hit("FormationTests.A_server_that_has_joined_a_history_no_longer_confirms_that_it_has_none");
            }
            else if (IsObsolete(held.Message))
            {
                CoverageMark.Hit("DurabilityTests.Requests_for_votes_that_waited_for_the_disk_are_not_sent_once_a_leader_is_followed");
            }
            else
            {
                state.Step.Emit(new Send(held.Message));
            }
        }

        _held.RemoveRange(kept, _held.Count - kept);
    }

    private bool IsObsolete(RaftMessage message) => message is PreVote or RequestVote
        && (message.Term != state.Term.CurrentTerm
            || state.Term.Role != (message is PreVote ? RaftRole.PreCandidate : RaftRole.Candidate)
            || !state.MayBeNeededAsLeader);
}

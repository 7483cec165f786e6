namespace AkkaRaft.StateMachine;

/// <summary>
/// Requests that reached a failed state machine. They are answered once the other members have reported. If the fault is this server's,
/// it stops, and its clients retry with the next leader.
/// </summary>
internal sealed class UnansweredRequests(ReplyBatcher replies)
{
    private readonly List<EntryToApply> _entries = [];
    private readonly List<PendingQuery> _queries = [];
    private string? _error;

    public void Add(IEnumerable<EntryToApply> entries, IEnumerable<PendingQuery> queries)
    {
        _entries.AddRange(entries.Where(entry => entry.Proposal is not null));
        _queries.AddRange(queries);
        if (_error is not null)
        {
            Explain(_error);
        }
    }

    public void Explain(string error)
    {
        _error = error;
        foreach (var (entry, proposal) in _entries)
        {
            // A command is applied later unless it is skipped. Membership changes take effect without the state machine.
            var pending = new Indeterminate(replies.Term, null, IndeterminateReason.StateMachineFailed) { Detail = error };
            Answer answer = entry.Payload is ConfigurationChange or SkipEntry
                ? new ResultAnswer(0, entry.Index, null)
                : new FailureAnswer(0, pending, null, []);
            replies.Add(proposal!.Client, proposal.Request.Id, answer, proposal.Request.MaxAnswerBytes);
        }

        foreach (var query in _queries)
        {
            var rejected = new Rejected(replies.Term, null, RejectionReason.StateMachineFailed) { Detail = error };
            replies.Add(query.Client, query.Id, new FailureAnswer(0, rejected, null, []), query.MaxAnswerBytes);
        }

        _entries.Clear();
        _queries.Clear();
        replies.Flush();
    }
}

using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;

namespace AkkaRaft.Server.StateMachine;

/// <summary>
/// Requests that reached a failed state machine. They are answered once the other members have reported whether they failed too. If the
/// fault is local, this server stops and its clients retry with the next leader.
/// </summary>
internal sealed class UnansweredRequests(ReplyBatcher replies)
{
    private readonly List<HeldRequest> _requests = [];
    private string? _error;

    public void Add(ApplyEntries apply, LogIndex from)
    {
        foreach (var (request, entry) in apply.Requests.Zip(apply.Entries))
        {
            if (request is not null && entry.Index >= from)
            {
                _requests.Add(new HeldRequest(request, entry));
            }
        }

        Explain(_error);
    }

    public void Add(IEnumerable<ClientRequest> queries)
    {
        _requests.AddRange(queries.Select(query => new HeldRequest(query, Entry: null)));
        Explain(_error);
    }

    public void Explain(string? error)
    {
        _error = error;
        if (error is null)
        {
            return;
        }

        foreach (var (request, entry) in _requests)
        {
            // A command's outcome is unknown: it may yet be applied or skipped. Membership changes succeed without the state machine.
            RequestFailure failure = entry is null
                ? new Rejection(replies.Term, null, RejectionReason.StateMachineFailed)
                : new UnknownOutcome(replies.Term, null, IndeterminateReason.StateMachineFailed);
            replies.Add(request, entry?.Payload is ConfigurationChange or SkipEntry
                ? new ResultAnswer(0, entry.Index, null)
                : new FailureAnswer(0, failure with { Detail = error }, null, []));
        }

        _requests.Clear();
        replies.Flush();
    }

    /// <summary>A query has no entry.</summary>
    private sealed record HeldRequest(ClientRequest Request, LogEntry? Entry);
}

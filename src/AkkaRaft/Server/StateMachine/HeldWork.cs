using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Server.StateMachine;

/// <summary>
/// The entries and queries that have reached the state machine since it failed. If the servers leave the entry out, it continues with them.
/// If it halts, their clients are told. If the fault is local, this server stops and its clients retry with the next leader.
/// </summary>
/// <param name="failedAt">The entry at which the state machine failed.</param>
/// <param name="canContinue">Whether its state is intact.</param>
/// <param name="replies">Sends the answers.</param>
internal sealed class HeldWork(LogIndex failedAt, bool canContinue, ReplyBatcher replies)
{
    private readonly List<object> _messages = [];
    private int _answered;
    private string? _error;

    public LogIndex FailedAt => failedAt;

    public bool CanContinue { get; set; } = canContinue;

    /// <summary>Whether the state machine waits for a decision that should come soon.</summary>
    public bool IsUndecided => CanContinue && _error is null;

    public IReadOnlyList<object> Messages => _messages;

    public void Add(object message)
    {
        _messages.Add(message);
        if (_error is not null)
        {
            Explain(_error);
        }
    }

    /// <summary>Removes the request for a snapshot, if there is one. The server has at most one under way.</summary>
    public CaptureState? TakeCapture()
    {
        var capture = _messages.OfType<CaptureState>().FirstOrDefault();
        if (capture is not null)
        {
            _messages.Remove(capture);
            _answered = Math.Min(_answered, _messages.Count);
        }

        return capture;
    }

    /// <summary>Fails all requests, from now on.</summary>
    public void Explain(string error)
    {
        _error = error;
        var kept = _messages.Skip(_answered).Select(Fail).OfType<object>().ToList();
        _messages.RemoveRange(_answered, _messages.Count - _answered);
        _messages.AddRange(kept);
        _answered = _messages.Count;
        replies.Flush();
    }

    /// <summary>Answers the requests of a message. Returns what is left to do if the state machine continues after all, or null.</summary>
    private object? Fail(object message)
    {
        switch (message)
        {
            case ServeQueries serve:
                foreach (var query in serve.Queries)
                {
                    Reply(query, new Rejection(replies.Term, null, RejectionReason.StateMachineFailed));
                }

                return null;
            case ApplyEntries apply:
                foreach (var (request, entry) in apply.Requests.Zip(apply.Entries))
                {
                    FailProposal(request, entry);
                }

                return CanContinue ? apply with { Requests = new ClientRequest?[apply.Entries.Count] } : null;
            default:
                return message;
        }
    }

    /// <summary>A command's outcome is unknown: it may yet be applied or skipped. Membership changes need no state machine.</summary>
    private void FailProposal(ClientRequest? request, LogEntry entry)
    {
        if (request is null)
        {
            return;
        }

        if (entry.Payload is ConfigurationChange or SkipEntry)
        {
            replies.Add(request, new ResultAnswer(0, entry.Index, null));
        }
        else
        {
            Reply(request, new UnknownOutcome(replies.Term, null, IndeterminateReason.StateMachineFailed));
        }
    }

    private void Reply(ClientRequest request, RequestFailure failure) =>
        replies.Add(request, new FailureAnswer(0, failure with { Detail = _error }, null, []));
}

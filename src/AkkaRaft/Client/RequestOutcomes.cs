namespace AkkaRaft.Client;

internal sealed class RequestOutcomes(Contacts contacts, ClientPort port)
{
    public const string ClientStopped = "the client was stopped";

    public void Succeed(Request request, Outcome outcome)
    {
        request.Completion.TrySetResult(outcome);
        request.LeaveSession();
    }

    /// <summary>The outcome is indeterminate if any attempt is unanswered or may be in the log.</summary>
    public void Fail(Request request, string words, bool isUnderWay) => Fail(
        request, words, request.Tries.MayBeInLog || isUnderWay ? IndeterminateReason.TimedOut : null);

    public void Fail(Request request, string words, IndeterminateReason? doubt)
    {
        if (request.Kind == RequestKind.Opening)
        {
            // Nobody awaits it; the commands that wait for the session have their own deadlines.
            request.Completion.TrySetCanceled();
            return;
        }

        var facts = FactsOf(request.AskedAt);
        var rejection = request.Rejections.Last?.Rejection.Reason;
        request.Completion.TrySetException(request.Kind switch
        {
            RequestKind.Query => new QueryFailedException(words, facts, rejection),
            RequestKind.Proposal => doubt is { } reason
                ? new ProposalIndeterminateException(reason, words, facts)
                : new ProposalRejectedException(rejection ?? RejectionReason.NoLeaderKnown, words, facts),
            _ => doubt is { } reason
                ? new AdministrationIndeterminateException(reason, words, facts)
                : new AdministrationRejectedException(rejection ?? RejectionReason.NoLeaderKnown, words, facts)
                {
                    Detail = request.Rejections.Last?.Rejection.Detail,
                },
        });
        request.LeaveSession();
    }

    public void FailWithoutResult(Request request, NoResultAnswer answer)
    {
        var facts = FactsOf(request.AskedAt);
        request.Completion.TrySetException(request.Kind == RequestKind.Query
            ? new QueryFailedException(answer.Why, facts) { TimedOut = answer.TimedOut, IsFinal = !answer.TimedOut }
            : new ResultUnavailableException(answer.Index, answer.Why, facts));
        request.LeaveSession();
    }

    public void Fail(StatusRequest request) => Fail(request, "does not answer");

    public void FailStopped(StatusRequest request) => Fail(request, "did not answer before the client was stopped");

    private void Fail(StatusRequest request, string words) =>
        request.Completion.TrySetException(new ContactUnreachableException($"{request.ContactPath} {words}", FactsOf(request.AskedAt)));

    private RequestFacts FactsOf(TimeSpan askedAt) => contacts.Facts(askedAt, port.Now);
}

namespace AkkaRaft.Client;

/// <summary>Resends unanswered requests, and fails those that time out or lose their leader.</summary>
internal sealed class RequestDeadlines(
    RaftClientSettings settings,
    Contacts contacts,
    ClientPort port,
    RequestQueue requests,
    RequestOutcomes outcomes,
    ClientSession session,
    LeaderProbe leader)
{
    public const int MaxResendFactor = 8;

    public void SendAgain(TimeSpan now) => SendAgain(requests.Sent.Where(
        request => request.IsRepeatable && !request.Tries.WaitsAtServer && now - request.Tries.SentAt >= Patience(request)));

    /// <summary>
    /// Stops waiting for a former leader, which would have answered by now if it were running. Transfers are exempt: they cause the term
    /// change, so their answer may still arrive.
    /// </summary>
    public void GiveUpOnEarlierTerms()
    {
        var now = port.Now;
        var lost = requests.Sent
            .Where(request => request.Tries.SentTo is null && request.Kind != RequestKind.Transfer
                && IsOfFormerLeader(request)
                && (now - request.Tries.SentAt >= settings.ProbeInterval || leader.IsCutOff(request)))
            .ToList();
        SendAgain(lost.Where(request => request.IsRepeatable));
        foreach (var request in lost.Where(request => !request.IsRepeatable))
        {
            requests.RemoveSent(request.Id);
            outcomes.Fail(
                request,
                $"the leader of term {request.Tries.Term} was replaced before it answered",
                IndeterminateReason.LeadershipLost);
        }
    }

    public void Expire(TimeSpan now)
    {
        foreach (var request in requests.Sent.Where(request => request.Deadline <= now).ToList())
        {
            requests.RemoveSent(request.Id);
            var asked = request.Tries.SentTo ?? contacts.Leader?.Value ?? "the leader";
            var before = request.Rejections.Last is { } refused ? $". An earlier attempt was rejected: {refused.Words}" : "";
            outcomes.Fail(request, $"{asked} did not answer in time{before}", isUnderWay: true);
        }

        requests.Pass(request =>
        {
            if (request.Deadline <= now && !request.IsDone)
            {
                // A command that is waiting for a session reports why the session was rejected.
                request.Rejections.Last ??= request.Session is null && request.Kind == RequestKind.Proposal ? session.OpeningRefusal : null;
                outcomes.Fail(request, request.Rejections.Last?.Words ?? WhyNotSent(request), isUnderWay: false);
            }

            return !request.IsDone;
        });
    }

    public void FailAll()
    {
        foreach (var request in requests.Waiting.Where(request => !request.IsDone))
        {
            outcomes.Fail(request, RequestOutcomes.ClientStopped, isUnderWay: false);
        }

        foreach (var request in requests.Sent.Where(request => !request.IsDone))
        {
            outcomes.Fail(request, RequestOutcomes.ClientStopped, isUnderWay: true);
        }

        session.Close();
    }

    /// <summary>Backs off, because resending adds load to a slow server.</summary>
    private TimeSpan Patience(Request request) =>
        settings.QueryResendAfter * Math.Min(MaxResendFactor, 1 << Math.Min(request.Tries.Count - 1, 8));

    private void SendAgain(IEnumerable<Request> overdue)
    {
        foreach (var request in overdue.ToList())
        {
            requests.RemoveSent(request.Id);
            request.Tries.MayBeInLog = request.Kind == RequestKind.Proposal;
            requests.Enqueue(request);
            port.FlushLater();
        }
    }

    private bool IsOfFormerLeader(Request request) =>
        (request.Tries.History != 0 && request.Tries.History != contacts.History) || request.Tries.Term < contacts.Term;

    private string WhyNotSent(Request request) =>
        contacts.WhyNobody is { } why ? why
        : contacts.LeaderPath is null ? "no leader was found. An election is in progress, or a majority of the members is unreachable"
        : session.IsOpening && request.Session is null ? $"{contacts.Leader} did not open a session in time"
        : $"{contacts.Leader}, the last known leader, is not responding";
}

namespace AkkaRaft.Client;

internal sealed class StatusRequests(RaftClientSettings settings, Contacts contacts, ClientPort port, RequestOutcomes outcomes)
{
    private readonly Dictionary<long, StatusRequest> _pending = [];

    public int Count => _pending.Count;

    public void Add(StatusRequest request)
    {
        request.AskedAt = port.Now;
        request.Deadline = port.Now + settings.Timeout;
        var id = port.NextId();
        _pending.Add(id, request);
        Send(id, request);
    }

    public void OnAnswer(StatusAnswer answer)
    {
        if (_pending.Remove(answer.Id, out var request))
        {
            if (answer.Refusal is { } refusal)
            {
                request.Completion.TrySetException(new InvalidOperationException($"{answer.Status.Server} refused: {refusal}."));
            }
            else
            {
                request.Completion.TrySetResult(answer.Status);
            }
        }
    }

    public void Expire(TimeSpan now)
    {
        var ended = _pending.Where(pair => pair.Value.Deadline <= now || pair.Value.Completion.Task.IsCompleted);
        foreach (var (id, request) in ended.ToList())
        {
            _pending.Remove(id);
            outcomes.Fail(request);
        }
    }

    public void SendAgain(TimeSpan now)
    {
        foreach (var (id, request) in _pending.Where(pair => pair.Value.NextTry <= now))
        {
            Send(id, request);
        }
    }

    public void FailAll()
    {
        foreach (var request in _pending.Values)
        {
            outcomes.FailStopped(request);
        }
    }

    /// <summary>Schedules a resend, because a server that is still starting loses messages.</summary>
    private void Send(long id, StatusRequest request)
    {
        request.NextTry = port.Now + (settings.ProbeInterval * Math.Min(RequestDeadlines.MaxResendFactor, 2 << request.Tries));
        request.Tries = Math.Min(request.Tries + 1, RequestDeadlines.MaxResendFactor);
        var getStatus = new GetStatus(id, request.WithDigest)
        {
            WantedSnapshot = request.WantedSnapshot, FormWithout = request.FormWithout,
        };
        contacts.Tell(request.ContactPath, getStatus, port.Self);
    }
}

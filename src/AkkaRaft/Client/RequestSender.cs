namespace AkkaRaft.Client;

internal sealed class RequestSender(
    RaftClientSettings settings, Contacts contacts, ClientPort port, RequestQueue requests, ClientSession session, LeaderProbe leader)
{
    /// <summary>The part of the remaining time in which the leader may probe a new member. The rest is for the answer.</summary>
    private const double ProbePart = 0.9;

    private TimeSpan? _askedForMembers;

    public void Flush()
    {
        port.NoteFlush();
        if (contacts.WhyNobody is not null)
        {
            contacts.Discover();
            if (contacts.WhyNobody is not null)
            {
                port.StartTimer(contacts, Client.Flush.Instance, settings.ProbeInterval);
                return;
            }
        }

        var mayAskLeader = leader.KnowsLeader && !leader.IsLeaderUnresponsive;
        if (!mayAskLeader && requests.Waiting.Any(request => request.NeedsLeader))
        {
            leader.Probe();
        }

        if (mayAskLeader)
        {
            session.OpenIfNeeded();
        }

        var now = port.Now;
        List<Request> toSend = [];
        requests.Pass(request =>
        {
            if (request.IsDone)
            {
                return false;
            }

            if (request.Rejections.NotBefore > now || (request.NeedsLeader && !mayAskLeader) || !session.Admit(request))
            {
                return true;
            }

            NoteSent(request, now);
            toSend.Add(request);
            return false;
        });
        Send(toSend);
        if (mayAskLeader && toSend.Count > 0)
        {
            AskForMembersIfDue(now);
        }
    }

    /// <summary>Refreshes the members before they are all replaced, and keeps a connection open to the next leader.</summary>
    private void AskForMembersIfDue(TimeSpan now)
    {
        if (!(now - _askedForMembers < settings.MembersInterval))
        {
            _askedForMembers = now;
            leader.AskForMembers();
        }
    }

    private void NoteSent(Request request, TimeSpan now)
    {
        if (request.Id == 0 || request.Session is null)
        {
            request.Id = port.NextId();
        }

        var to = request.NeedsLeader ? null : request.ContactPath ?? contacts.PathToRead(request.Tries.Count);
        request.Tries.Note(now, to, contacts.Term, contacts.History);
        requests.AddSent(request);
    }

    private void Send(List<Request> toSend)
    {
        if (toSend.Count == 0)
        {
            return;
        }

        var proposals = toSend.Where(request => request.Kind is RequestKind.Proposal or RequestKind.Opening).Select(ToWire).ToList();
        foreach (var batch in RequestBatches.Cut(proposals, int.MaxValue, settings.MaxBatchBytes))
        {
            contacts.TellLeader(new ProposeRequests(null, batch) { ClusterId = contacts.ClusterId }, port.Self);
        }

        var queries = toSend.Where(request => request.Kind == RequestKind.Query);
        foreach (var same in queries.GroupBy(request => (request.Tries.SentTo, request.Consistency)))
        {
            foreach (var batch in RequestBatches.Cut([.. same.Select(ToWire)], int.MaxValue, settings.MaxBatchBytes))
            {
                TellServer(same.Key.SentTo, new QueryRequests(null, batch)
                {
                    ClusterId = contacts.ClusterId, Consistency = same.Key.Consistency,
                });
            }
        }

        foreach (var request in toSend.Where(request => request.Message is not null))
        {
            var message = request.Message!(request.Id) with { ClusterId = contacts.ClusterId };
            var left = request.Deadline - port.Now;
            contacts.TellLeader(
                message is ChangeMembersRequest change && left > TimeSpan.Zero ? change with { ProbeTime = left * ProbePart } : message,
                port.Self);
        }
    }

    private void TellServer(string? path, object message)
    {
        if (path is null)
        {
            contacts.TellLeader(message, port.Self);
        }
        else
        {
            contacts.Tell(path, message, port.Self);
        }
    }

    private ClientRequest ToWire(Request request) => new(request.Id, request.Payload)
    {
        MaxAnswerBytes = settings.MaxAnswerBytes,
        TraceParent = request.TraceParent,
        Session = request.Kind == RequestKind.Opening
            ? new SessionOpening(settings.SessionTimeout)
            : request.Session is { } joined ? new SessionStep(joined.Id, request.Sequence, joined.Acknowledged) : null,
    };
}

internal static class RequestBatches
{
    /// <summary>A request larger than the limit gets its own batch.</summary>
    public static IEnumerable<IReadOnlyList<ClientRequest>> Cut(IReadOnlyList<ClientRequest> requests, int maxRequests, int maxBytes)
    {
        var batch = new List<ClientRequest>();
        var sizeBytes = 0;
        foreach (var request in requests)
        {
            if (batch.Count > 0 && (batch.Count >= maxRequests || sizeBytes + request.SizeBytes > maxBytes))
            {
                yield return batch;
                batch = [];
                sizeBytes = 0;
            }

            batch.Add(request);
            sizeBytes += request.SizeBytes;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }
}

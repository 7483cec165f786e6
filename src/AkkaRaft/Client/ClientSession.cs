using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Opens a session before the first command, and a new one when it expires.</summary>
internal sealed class ClientSession(
    RaftClientSettings settings, Contacts contacts, ClientPort port, RequestQueue requests, RequestOutcomes outcomes)
{
    private OpenedSession? _session;
    private Request? _opening;

    public (Rejected Rejection, string Words)? OpeningRefusal { get; set; }

    public bool IsOpening => _opening is not null;

    public void OpenIfNeeded()
    {
        if (_session is not null || _opening is { IsDone: false } || !settings.Session
            || !requests.Waiting.Any(request => request is { Kind: RequestKind.Proposal, Session: null, IsDone: false }))
        {
            return;
        }

        _opening = new Request(RequestKind.Opening, Payload.None) { AskedAt = port.Now, Deadline = port.Now + settings.Timeout };
        requests.Enqueue(_opening);
    }

    /// <summary>Whether the request can be sent now. Assigns a command its sequence number.</summary>
    public bool Admit(Request request)
    {
        if (request.Kind != RequestKind.Proposal || request.Session is not null || !settings.Session)
        {
            return true;
        }

        if (_session is not { HasRoom: true } session)
        {
            return false;
        }

        request.Join(session);
        request.Id = 0;
        return true;
    }

    public void OnOpened(Request opening, ResultAnswer answer, Outcome outcome)
    {
        outcomes.Succeed(opening, outcome);
        if (opening == _opening)
        {
            _opening = null;
            OpeningRefusal = null;
            _session = new OpenedSession(answer.OpenedSession ?? new SessionId(answer.Index.Value));
        }

        port.FlushLater();
    }

    /// <summary>A command can move to a new session only if no earlier attempt may have been applied.</summary>
    public void OnExpired(Request request, string words)
    {
        if (request.Session == _session)
        {
            _session = null;
        }

        if (request.Tries.MayBeInLog)
        {
            outcomes.Fail(request, $"{words}. An earlier attempt may have been applied", IndeterminateReason.SessionExpired);
            return;
        }

        request.LeaveSession();
        requests.Enqueue(request);
        port.FlushLater();
    }

    public void Close()
    {
        if (_session is { } session && contacts.LeaderPath is not null)
        {
            var closing = new ClientRequest(port.NextId(), Payload.None) { Session = new SessionClosing(session.Id) };
            contacts.TellLeader(new ProposeRequests(null, [closing]) { ClusterId = contacts.ClusterId }, ActorRefs.NoSender);
        }
    }
}

internal sealed class OpenedSession(SessionId id)
{
    private readonly HashSet<long> _answered = [];
    private long _last;

    public SessionId Id { get; } = id;

    /// <summary>All commands up to this sequence number have been answered.</summary>
    public long Acknowledged { get; private set; }

    public bool HasRoom => _last - Acknowledged < SessionLimits.MaxUnacknowledged;

    public long Next() => ++_last;

    public void Acknowledge(long sequence)
    {
        _answered.Add(sequence);
        while (_answered.Remove(Acknowledged + 1))
        {
            Acknowledged++;
        }
    }
}

namespace AkkaRaft.Client;

internal enum RequestKind
{
    Proposal,
    Query,

    Opening,
    Transfer,

    Change,
}

/// <summary>A pending request. Only the client's actor modifies it.</summary>
internal sealed class Request(RequestKind kind, Payload payload)
{
    private (OpenedSession Session, long Sequence)? _inSession;

    public RequestKind Kind { get; } = kind;

    public Payload Payload { get; } = payload;

    public QueryTarget Target { get; init; }

    public Consistency Consistency => Target.Consistency;

    public string? ContactPath => Target.ContactPath;

    public string? TraceParent { get; init; }

    /// <summary>Builds the message of a transfer or change from the request id.</summary>
    public Func<long, ClientMessage>? Message { get; init; }

    public TaskCompletionSource<Outcome> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TimeSpan AskedAt { get; set; }

    public TimeSpan Deadline { get; set; }

    /// <summary>Attempts within one session share the id, so an answer to any of them completes the request.</summary>
    public long Id { get; set; }

    public RequestTries Tries { get; } = new();

    public RequestRejections Rejections { get; } = new();

    public OpenedSession? Session => _inSession?.Session;

    public long Sequence => _inSession?.Sequence ?? 0;

    public bool IsDone => Completion.Task.IsCompleted;

    public bool NeedsLeader => !Consistency.IsLocal;

    /// <summary>Whether it is safe to resend after an unknown outcome.</summary>
    public bool IsRepeatable => Kind is RequestKind.Query or RequestKind.Opening || Session is not null;

    public void Join(OpenedSession session)
    {
        _inSession = (session, session.Next());
    }

    public void LeaveSession()
    {
        _inSession?.Session.Acknowledge(Sequence);
        _inSession = null;
    }
}

internal readonly record struct QueryTarget(Consistency Consistency, string? ContactPath);

internal sealed class RequestTries
{
    public int Count { get; private set; }

    public TimeSpan SentAt { get; private set; }

    /// <summary>Null for the leader.</summary>
    public string? SentTo { get; private set; }

    public Term Term { get; private set; }

    public long History { get; private set; }

    public bool WaitsAtServer { get; set; }

    /// <summary>An earlier attempt may be in the log, so a retry is safe only in the same session.</summary>
    public bool MayBeInLog { get; set; }

    public void Note(TimeSpan now, string? to, Term term, long history)
    {
        Count++;
        (SentAt, SentTo, Term, History, WaitsAtServer) = (now, to, term, history, false);
    }
}

internal sealed class RequestRejections
{
    public int Count { get; set; }

    public TimeSpan NotBefore { get; set; }

    public (Rejected Rejection, string Words)? Last { get; set; }
}

internal sealed record Outcome(LogIndex Index, Payload? Result, RequestFacts Facts);

internal sealed class StatusRequest(string contactPath, bool withDigest, LogIndex wantedSnapshot = default)
{
    public string ContactPath { get; } = contactPath;

    public bool WithDigest { get; } = withDigest;

    public LogIndex WantedSnapshot { get; } = wantedSnapshot;

    public IReadOnlyList<ServerId> FormWithout { get; init; } = [];

    public TaskCompletionSource<RaftStatus> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TimeSpan AskedAt { get; set; }

    public TimeSpan Deadline { get; set; }

    public TimeSpan NextTry { get; set; }

    public int Tries { get; set; }
}

internal sealed record CancelRequest(object Request);

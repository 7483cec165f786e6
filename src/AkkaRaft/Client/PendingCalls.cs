using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Client;

/// <summary>Holds a client's calls until they end, and decides whether a call succeeds, fails or is sent again.</summary>
/// <remarks>A command or a query waits in a queue for room, and then in <see cref="Waiting"/> for a server.</remarks>
internal sealed class PendingCalls
{
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest delay before a resend, as a multiple of the first.</summary>
    private const int MaxResendFactor = 8;

    /// <summary>This many ids, and their answers, fit into the smallest frame.</summary>
    private const int MaxOverduePerMessage = 1024;

    /// <summary>Requests of this size can fill a link for longer than their timeout.</summary>
    private const int LargeBytes = 8 << 10;

    /// <summary>How long a call goes unanswered before the client asks whether its server has it. That costs a few bytes.</summary>
    private static readonly TimeSpan OverdueAfter = TimeSpan.FromMilliseconds(500);

    private readonly RaftClientSettings _settings;
    private readonly IServerView _contacts;
    private readonly Func<TimeSpan> _clock;
    private readonly SessionKeeper _session;
    private readonly FrameCheck _frames;
    private readonly CallFailures _failures;

    private readonly FlowControl<Call> _queued;
    private readonly List<Call> _waiting = [];
    private readonly Dictionary<long, Call> _sent = [];
    private int _shed;

    public PendingCalls(RaftClientSettings settings, IServerView contacts, Func<TimeSpan> clock, Action<TimeSpan>? wake = null)
    {
        _settings = settings;
        _contacts = contacts;
        _clock = clock;
        _session = new SessionKeeper(settings);
        _frames = new FrameCheck(settings);
        _failures = new CallFailures(contacts, _session, _frames, clock);
        _queued = new FlowControl<Call>(settings.MaxQueuedBytes, OnDropped, wake);
    }

    public IReadOnlyList<Call> Waiting => _waiting;

    /// <summary>The calls whose latest attempt has no final answer yet.</summary>
    public Dictionary<long, Call>.ValueCollection Sent => _sent.Values;

    public int Count => _queued.Count + _waiting.Count + _sent.Count;

    public bool NeedsLeader => _waiting.Concat(_sent.Values).Any(call => call.NeedsLeader);

    /// <summary>Whether a call waits to be sent to the leader.</summary>
    public bool WaitsForLeader => _waiting.Exists(call => call.NeedsLeader);

    /// <summary>The id of the latest attempt.</summary>
    public long LastId { get; set; }

    public SessionId? Session => _session.Id;

    /// <inheritdoc cref="SessionKeeper.LastToken" />
    public Secret LastToken => _session.LastToken;

    /// <summary>Returns the messages that ask a server whether it has these calls, and tell it which of them are canceled.</summary>
    public static IEnumerable<ClientMessage> ChecksOf(IEnumerable<Call> overdue) =>
        overdue.Chunk(MaxOverduePerMessage).Select(calls => new ClientMessage
        {
            Overdue = [.. calls.Select(call => call.Id)],
            Canceled = [.. calls.Where(call => call.IsCancellationSent).Select(call => call.Id)],
        });

    public void Add(Call call)
    {
        call.AskedAt = _clock();
        call.Deadline = call.AskedAt + (call.Timeout ?? _settings.Timeout);

        // A remote server could not read such a request, and would drop the other requests of its message too.
        if (RequestRanges.WhyNotStorable(call.Request) is { } why)
        {
            _failures.FailNotStorable(call, why);
            return;
        }

        if (call.Payload is not null)
        {
            call.Queue = _queued.QueueOf(call.Request, call.NeedsLeader ? null : call.ContactPath);
        }

        // Only the call's own queue counts, so a flood of commands leaves room for queries, renewals and an operator's requests.
        var isExempt = call.IsOpening || _frames.IsProbe(call) || call.Request is ServerRequest;
        if (!isExempt && (call.Queue?.Count ?? 0) + _waiting.Count + _sent.Count >= _settings.MaxPendingRequests)
        {
            Reject(call, $"this client already has {_settings.MaxPendingRequests} pending requests. "
                + "Reduce the load, or raise akka-raft.client.max-pending-requests");
            return;
        }

        if (call.Queue is null)
        {
            _waiting.Add(call);
            return;
        }

        call.Ticket = FlowControl<Call>.TicketFor(call, call.Request, call.Flow, call.AskedAt, call.Deadline - call.AskedAt);
        if (!call.Queue.TryAdd(call.Ticket))
        {
            Reject(call, "this client's queue has used its share of the memory. Reduce the load, or raise the process's memory limit");
            return;
        }

        StartQueued(call.AskedAt);
    }

    /// <summary>Fails a call as overloaded instead of adding it.</summary>
    public void Reject(Call call, string why)
    {
        _shed++;
        call.AskedAt = _clock();
        _failures.FailOverloaded(call, why);
    }

    /// <summary>Moves the calls that now fit into their windows to <see cref="Waiting"/>.</summary>
    public void StartQueued(TimeSpan now) => _queued.StartInto(_waiting, now);

    /// <summary>Returns a message that tells the leader how many calls were rejected here since the last one, or null.</summary>
    public ClientMessage? TakeShedReport()
    {
        var report = _shed > 0 ? new ClientMessage { Shed = _shed } : null;
        _shed = 0;
        return report;
    }

    public void OpenSessionIfNeeded()
    {
        if (_session.MayOpen && _waiting.Find(_session.IsAwaitedBy) is { } first)
        {
            Add(_session.BeginOpening(first.Token));
        }
    }

    /// <summary>If a call seems too large, asks its server what it takes now.</summary>
    public void ProbeFrameIfNeeded()
    {
        if (!_frames.IsProbing && _waiting.Find(_frames.IsAwaitedBy) is { } large)
        {
            Add(_frames.BeginProbe(large));
        }
    }

    /// <summary>Offers each waiting call to the sender in turn. Those for which it returns false keep waiting, in their order.</summary>
    public void SendWaiting(Predicate<Call> trySend) => _waiting.RemoveAll(call => call.IsDone || trySend(call));

    /// <summary>Lets the waiting calls go at once, and resets their delays.</summary>
    public void EndBackoffs() => _waiting.ForEach(call => call.Backoff = default);

    /// <summary>Whether an answer with this id belongs to a call that only a leader can serve.</summary>
    public bool IsForLeader(long id) => _sent.TryGetValue(id, out var call) && call.NeedsLeader;

    /// <summary>
    /// Assigns a command its sequence number. Returns false if no session is open yet, if the session is full, or if the call is too large.
    /// </summary>
    public bool TryPrepare(Call call)
    {
        if (_frames.IsAwaitedBy(call))
        {
            return false;
        }

        // The server would close the connection at each attempt, and all other calls would suffer too.
        if (_frames.SizeFor(call).IsExceededBy(call))
        {
            _failures.FailTooLarge(call);
            return false;
        }

        return _session.TryAdmit(call);
    }

    /// <summary>Records that a call is sent to a path, or to the leader if the path is null. Returns the request to send.</summary>
    public ClientRequest BeginAttempt(Call call, TimeSpan now, string? path)
    {
        // Keep the id if a late answer to an earlier attempt can still complete the call. A former leader may be wrong by now.
        var isSameServer = call.Attempt.Term == _contacts.Leader.Term && call.Attempt.SentTo == path;
        var keepsId = call.Id != 0 && (call.Request is ServerRequest || (call.IsRepeatable && isSameServer));
        if (!keepsId)
        {
            LastId++;
            call.Id = LastId;
        }

        call.BeginAttempt(now, path, _contacts.Leader);
        _sent.Add(call.Id, call);
        return RequestOf(call, now);
    }

    /// <summary>
    /// Returns the commands and queries whose server should be asked whether it has them: Akka.Remote can lose a message on a working
    /// connection. Other overdue calls are no larger than that question, so they are prepared to be sent again. A canceled call is
    /// overdue at once, so that its server can drop it.
    /// </summary>
    public List<Call> TakeOverdue(TimeSpan now)
    {
        Abandon(call => call.Payload is null && IsOverdue(call, now));
        var overdue = _sent.Values.Where(call => IsOverdue(call, now) || IsNewlyCanceled(call)).ToList();
        foreach (var call in overdue)
        {
            call.CheckedAt = now;
            call.IsCancellationSent = call.IsCanceled;
        }

        return overdue;
    }

    public void OnAnswer(Answers answers, Answer answer, TimeSpan now)
    {
        if (!_sent.Remove(answer.Id, out var call))
        {
            return;
        }

        FlowControl<Call>.OnAnswer(call.Ticket, answer, now);
        if (call.IsLate)
        {
            call.Ticket!.Release();
            return;
        }

        switch (answer)
        {
            case ResultAnswer { Index.Value: 0, Result: { } rejection } when call.Request is ProposeRequest:
                OnCallerRefused(call, new CallResult(LogIndex.Zero, rejection, _failures.DiagnosticsOf(call)));
                break;
            case ResultAnswer result:
                var diagnostics = new RequestDiagnostics(answers.Server, answers.Term, answers.Server, [], now - call.AskedAt);
                call.Succeed(new CallResult(result.Index, result.Result, diagnostics));
                _session.OnResult(call, result);
                break;
            case WaitingAnswer waiting:
                call.WaitsAtServer = true;
                if (call.WaitingSince is null)
                {
                    call.WaitingSince = now;
                    call.Deadline = now + waiting.AtMost + _settings.Timeout;
                }

                _sent.Add(call.Id, call);
                break;
            case LostAnswer when call.CheckedAt is null || call.WaitsAtServer:
                // This refers to an earlier attempt, or to a blocking query that has begun to wait since the check.
                _sent.Add(call.Id, call);
                break;
            case LostAnswer:
                call.Losses++;
                call.MayBeInLog = call.IsCommand;
                _waiting.Add(call);
                break;
            case NoResultAnswer none:
                _failures.FailWithoutResult(call, none);
                break;
            case FailureAnswer failure:
                OnFailure(answers, call, failure);
                break;
        }

        // A server that only refers the call to the leader says nothing about the leader's frames.
        if (call.IsDone)
        {
            _frames.SizeFor(call).Learn(answers, now);
        }
    }

    public void OnStatus(StatusAnswer answer)
    {
        if (_sent.Remove(answer.Id, out var call))
        {
            call.Succeed(new CallResult(answer.Status.LastApplied, null, _failures.DiagnosticsOf(call), answer));
        }
    }

    /// <summary>Retries calls that reached another cluster. This is safe: only reads are sent before the cluster id is known.</summary>
    public void OnOtherCluster(ServerId server, IEnumerable<Answer> answers)
    {
        foreach (var answer in answers)
        {
            if (_sent.Remove(answer.Id, out var call))
            {
                call.Rejection = Rejection.Of(RejectionReason.WrongCluster).Explain(server);
                RetryLater(call);
            }
        }

        foreach (var call in _waiting.Where(call => _contacts.AreAllForeign && call.Request is not ServerRequest))
        {
            _failures.FailAllForeign(call);
        }
    }

    /// <summary>Fails the calls, because the cluster was replaced by one that the client must not follow.</summary>
    /// <remarks>Later calls try again, because an operator may bring the data back. Any server can still be asked for its status.</remarks>
    public void OnHistoryLost(string why)
    {
        Abandon(call => call.Request is not ServerRequest);
        foreach (var call in _waiting.Where(call => call.Request is not ServerRequest))
        {
            _failures.FailHistoryLost(call, why);
        }

        _waiting.RemoveAll(call => call.IsDone);
    }

    /// <summary>Stops waiting for answers to the matching calls. Resends each call if that is safe, and fails it otherwise.</summary>
    public void Abandon(Func<Call, bool> isLost)
    {
        foreach (var call in _sent.Values.Where(isLost))
        {
            _sent.Remove(call.Id);
            if (call.IsLate)
            {
                call.Ticket!.Release();
            }
            else if (call.IsRepeatable)
            {
                call.MayBeInLog = call.IsCommand;
                _waiting.Add(call);
            }
            else
            {
                _failures.FailLeaderReplaced(call);
            }
        }
    }

    public void Expire(TimeSpan now)
    {
        _queued.DropLate(now);
        Abandon(call => call.IsLate && call.Deadline <= now);

        // If a link slows down, the last parts of a large window take long. A download fails only when none arrives.
        foreach (var part in _sent.Values.Where(call => call.Deadline <= now && call is { IsBackupPart: true, Queue.AnsweredAt: not null }))
        {
            // Such a link also drops much of the window, and TCP delivers nothing for seconds while it repairs that. After a connection
            // has ended, the part is in a later attempt.
            var answeredAt = part.Queue!.AnsweredAt!.Value;
            var mayBeRecovering = part.Attempt.Count == 1 && now - answeredAt < BackupDownload.MaxStall;
            part.Deadline = (mayBeRecovering ? now : answeredAt) + _settings.Timeout;
        }

        // A canceled query that waits at a server could keep its place for minutes.
        foreach (var call in _sent.Values.Where(call => call.Deadline <= now || call is { WaitsAtServer: true, IsCanceled: true }))
        {
            // If the next large command took this one's room, the link's backlog would grow, and all commands would time out.
            if (call is { InSession: not null, Ticket.SizeBytes: >= LargeBytes })
            {
                call.IsLate = true;
                call.Deadline += 2 * _settings.Timeout;
            }
            else
            {
                _sent.Remove(call.Id);
            }

            _failures.FailUnanswered(call);
        }

        foreach (var call in _waiting.Where(call => call.Deadline <= now))
        {
            _failures.FailUnsent(call);
        }

        _waiting.RemoveAll(call => call.IsDone);
    }

    public void FailAll()
    {
        foreach (var call in _waiting.Concat(_sent.Values).Concat(_queued.TakeAll()))
        {
            _failures.FailStopped(call, isSent: _sent.ContainsKey(call.Id));
        }
    }

    private ClientRequest RequestOf(Call call, TimeSpan now)
    {
        var request = call.Request with
        {
            Id = call.Id,
            MaxAnswerBytes = _settings.MaxAnswerBytes,
            SendsReceipts = true,
            TimeLeft = ClientRequest.TimeUntil(call.Deadline, now),
            Timeout = call.Timeout ?? _settings.Timeout,
            GivesUpEarlyBy = call.GivesUpAt is { } at && at < call.Deadline ? call.Deadline - at : TimeSpan.Zero,
        };
        return request switch
        {
            ProposeRequest { Entry: Command command } proposal when call.InSession is var (session, sequence) => proposal with
            {
                Entry = new SessionCommand(session.Id, sequence, session.Acknowledged, command),
                RetriedIn = call.MayBeInLog ? call.Attempt.Term : Term.Zero,
            },
            QueryRequest query when call.WaitingSince is { } since => query with { Waited = now - since },

            // Reserve a tenth of the remaining time for the answer to arrive.
            ChangeMembersRequest change when call.Deadline > now => change with { ProbeTime = (call.Deadline - now) * 0.9 },
            _ => request,
        };
    }

    private static bool IsNewlyCanceled(Call call) => call is { IsCanceled: true, IsCancellationSent: false, Payload: not null };

    /// <summary>Whether a call has gone unanswered for too long. The time grows with each attempt, to spare a slow server.</summary>
    private bool IsOverdue(Call call, TimeSpan now)
    {
        var first = call.Request is ServerRequest ? _settings.ProbeInterval : OverdueAfter;
        var doublings = call.Payload is null ? call.Attempt.Count : call.Losses;
        return (call.IsRepeatable || call.IsLate) && !call.WaitsAtServer
            && now - (call.CheckedAt ?? call.Attempt.SentAt) >= ExponentialBackoff.Double(first, MaxResendFactor * first, doublings);
    }

    /// <summary>Fails a call that was never sent, because its window stayed full.</summary>
    private void OnDropped(Ticket<Call> ticket)
    {
        var call = ticket.Request;
        if (call.IsCanceled)
        {
            call.Fail(cause: null);
            return;
        }

        // If the calls before it are stuck, this is an outage, and their reason is the one to report.
        var isMoving = _clock() - call.Queue!.AnsweredAt < _settings.Timeout / 2;
        if (!isMoving && _waiting.Find(other => other.Queue == call.Queue) is { } stuck)
        {
            call.Rejection = stuck.Rejection;
            _failures.FailUnsent(call);
            return;
        }

        // A silent leader may be dead, and its successor must not report that as overload.
        if (isMoving)
        {
            _shed++;
        }

        _failures.FailDropped(call, isMoving);
    }

    /// <summary>Ends a call because the leader has kept a command out of the log, or has refused to open a session for its token.</summary>
    private void OnCallerRefused(Call call, CallResult rejection)
    {
        if (call.IsOpening)
        {
            // Other users may share this client. The next opening tries one of their tokens.
            call.Fail(cause: null);
            var refused = _waiting.FindAll(each => _session.IsAwaitedBy(each) && each.Token == call.Request.Token);
            refused.ForEach(each => each.Succeed(rejection));
        }
        else if (call.MayBeInLog && !call.IsLogin)
        {
            // The earlier attempt may itself have ended the login, or have turned authentication on.
            _failures.FailRetryRefused(call);
        }
        else
        {
            call.Succeed(rejection);
        }
    }

    private void OnFailure(Answers answers, Call call, FailureAnswer answer)
    {
        var formerLeader = _contacts.Leader.Path;
        _contacts.OnFailure(answers, answer);
        switch (answer.Failure)
        {
            case Rejection { Reason: RejectionReason.CommandFailed } failed:
                _failures.FailThrown(call, failed);
                break;
            case UnknownOutcome { Reason: IndeterminateReason.StateMachineHalted } halted when !call.IsOpening:
                _failures.FailHalted(call, halted);
                break;
            case UnknownOutcome unknown when !call.IsRepeatable:
                _failures.FailUncommitted(call, answers.Server, unknown);
                break;
            case UnknownOutcome:
                call.MayBeInLog = true;
                RetryLater(call);
                break;
            case Rejection shed when answer.IsShed && !call.MayBeInLog && !call.Request.IsUrgent:
                _failures.FailRejected(call, _contacts.Explain(shed, answers.Server));
                break;
            case Rejection rejected:
                OnRejected(call, _contacts.Explain(rejected, answers.Server), isSameLeader: _contacts.Leader.Path == formerLeader);
                break;
        }
    }

    private void OnRejected(Call call, Rejection rejection, bool isSameLeader)
    {
        call.Rejection = rejection;
        if (call.IsOpening)
        {
            _session.OnOpeningRejected(rejection);
            foreach (var command in _waiting.Where(waiting => rejection.IsFinal() && waiting.IsCommand))
            {
                _failures.FailRejected(command, rejection);
            }
        }

        // Do not retry a change close to its deadline: a timeout would turn a definite rejection into an unknown outcome.
        var isChange = call.Request is ChangeMembersRequest
            or ProposeRequest { Entry: SkipEntry or Resync or ActivateVersion or HandlerChange or HoldChange };
        if (rejection.IsFinal() || (isChange && call.Deadline - _clock() <= _settings.Timeout / 8))
        {
            _failures.FailRejected(call, rejection);
        }
        else if (rejection.Reason == RejectionReason.SessionExpired)
        {
            OnSessionExpired(call, rejection);
        }
        else
        {
            if (rejection.MeansNotLeader() && call.Attempt.SentTo is null && isSameLeader)
            {
                _contacts.Leader.Forget();
            }

            RetryLater(call);
        }
    }

    /// <summary>Retries the command in a new session, or fails it if an earlier attempt may have been applied.</summary>
    private void OnSessionExpired(Call call, Rejection rejection)
    {
        _session.OnExpired(call);
        if (call.MayBeInLog)
        {
            _failures.FailSessionExpired(call, rejection);
            return;
        }

        call.LeaveSession();
        _waiting.Add(call);
    }

    private void RetryLater(Call call)
    {
        var delay = call.Backoff.Delay == TimeSpan.Zero ? MinBackoff : ExponentialBackoff.Double(call.Backoff.Delay, MaxBackoff);
        call.Backoff = new Backoff(delay, _clock() + delay);
        _waiting.Add(call);
    }
}

using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Client;

/// <summary>Holds a client's calls until they end, and decides whether a call succeeds, fails or is sent again.</summary>
/// <remarks>A command or a query waits in <see cref="Queued"/> for room, and then in <see cref="Waiting"/> for a server.</remarks>
internal sealed class PendingCalls(RaftClientSettings settings, IServerView contacts, Func<TimeSpan> clock)
{
    private const double MinBackoffMilliseconds = 20;
    private const double MaxBackoffMilliseconds = 500;

    /// <summary>How often the delay before a resend doubles.</summary>
    private const int MaxDoublings = 3;

    /// <summary>This many ids, and their answers, fit into the smallest frame.</summary>
    private const int MaxOverduePerMessage = 1024;

    /// <summary>Requests of this size can fill a link for longer than their timeout.</summary>
    private const int LargeBytes = 8 << 10;

    /// <summary>How long a call goes unanswered before the client asks whether its server has it. That costs a few bytes.</summary>
    private static readonly TimeSpan OverdueAfter = TimeSpan.FromMilliseconds(500);

    // Local reads may go to a follower. Its frames differ from the leader's while an operator raises them on one server at a time.
    private readonly KnownFrameSize _leaderFrames = new(settings);
    private readonly KnownFrameSize _localFrames = new(settings);

    private ClientSession? _session;
    private Call? _opening;
    private Rejection? _openingRejection;
    private Call? _frameProbe;
    private int _shed;

    public List<Call> Waiting { get; } = [];

    public Dictionary<long, Call> Sent { get; } = [];

    public int Count => Queued.Count + Waiting.Count + Sent.Count;

    public bool NeedsLeader => Waiting.Concat(Sent.Values).Any(call => call.NeedsLeader);

    /// <summary>The id of the latest attempt.</summary>
    public long LastId { get; set; }

    public SessionId? Session => _session?.Id;

    /// <summary>The last token that the leader has accepted. It serves to close the session.</summary>
    public Secret LastToken { get; private set; }

    private FlowControl<Call> Queued => field ??= new(settings.MaxQueuedBytes, OnDropped);

    /// <summary>Returns the messages that ask a server whether it has these calls, and tell it which of them are canceled.</summary>
    public static IEnumerable<ClientMessage> ChecksOf(IEnumerable<Call> overdue) =>
        overdue.Chunk(MaxOverduePerMessage).Select(calls => new ClientMessage
        {
            Overdue = [.. calls.Select(call => call.Id)],
            Canceled = [.. calls.Where(call => call.IsCancellationSent).Select(call => call.Id)],
        });

    public void Add(Call call)
    {
        call.AskedAt = clock();
        call.Deadline = call.AskedAt + (call.Timeout ?? settings.Timeout);

        // A remote server could not read such a request, and would drop the other requests of its message too.
        if (RequestRanges.WhyNotStorable(call.Request) is { } why)
        {
            Fail(call, Rejection.Of(RejectionReason.InvalidChange, why) with { Explanation = why });
            return;
        }

        if (call.Payload is not null)
        {
            call.Queue = Queued.QueueOf(call.Request, call.NeedsLeader ? null : call.ContactPath);
        }

        // Only the call's own queue counts, so a flood of commands leaves room for queries, renewals and an operator's requests.
        var isExempt = call.IsOpening || call == _frameProbe || call.Request is ServerRequest;
        if (!isExempt && (call.Queue?.Count ?? 0) + Waiting.Count + Sent.Count >= settings.MaxPendingRequests)
        {
            Reject(call, $"this client already has {settings.MaxPendingRequests} pending requests. "
                + "Reduce the load, or raise akka-raft.client.max-pending-requests");
            return;
        }

        if (call.Queue is null)
        {
            Waiting.Add(call);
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
        call.AskedAt = clock();
        Fail(call, Rejection.Of(RejectionReason.Overloaded).Explain(why));
    }

    /// <summary>Moves the calls that now fit into their windows to <see cref="Waiting"/>.</summary>
    public void StartQueued(TimeSpan now) => Queued.StartInto(Waiting, now);

    /// <summary>Returns a message that tells the leader how many calls were rejected here since the last one, or null.</summary>
    public ClientMessage? TakeShedReport()
    {
        var report = _shed > 0 ? new ClientMessage { Shed = _shed } : null;
        _shed = 0;
        return report;
    }

    public void OpenSessionIfNeeded()
    {
        if (_session is null && _opening is not { IsDone: false } && Waiting.Find(AwaitsSession) is { } first)
        {
            _opening = new Call(new ProposeRequest(new OpenSession(settings.SessionTimeout)) { Token = first.Token });
            Add(_opening);
        }
    }

    /// <summary>If a call seems too large, sends an empty read to the same server. Its answer says what that server takes now.</summary>
    public void ProbeFrameIfNeeded()
    {
        if (_frameProbe is not { IsDone: false } && Waiting.Find(AwaitsFrameSize) is { } large)
        {
            _frameProbe = new Call(new QueryRequest(Query: null, large.NeedsLeader ? Consistency.Linearizable : Consistency.Local));
            Add(_frameProbe);
        }
    }

    /// <summary>
    /// Assigns a command its sequence number. Returns false if no session is open yet, if the session is full, or if the call is too large.
    /// </summary>
    public bool TryPrepare(Call call)
    {
        if (AwaitsFrameSize(call))
        {
            return false;
        }

        // The server would close the connection at each attempt, and all other calls would suffer too.
        var frames = FramesFor(call);
        if (frames.IsExceededBy(call))
        {
            var why = $"it has {call.Payload!.Data.Length} bytes, but the servers take only "
                + $"{frames.MaxPayloadBytes}. Split it, or raise akka.remote.dot-netty.tcp.maximum-frame-size on all servers";
            Fail(call, Rejection.Of(RejectionReason.TooLarge).Explain(why));
            return false;
        }

        if (NeedsSession(call) && _session is { HasRoom: true })
        {
            call.InSession = new SessionSlot(_session, _session.Next());

            // An answer to an attempt in another session must not complete this one.
            call.Id = 0;
        }

        return !NeedsSession(call);
    }

    /// <summary>Records that a call is sent to a path, or to the leader if the path is null. Returns the request to send.</summary>
    public ClientRequest BeginAttempt(Call call, TimeSpan now, string? path)
    {
        // Keep the id if a late answer to an earlier attempt can still complete the call. A former leader may be wrong by now.
        var isSameServer = call.Attempt.Term == contacts.Leader.Term && call.Attempt.SentTo == path;
        var keepsId = call.Id != 0 && (call.Request is ServerRequest || (call.IsRepeatable && isSameServer));
        if (!keepsId)
        {
            LastId++;
            call.Id = LastId;
        }

        call.BeginAttempt(now, path, contacts.Leader);
        Sent.Add(call.Id, call);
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
        var overdue = Sent.Values.Where(call => IsOverdue(call, now) || IsNewlyCanceled(call)).ToList();
        foreach (var call in overdue)
        {
            call.CheckedAt = now;
            call.IsCancellationSent = call.IsCanceled;
        }

        return overdue;
    }

    public void OnAnswer(Answers answers, Answer answer, TimeSpan now)
    {
        if (!Sent.Remove(answer.Id, out var call))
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
                OnCallerRefused(call, new CallResult(LogIndex.Zero, rejection, DiagnosticsOf(call)));
                break;
            case ResultAnswer result:
                var diagnostics = new RequestDiagnostics(answers.Server, answers.Term, answers.Server, [], now - call.AskedAt);
                call.Succeed(new CallResult(result.Index, result.Result, diagnostics));
                if (call is { IsCommand: true, IsLogin: false })
                {
                    LastToken = call.Token;
                }

                // An entry that an operator has skipped opens no session. The client then asks for another one.
                if (call == _opening && result.OpenedSession is { } opened)
                {
                    _session = new ClientSession(opened);
                    LastToken = call.Request.Token;
                    _opening = null;
                    _openingRejection = null;
                }

                break;
            case WaitingAnswer waiting:
                call.WaitsAtServer = true;
                if (call.WaitingSince is null)
                {
                    call.WaitingSince = now;
                    call.Deadline = now + waiting.AtMost + settings.Timeout;
                }

                Sent.Add(call.Id, call);
                break;
            case LostAnswer when call.CheckedAt is null || call.WaitsAtServer:
                // This refers to an earlier attempt, or to a blocking query that has begun to wait since the check.
                Sent.Add(call.Id, call);
                break;
            case LostAnswer:
                call.Losses++;
                call.MayBeInLog = call.IsCommand;
                Waiting.Add(call);
                break;
            case NoResultAnswer none:
                call.Fail(call.Request is QueryRequest
                    ? new QueryFailedException(none.Why, DiagnosticsOf(call)) { TimedOut = none.TimedOut, IsFinal = !none.TimedOut }
                    : new ResultUnavailableException(none.Index, none.Why, DiagnosticsOf(call)));
                break;
            case FailureAnswer failure:
                OnFailure(answers, call, failure);
                break;
        }

        // A server that only refers the call to the leader says nothing about the leader's frames.
        if (call.IsDone)
        {
            FramesFor(call).Learn(answers, now);
        }
    }

    public void OnStatus(StatusAnswer answer)
    {
        if (Sent.Remove(answer.Id, out var call))
        {
            call.Succeed(new CallResult(answer.Status.LastApplied, null, DiagnosticsOf(call), answer));
        }
    }

    /// <summary>Retries calls that reached another cluster. This is safe: only reads are sent before the cluster id is known.</summary>
    public void OnOtherCluster(ServerId server, IEnumerable<Answer> answers)
    {
        foreach (var answer in answers)
        {
            if (Sent.Remove(answer.Id, out var call))
            {
                call.Rejection = Rejection.Of(RejectionReason.WrongCluster).Explain(server);
                RetryLater(call);
            }
        }

        foreach (var call in Waiting.Where(call => contacts.AreAllForeign && call.Request is not ServerRequest))
        {
            Fail(call, Rejection.Of(RejectionReason.WrongCluster).Explain("all contact points belong to another cluster"));
        }
    }

    /// <summary>Fails the calls, because the cluster was replaced by one that the client must not follow.</summary>
    /// <remarks>Later calls try again, because an operator may bring the data back. Any server can still be asked for its status.</remarks>
    public void OnHistoryLost(string why)
    {
        Abandon(call => call.Request is not ServerRequest);
        foreach (var call in Waiting.Where(call => call.Request is not ServerRequest))
        {
            Fail(call, Rejection.Of(RejectionReason.WrongCluster).Explain(why), isFinal: true);
        }

        Waiting.RemoveAll(call => call.IsDone);
    }

    /// <summary>Stops waiting for answers to the matching calls. Resends each call if that is safe, and fails it otherwise.</summary>
    public void Abandon(Func<Call, bool> isLost)
    {
        foreach (var call in Sent.Values.Where(isLost))
        {
            Sent.Remove(call.Id);
            if (call.IsLate)
            {
                call.Ticket!.Release();
            }
            else if (call.IsRepeatable)
            {
                call.MayBeInLog = call.IsCommand;
                Waiting.Add(call);
            }
            else
            {
                Fail(call, $"the leader of term {call.Attempt.Term} was replaced before it answered", IndeterminateReason.LeadershipLost);
            }
        }
    }

    public void Expire(TimeSpan now)
    {
        Queued.DropLate(now);
        Abandon(call => call.IsLate && call.Deadline <= now);

        // If a link slows down, the last parts of a large window take long. A download fails only when none arrives.
        foreach (var part in Sent.Values.Where(call => call.Deadline <= now && call is { IsBackupPart: true, Queue.AnsweredAt: not null }))
        {
            // Such a link also drops much of the window, and TCP delivers nothing for seconds while it repairs that. After a connection
            // has ended, the part is in a later attempt.
            var answeredAt = part.Queue!.AnsweredAt!.Value;
            var mayBeRecovering = part.Attempt.Count == 1 && now - answeredAt < BackupDownload.MaxStall;
            part.Deadline = (mayBeRecovering ? now : answeredAt) + settings.Timeout;
        }

        // A canceled query that waits at a server could keep its place for minutes.
        foreach (var call in Sent.Values.Where(call => call.Deadline <= now || call is { WaitsAtServer: true, IsCanceled: true }))
        {
            // If the next large command took this one's room, the link's backlog would grow, and all commands would time out.
            if (call is { InSession: not null, Ticket.SizeBytes: >= LargeBytes })
            {
                call.IsLate = true;
                call.Deadline += 2 * settings.Timeout;
            }
            else
            {
                Sent.Remove(call.Id);
            }

            var asked = call.Attempt.SentTo ?? contacts.Leader.Id?.Value ?? "the leader";
            var silence = call.Request is ServerRequest ? "does not answer" : "did not answer in time";
            var before = call.Rejection is { } rejection ? $". An earlier attempt was rejected: {rejection.Explanation}" : "";
            Fail(call, $"{asked} {silence}{before}", IndeterminateReason.TimedOut);
        }

        foreach (var call in Waiting.Where(call => call.Deadline <= now))
        {
            FailUnsent(call);
        }

        Waiting.RemoveAll(call => call.IsDone);
    }

    public void FailAll()
    {
        foreach (var call in Waiting.Concat(Sent.Values).Concat(Queued.TakeAll()))
        {
            var unanswered = call.Request is ServerRequest ? $"{call.ContactPath} did not answer before " : "";
            Fail(call, $"{unanswered}the client was stopped", Sent.ContainsKey(call.Id) ? IndeterminateReason.TimedOut : null);
        }
    }

    private ClientRequest RequestOf(Call call, TimeSpan now)
    {
        var request = call.Request with
        {
            Id = call.Id,
            MaxAnswerBytes = settings.MaxAnswerBytes,
            TimeLeft = ClientRequest.TimeUntil(call.Deadline, now),
            Timeout = call.Timeout ?? settings.Timeout,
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
        var first = call.Request is ServerRequest ? settings.ProbeInterval : OverdueAfter;
        var doublings = call.Payload is null ? call.Attempt.Count : call.Losses;
        return (call.IsRepeatable || call.IsLate) && !call.WaitsAtServer
            && now - (call.CheckedAt ?? call.Attempt.SentAt) >= first * (1 << Math.Min(doublings, MaxDoublings));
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
        var isMoving = clock() - call.Queue!.AnsweredAt < settings.Timeout / 2;
        if (!isMoving && Waiting.Find(other => other.Queue == call.Queue) is { } stuck)
        {
            call.Rejection = stuck.Rejection;
            FailUnsent(call);
            return;
        }

        // A silent leader may be dead, and its successor must not report that as overload.
        if (isMoving)
        {
            _shed++;
        }

        var cause = isMoving ? "the cluster is overloaded. Reduce the load, or try again later" : "the earlier requests have no answer yet";
        Fail(call, Rejection.Of(RejectionReason.Overloaded).Explain($"it was not sent, because {cause}"));
    }

    private void FailUnsent(Call call)
    {
        if (NeedsSession(call))
        {
            call.Rejection ??= _openingRejection;
        }

        Fail(call, call.Rejection?.Explanation ?? contacts.WhyNobody ?? WhyNotSent(call));
    }

    private bool NeedsSession(Call call) => settings.Session && call is { InSession: null, IsCommand: true, IsLogin: false };

    private KnownFrameSize FramesFor(Call call) => call.NeedsLeader ? _leaderFrames : _localFrames;

    /// <summary>Whether a call seems too large, but its server has not answered since it began. The frames may have been raised.</summary>
    private bool AwaitsFrameSize(Call call) => !call.IsDone && FramesFor(call).IsExceededBy(call) && FramesFor(call).IsOlderThan(call);

    private bool AwaitsSession(Call call) => NeedsSession(call) && !call.IsDone;

    /// <summary>Ends a call because the leader has kept a command out of the log, or has refused to open a session for its token.</summary>
    private void OnCallerRefused(Call call, CallResult rejection)
    {
        if (call.IsOpening)
        {
            // Other users may share this client. The next opening tries one of their tokens.
            call.Fail(cause: null);
            Waiting.FindAll(each => AwaitsSession(each) && each.Token == call.Request.Token).ForEach(each => each.Succeed(rejection));
        }
        else if (call.MayBeInLog && !call.IsLogin)
        {
            // The earlier attempt may itself have ended the login, or have turned authentication on.
            Fail(call, "an earlier attempt may have been applied, and the retry was refused because of its login or its permissions");
        }
        else
        {
            call.Succeed(rejection);
        }
    }

    private void OnFailure(Answers answers, Call call, FailureAnswer answer)
    {
        var formerLeader = contacts.Leader.Path;
        contacts.OnFailure(answers, answer);
        switch (answer.Failure)
        {
            case Rejection { Reason: RejectionReason.CommandFailed } failed:
                call.Fail(new CommandFailedException($"{failed.Detail}", DiagnosticsOf(call)));
                break;
            case UnknownOutcome { Reason: IndeterminateReason.StateMachineHalted } halted when !call.IsOpening:
                Fail(call, $"{halted.Detail}", halted.Reason);
                break;
            case UnknownOutcome unknown when !call.IsRepeatable:
                Fail(call, $"{answers.Server} lost its leadership before the entry was committed", unknown.Reason);
                break;
            case UnknownOutcome:
                call.MayBeInLog = true;
                RetryLater(call);
                break;
            case Rejection shed when answer.IsShed && !call.MayBeInLog && !call.Request.IsUrgent:
                Fail(call, contacts.Explain(shed, answers.Server));
                break;
            case Rejection rejected:
                OnRejected(call, contacts.Explain(rejected, answers.Server), isSameLeader: contacts.Leader.Path == formerLeader);
                break;
        }
    }

    private void OnRejected(Call call, Rejection rejection, bool isSameLeader)
    {
        call.Rejection = rejection;
        if (call.IsOpening)
        {
            _openingRejection = rejection;
            foreach (var command in Waiting.Where(waiting => rejection.IsFinal() && waiting.IsCommand))
            {
                Fail(command, rejection);
            }
        }

        // Do not retry a change close to its deadline: a timeout would turn a definite rejection into an unknown outcome.
        var isChange = call.Request is ChangeMembersRequest or ProposeRequest { Entry: SkipEntry or Resync or ActivateVersion or HandlerChange };
        if (rejection.IsFinal() || (isChange && call.Deadline - clock() <= settings.Timeout / 8))
        {
            Fail(call, rejection);
        }
        else if (rejection.Reason == RejectionReason.SessionExpired)
        {
            OnSessionExpired(call, rejection);
        }
        else
        {
            if (rejection.MeansNotLeader() && call.Attempt.SentTo is null && isSameLeader)
            {
                contacts.Leader.Forget();
            }

            RetryLater(call);
        }
    }

    /// <summary>Retries the command in a new session, or fails it if an earlier attempt may have been applied.</summary>
    private void OnSessionExpired(Call call, Rejection rejection)
    {
        if (call.InSession?.Session == _session)
        {
            _session = null;
        }

        if (call.MayBeInLog)
        {
            Fail(call, $"{rejection.Explanation}. An earlier attempt may have been applied", IndeterminateReason.SessionExpired);
            return;
        }

        call.LeaveSession();
        Waiting.Add(call);
    }

    private void RetryLater(Call call)
    {
        var doubled = 2 * call.Backoff.Delay.TotalMilliseconds;
        var delay = TimeSpan.FromMilliseconds(Math.Clamp(doubled, MinBackoffMilliseconds, MaxBackoffMilliseconds));
        call.Backoff = new Backoff(delay, clock() + delay);
        Waiting.Add(call);
    }

    private void Fail(Call call, Rejection rejection, bool isFinal = false)
    {
        call.Rejection = rejection;

        // Even a final rejection speaks only for this attempt. An earlier leader may have run other code, and accepted the command.
        var earlier = call.MayBeInLog ? "an earlier attempt may have been applied, and the retry was rejected: " : "";
        Fail(call, earlier + rejection.Explanation, isFinal: isFinal);
    }

    private void Fail(Call call, string why, IndeterminateReason? unknown = null, bool isFinal = false)
    {
        if (call.MayBeInLog)
        {
            unknown ??= IndeterminateReason.TimedOut;
        }

        var diagnostics = DiagnosticsOf(call);
        var rejection = call.Rejection?.Reason ?? RejectionReason.NoLeaderKnown;
        call.Fail((call, unknown) switch
        {
            // No caller awaits the request that opens a session. The commands that need the session have their own deadlines.
            ({ IsOpening: true }, _) => null,
            _ when call == _frameProbe => null,
            ({ Request: ServerRequest }, _) => new ContactUnreachableException(why, diagnostics),
            ({ Request: QueryRequest }, _) => new QueryFailedException(why, diagnostics, call.Rejection?.Reason) { IsFinal = isFinal },
            ({ IsCommand: true }, { } reason) => new ProposalIndeterminateException(reason, why, diagnostics),
            ({ IsCommand: true }, null) => new ProposalRejectedException(rejection, why, diagnostics) { Detail = call.Rejection?.Detail },
            (_, { } reason) => new AdministrationIndeterminateException(reason, why, diagnostics),
            (_, null) => new AdministrationRejectedException(rejection, why, diagnostics) { Detail = call.Rejection?.Detail },
        });
    }

    private RequestDiagnostics DiagnosticsOf(Call call) => contacts.Diagnostics(call.AskedAt, clock());

    private string WhyNotSent(Call call) => contacts.Leader switch
    {
        { Path: null, LastAnswer: null } => "no server has answered",
        { Path: null, WhyNotFormed: { } why } => why,
        { Path: null } => "no leader was found. An election is in progress, or a majority of the members is unreachable",
        var leader when _opening is not null && call.InSession is null => $"{leader.Id} did not open a session in time",
        var leader => $"{leader.Id}, the last known leader, is not responding",
    };
}

using System.Security.Cryptography;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.Server;

/// <summary>Acts as the client for each <see cref="Raft.Request"/>. Every request gets exactly one reply in bounded time.</summary>
/// <remarks>
/// It does not use the client's retries: an <c>ActorSelection</c> must get a rejection at once, with the leader's address.
/// </remarks>
internal sealed class PendingAsks(
    RaftSettings settings, PayloadCodec payloads, IActorContext context, ITimerScheduler timers, Action<OutgoingReply>? intercept)
{
    private static readonly TimeSpan FactsTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How long an unanswered request keeps its room in the window. Nothing reports that its leader has died.</summary>
    private static readonly TimeSpan ReleaseAfter = TimeSpan.FromSeconds(1);

    private readonly AskCodec _codec = new(payloads, settings.Protocol.MaxCommandBytes, settings.MaxAnswerBytes);
    private readonly ClientPermissions _clientPermissions = ClientPermissions.Of(context.System);
    private readonly Dictionary<long, PendingAsk> _pending = [];

    // Any sender could forge an answer, so ids start at a random number that cannot be guessed.
    private long _lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) >>> 3;
    private int _shed;

    public ReplyBacklog Backlog => field ??= new(context, timers, onRejected: () => _shed++);

    /// <summary>The requests that wait for room in their windows. Actors cannot be slowed down, so their memory has a limit.</summary>
    private FlowControl<PendingAsk> Queued =>
        field ??= new(settings.Protocol.MaxUncommittedBytes, OnDropped, GroupTimer.Of(context.System, () => timers));

    private TimeSpan Now => context.System.Scheduler.HighResMonotonicClock;

    public void OnRequest(Raft.Request request) => OnRequest(_codec.Encode(request));

    public void OnRequest(AskMessage message)
    {
        if (message.Request is ProposeRequest proposal && GuardedMessageQueue.IsFromHandler(context))
        {
            message = message with { Request = proposal with { IsFromHandler = true, IsUrgent = true } };
        }

        // The result passes through this system, so it must fit into both this system's frame and the caller's.
        var frame = Math.Min(message.Request.MaxAnswerBytes, settings.MaxAnswerBytes);
        _lastId++;
        var request = message.Request with { Id = _lastId, MaxAnswerBytes = frame, SendsReceipts = true };
        var ask = new PendingAsk(request, context.Sender, Now)
        {
            Deadline = Now + settings.RequestTimeout,
            Failure = message.Refusal ?? WhyDenied(message) ?? _codec.WhyRefused(message, settings.ClusterId),
            ResultKind = message.ResultKind,
            CorrelationId = message.CorrelationId,
        };
        if (_pending.Count >= settings.MaxPendingRequests)
        {
            Shed(ask, $"akka-raft.client.max-pending-requests is {settings.MaxPendingRequests}");
        }
        else if (ask.Request.Payload is not null && Backlog.IsFull(ask.Asker))
        {
            Shed(ask, ReplyBacklog.WhyFull);
        }
        else if (ask.Failure is null && ask.Request.Payload is not null)
        {
            Enqueue(ask);
        }
        else
        {
            _pending.Add(_lastId, ask);
            Send([ask]);
        }

        ScheduleCheck();
    }

    public void OnAnswers(Answers answers)
    {
        if (answers.Confirm() is { } receipt)
        {
            context.Sender.Tell(receipt, context.Self);
        }

        foreach (var answer in answers.Items)
        {
            if (_pending.TryGetValue(answer.Id, out var ask))
            {
                FlowControl<PendingAsk>.OnAnswer(ask.Ticket, answer, Now);
                OnAnswer(answer, ask, new RequestDiagnostics(answers.Server, answers.Term, answers.Server, [], Now - ask.AskedAt));
            }
        }

        SendQueued();
    }

    public void OnStatus(StatusAnswer answer)
    {
        var status = answer.Status;
        var ask = _pending.GetValueOrDefault(answer.Id);
        if (ask?.Failure is { } failure)
        {
            var leader = status.Members.FirstOrDefault(member => member.Id == status.Leader && member.Address.Length > 0);
            Fail(
                ask, failure with { Term = status.Term, Leader = status.Leader }, status.Server, leader?.Address,
                status.UnresponsiveMembers);
        }
        else if (ask is not null)
        {
            Reply(ask, new Raft.StatusReply(status));
        }
    }

    public void SendQueued()
    {
        List<PendingAsk> started = [];
        Queued.StartInto(started, Now);
        Send(started);
    }

    public void OnCheck()
    {
        var now = Now;
        Queued.DropLate(now);
        List<PendingAsk> due = [];
        foreach (var ask in _pending.Values)
        {
            if (now - ask.SentAt >= ReleaseAfter)
            {
                ask.Ticket?.Release();
            }

            if (ask.Deadline <= now && ask.Failure is { } failure)
            {
                Fail(ask, failure);
            }
            else if (ask.Deadline <= now)
            {
                ask.Failure = Unanswered(ask, $"no answer came within {SettingsReader.ToText(now - ask.AskedAt)}");
                ask.Deadline = now + FactsTimeout;
                due.Add(ask);
            }
            else if (ask.ResendAt <= now)
            {
                // A forwarded query is lost if a connection drops, and a status request if the server stops. Neither changes anything,
                // and a server ignores the copy of a query that it still has.
                ask.WasResent = true;
                due.Add(ask);
            }
        }

        Queued.StartInto(due, now);
        Send(due);
        if (_shed > 0)
        {
            context.Self.Tell(new ClientMessage { Shed = _shed }, context.Self);
            _shed = 0;
        }

        ScheduleCheck();
    }

    public void End()
    {
        foreach (var ask in Queued.TakeAll())
        {
            Fail(ask, Rejection.Of(RejectionReason.ShuttingDown, "it has stopped"));
        }

        foreach (var ask in _pending.Values)
        {
            Fail(ask, ask.Failure ?? Unanswered(ask, $"{(ask.Request is ServerRequest ? "it" : settings.ServerId)} has stopped"));
        }

        Backlog.End();
    }

    /// <summary>Checks the sender's permissions. The server cannot do that, because it sees this actor as the sender.</summary>
    private Rejection? WhyDenied(AskMessage message) =>
        _clientPermissions.WhyDenied(message, context.Sender) is { } why ? Rejection.Of(RejectionReason.InvalidCommand, why) : null;

    private void Enqueue(PendingAsk ask)
    {
        // Each Ask has a temporary actor of its own, so its caller is its actor system.
        var sender = ask.Asker.Path;
        var flow = sender.Parent?.Name == "temp" ? sender.Address.GetHashCode() : ask.Asker.GetHashCode();
        ask.Ticket = FlowControl<PendingAsk>.TicketFor(ask, ask.Request, flow, ask.AskedAt, settings.RequestTimeout);
        if (!Queued.QueueOf(ask.Request, server: null).TryAdd(ask.Ticket))
        {
            Shed(ask, "too many of this sender's requests are waiting");
            return;
        }

        _pending.Add(ask.Request.Id, ask);
        SendQueued();
    }

    private void OnDropped(Ticket<PendingAsk> ticket) =>
        Shed(ticket.Request, $"the request has waited in its queue for {ticket.Waited.TotalMilliseconds:0} ms");

    private void Shed(PendingAsk ask, string why)
    {
        _shed++;
        Fail(ask, Rejection.Of(RejectionReason.Overloaded, why));
    }

    /// <summary>Sends requests. For one that has already failed, fetches the server's status instead, for the error message.</summary>
    private void Send(List<PendingAsk> asks)
    {
        var now = Now;
        List<ClientRequest> batch = [];
        foreach (var ask in asks)
        {
            var request = ask.Failure is null ? ask.Request : new GetStatus { Id = ask.Request.Id };

            // Each wait is longer than all earlier ones together, so a slow server gets few repeats.
            ask.SentAt ??= now;
            ask.ResendAt = request is QueryRequest or GetStatus ? now + (now - ask.SentAt) + (settings.RequestTimeout / 5) : null;
            if (request is ServerRequest)
            {
                context.Self.Tell(request, context.Self);
            }
            else
            {
                batch.Add(request with { TimeLeft = ClientRequest.TimeUntil(ask.Deadline, now), Timeout = settings.RequestTimeout });
            }
        }

        if (batch.Count > 0)
        {
            context.Self.Tell(new ClientMessage(batch), context.Self);
        }
    }

    private void ScheduleCheck()
    {
        if (_pending.Count > 0 && !timers.IsTimerActive(nameof(CheckAsks)))
        {
            // Rejections and heartbeats pass through the same actor of Akka.Remote, so a queue must drop few requests at a time.
            timers.StartSingleTimer(nameof(CheckAsks), new CheckAsks(), settings.RequestTimeout / (Queued.Count > 0 ? 50 : 10));
        }
    }

    private void OnAnswer(Answer answer, PendingAsk ask, RequestDiagnostics diagnostics)
    {
        switch (answer)
        {
            case WaitingAnswer when ask.IsBlocked:
                // This answers a copy that was sent before the first answer came. The deadline stands.
                break;
            case WaitingAnswer waiting:
                ask.Deadline = Now + waiting.AtMost + settings.RequestTimeout;
                ask.ResendAt = null;
                ask.IsBlocked = true;
                break;
            case FailureAnswer { Failure: Rejection { Reason: RejectionReason.NoLeaderKnown } } when ask.WasResent:
                // The unresponsive leader is gone. A new one may be elected before the deadline.
                ask.ResendAt = Now;
                break;
            case FailureAnswer failed:
                Fail(ask, failed.Failure, diagnostics.Server, failed.LeaderAddress, failed.UnresponsiveMembers);
                break;
            case ResultAnswer answered:
                Reply(ask, answered with { Result = IResultSelector.Select(answered.Result, ask.ResultKind) }, diagnostics);
                break;
            default:
                Reply(ask, answer, diagnostics);
                break;
        }
    }

    private void Reply(PendingAsk ask, Answer answer, RequestDiagnostics diagnostics) =>
        Reply(ask, _codec.ReplyOf(answer, ask.Request is QueryRequest, diagnostics, decode: ask.Asker is not Akka.Remote.RemoteActorRef));

    private void Fail(
        PendingAsk ask, RequestFailure failure, ServerId? server = null, string? leaderAddress = null, params IEnumerable<ServerId> silent)
    {
        server ??= settings.ServerId;
        var silentNodes = settings.Members.Where(member => member.Address.Length > 0 && silent.Contains(member.Id));
        var elapsed = Now - ask.AskedAt;
        var diagnostics = new RequestDiagnostics(server, failure.Term, failure.Leader, [.. silent.Select(id => id.Value)], elapsed)
        {
            ConnectionFailures = DialResults.Of(context.System).Explain(silentNodes.Select(member => member.Node)),
        };
        var rejection = failure is Rejection rejected ? rejected.Explain(server.Value) : null;
        var cause = rejection?.Explanation ?? failure.Detail ?? $"{server} lost its leadership before the entry was committed";
        var why = $"{cause} ({diagnostics}).";
        var unknown = "It is not known whether the proposal is committed";
        var what = ask.Request is ServerRequest ? "request" : "proposal";
        Reply(ask, (ask.Request, failure) switch
        {
            (QueryRequest, _) =>
                new Raft.QueryFailed(rejection?.Reason, $"The query failed: {why}", diagnostics) { LeaderAddress = leaderAddress },
            (_, UnknownOutcome doubt) =>
                new Raft.Indeterminate(doubt.Reason, $"{unknown}: {why}", diagnostics) { LeaderAddress = leaderAddress },
            _ => new Raft.Rejected(rejection!.Reason, $"The {what} was rejected: {why}", diagnostics)
            {
                LeaderAddress = leaderAddress,
                Detail = failure.Detail,
            },
        });
    }

    private void Reply(PendingAsk ask, Raft.Reply reply)
    {
        _pending.Remove(ask.Request.Id);
        ask.Ticket?.Release();
        reply = reply with { CorrelationId = ask.CorrelationId };
        if (intercept is null)
        {
            // The caller of a blocking query is patient.
            Backlog.Send(reply, ask.Asker, ask.IsBlocked ? settings.QueryWaitMax : ReplyBacklog.MaxWait);
        }
        else
        {
            intercept(new OutgoingReply(ask.Request, reply, ask.Asker, context.Self));
        }
    }

    private static RequestFailure Unanswered(PendingAsk ask, string why) => ask.Request is ServerRequest
        ? Rejection.Of(RejectionReason.ShuttingDown, why)
        : new UnknownOutcome(Term.Zero, null, IndeterminateReason.TimedOut) { Detail = why };

    private sealed record PendingAsk(ClientRequest Request, IActorRef Asker, TimeSpan AskedAt)
    {
        public required string ResultKind { get; init; }

        public required long? CorrelationId { get; init; }

        public TimeSpan Deadline { get; set; }

        public Ticket<PendingAsk>? Ticket { get; set; }

        /// <summary>Whether this is a query that waits for a change of the state.</summary>
        public bool IsBlocked { get; set; }

        public TimeSpan? SentAt { get; set; }

        public TimeSpan? ResendAt { get; set; }

        public bool WasResent { get; set; }

        public RequestFailure? Failure { get; set; }
    }
}

internal sealed record CheckAsks;

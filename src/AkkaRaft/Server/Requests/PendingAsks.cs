using System.Security.Cryptography;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Settings;
using AkkaRaft.Wire;

namespace AkkaRaft.Server.Requests;

/// <summary>Acts as the client for each <see cref="Raft.Request"/>. Every request gets exactly one reply in bounded time.</summary>
internal sealed class PendingAsks(
    RaftSettings settings, PayloadCodec payloads, IActorContext context, ITimerScheduler timers, Action<OutgoingReply>? intercept)
{
    private static readonly TimeSpan FactsTimeout = TimeSpan.FromMilliseconds(500);

    private readonly AskCodec _codec = new(payloads, settings.Protocol.MaxCommandBytes, settings.MaxAnswerBytes);
    private readonly ClientRights _clientRights = ClientRights.Of(context.System);
    private readonly Dictionary<long, PendingAsk> _pending = [];

    /// <summary>The pending queries that wait for a change of the state. They cause no work until then.</summary>
    private readonly HashSet<long> _blocked = [];

    // Any sender could forge an answer, so ids start at a random number that cannot be guessed.
    private long _lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) >>> 3;

    private TimeSpan Now => context.System.Scheduler.HighResMonotonicClock;

    public void OnRequest(Raft.Request request) => OnRequest(_codec.Encode(request));

    public void OnRequest(AskMessage message)
    {
        if (message.Request is ProposeRequest proposal && GuardedMessageQueue.IsFromHandler(context))
        {
            message = message with { Request = proposal with { IsFromHandler = true } };
        }

        // The result passes through this system, so it must fit into both this system's frame and the caller's.
        var frame = Math.Min(message.Request.MaxAnswerBytes, settings.MaxAnswerBytes);
        _lastId++;
        var ask = new PendingAsk(message.Request with { Id = _lastId, MaxAnswerBytes = frame }, context.Sender, Now)
        {
            Deadline = Now + settings.RequestTimeout,
            Failure = message.Refusal ?? WhyDenied(message) ?? _codec.WhyRefused(message, settings.ClusterId),
            ResultKind = message.ResultKind,
            CorrelationId = message.CorrelationId,
        };
        if (WhyOverloaded() is { } why)
        {
            Fail(ask, AskCodec.Refuse(RejectionReason.Overloaded, why));
            return;
        }

        _pending.Add(_lastId, ask);
        Send(ask);
        ScheduleCheck();
    }

    public void OnAnswers(Answers answers)
    {
        foreach (var answer in answers.Items)
        {
            if (_pending.TryGetValue(answer.Id, out var ask))
            {
                OnAnswer(answer, ask, new RequestFacts(answers.Server, answers.Term, answers.Server, [], Now - ask.AskedAt));
            }
        }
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

    public void OnCheck()
    {
        foreach (var ask in _pending.Values)
        {
            if (ask.Deadline <= Now && ask.Failure is { } failure)
            {
                Fail(ask, failure);
            }
            else if (ask.Deadline <= Now)
            {
                ask.Failure = Unanswered(ask, $"no answer came within {SettingsReader.ToText(Now - ask.AskedAt)}");
                ask.Deadline = Now + FactsTimeout;
                Send(ask);
            }
            else if (ask.ResendAt <= Now)
            {
                // A forwarded query is lost if a connection drops, and a status request if the server stops. Neither changes anything.
                ask.WasResent = true;
                Send(ask);
            }
        }

        ScheduleCheck();
    }

    public void End()
    {
        foreach (var ask in _pending.Values)
        {
            Fail(ask, ask.Failure ?? Unanswered(ask, $"{(ask.Request is ServerRequest ? "it" : settings.ServerId)} has stopped"));
        }
    }

    /// <summary>Checks the sender's rights. The server cannot do that, because it sees this actor as the sender.</summary>
    private Rejection? WhyDenied(AskMessage message) =>
        _clientRights.WhyDenied(message, context.Sender) is { } why ? AskCodec.Refuse(RejectionReason.InvalidCommand, why) : null;

    private string? WhyOverloaded()
    {
        // Each active request is a message in the server's mailbox, which also holds its timers. Each reply then passes through the one
        // actor of Akka.Remote that routes all outgoing messages. Heartbeats wait in both queues, so both must stay short.
        if (_pending.Count - _blocked.Count >= settings.MaxActiveRequests)
        {
            return $"akka-raft.max-active-requests is {settings.MaxActiveRequests}";
        }

        return _pending.Count >= settings.MaxPendingRequests
            ? $"akka-raft.client.max-pending-requests is {settings.MaxPendingRequests}"
            : null;
    }

    /// <summary>Sends the request. If it has already failed, fetches the server's status instead, for the error message.</summary>
    private void Send(PendingAsk ask)
    {
        var request = ask.Failure is null ? ask.Request : new GetStatus { Id = ask.Request.Id };

        // Each wait is longer than all earlier ones together, so a slow server gets few repeats.
        ask.ResendAt = request is QueryRequest or GetStatus ? Now + (Now - ask.AskedAt) + (settings.RequestTimeout / 5) : null;
        context.Self.Tell(request is ServerRequest ? request : new ClientMessage(request), context.Self);
    }

    private void ScheduleCheck()
    {
        if (_pending.Count > 0 && !timers.IsTimerActive(nameof(CheckAsks)))
        {
            timers.StartSingleTimer(nameof(CheckAsks), new CheckAsks(), settings.RequestTimeout / 10);
        }
    }

    private void OnAnswer(Answer answer, PendingAsk ask, RequestFacts facts)
    {
        switch (answer)
        {
            case WaitingAnswer when _blocked.Contains(answer.Id):
                // This answers a copy that was sent before the first answer came. The deadline stands.
                break;
            case WaitingAnswer waiting:
                ask.Deadline = Now + waiting.AtMost + settings.RequestTimeout;
                ask.ResendAt = null;
                _blocked.Add(answer.Id);
                break;
            case FailureAnswer { Failure: Rejection { Reason: RejectionReason.NoLeaderKnown } } when ask.WasResent:
                // The unresponsive leader is gone. A new one may be elected before the deadline.
                ask.ResendAt = Now;
                break;
            case FailureAnswer failed:
                Fail(ask, failed.Failure, facts.Server, failed.LeaderAddress, failed.UnresponsiveMembers);
                break;
            case ResultAnswer answered:
                Reply(ask, answered with { Result = IResultSelector.Select(answered.Result, ask.ResultKind) }, facts);
                break;
            default:
                Reply(ask, answer, facts);
                break;
        }
    }

    private void Reply(PendingAsk ask, Answer answer, RequestFacts facts) =>
        Reply(ask, _codec.ReplyOf(answer, ask.Request is QueryRequest, facts, decode: ask.Asker is not Akka.Remote.RemoteActorRef));

    private void Fail(
        PendingAsk ask, RequestFailure failure, ServerId? server = null, string? leaderAddress = null, params IEnumerable<ServerId> silent)
    {
        server ??= settings.ServerId;
        var facts = new RequestFacts(server, failure.Term, failure.Leader, [.. silent.Select(id => id.Value)], Now - ask.AskedAt);
        var refusal = failure is Rejection rejected ? RefusalOf(rejected, server.Value) : null;
        var why = $"{refusal?.Text ?? failure.Detail ?? $"{server} lost its leadership before the entry was committed"} ({facts}).";
        var unknown = "It is not known whether the proposal is committed";
        var what = ask.Request is ServerRequest ? "request" : "proposal";
        Reply(ask, (ask.Request, failure) switch
        {
            (QueryRequest, _) => new Raft.QueryFailed(refusal?.Reason, $"The query failed: {why}", facts) { LeaderAddress = leaderAddress },
            (_, UnknownOutcome doubt) => new Raft.Indeterminate(doubt.Reason, $"{unknown}: {why}", facts) { LeaderAddress = leaderAddress },
            _ => new Raft.Rejected(refusal!.Reason, $"The {what} was rejected: {why}", facts)
            {
                LeaderAddress = leaderAddress,
                Detail = failure.Detail,
            },
        });
    }

    /// <summary>
    /// Explains a rejection, with advice on forwarding if that is off. Only these requests depend on forwarding: a client finds the leader
    /// itself.
    /// </summary>
    private Refusal RefusalOf(Rejection rejected, ServerId server) =>
        rejected.Reason == RejectionReason.NotLeader && !settings.Protocol.ForwardToLeader
            ? Refusal.InWords(rejected, $"{server} is not the leader. Ask the leader, or set akka-raft.forward-to-leader = on")
            : Refusal.Of(rejected, server);

    private void Reply(PendingAsk ask, Raft.Reply reply)
    {
        _pending.Remove(ask.Request.Id);
        _blocked.Remove(ask.Request.Id);
        var outgoing = new OutgoingReply(ask.Request, reply with { CorrelationId = ask.CorrelationId }, ask.Asker, context.Self);
        if (intercept is null)
        {
            outgoing.Deliver();
        }
        else
        {
            intercept(outgoing);
        }
    }

    private static RequestFailure Unanswered(PendingAsk ask, string why) => ask.Request is ServerRequest
        ? AskCodec.Refuse(RejectionReason.ShuttingDown, why)
        : new UnknownOutcome(Term.Zero, null, IndeterminateReason.TimedOut) { Detail = why };

    private sealed record PendingAsk(ClientRequest Request, IActorRef Asker, TimeSpan AskedAt)
    {
        public required string ResultKind { get; init; }

        public required long? CorrelationId { get; init; }

        public TimeSpan Deadline { get; set; }

        public TimeSpan? ResendAt { get; set; }

        public bool WasResent { get; set; }

        public RequestFailure? Failure { get; set; }
    }
}

internal sealed record CheckAsks;

using System.Runtime.Serialization;
using System.Security.Cryptography;
using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Translates messages sent to <c>/user/raft</c> into client requests. Each gets exactly one reply, in bounded time.</summary>
internal sealed class PublicRequests(
    RaftSettings settings, PayloadCodec codec, IActorRef self, Func<ITimerScheduler> timers, Func<TimeSpan> clock)
{
    private static readonly TimeSpan FactsTimeout = TimeSpan.FromMilliseconds(500);

    private readonly PublicRequestEncoder _encoder = new(codec, settings.Protocol.MaxCommandBytes, settings.MaxAnswerBytes);
    private readonly Dictionary<long, PendingAsk> _pending = [];

    // Any sender could forge an answer, so ids start at a random number that cannot be guessed.
    private long _lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) >>> 2;

    private bool _isTicking;

    private TimeSpan SendAgainAfter => settings.RequestTimeout / 5;

    public void OnRequest(Raft.Request request, IActorRef asker) => OnRequest(_encoder.Encode(request), asker);

    public void OnRequest(PublicRequest request, IActorRef asker)
    {
        var pending = new PendingAsk(request, asker, clock(), clock() + settings.RequestTimeout);
        if (_pending.Count >= settings.MaxPendingRequests)
        {
            var limit = $"akka-raft.client.max-pending-requests is {settings.MaxPendingRequests}";
            Fail(pending, Rejection(RejectionReason.Overloaded, limit), Unknown(pending));
            return;
        }

        if ((request.Refusal ?? WhyRefused(request)) is { } refusal)
        {
            pending.Ending = Rejection(refusal.Reason, refusal.Detail);
            Ask(pending, id => new GetStatus(id, WithDigest: false));
            return;
        }

        pending.SendAgainAt = request.Kind == PublicRequestKind.Query ? pending.AskedAt + SendAgainAfter : TimeSpan.MaxValue;
        Ask(pending, id => MessageOf(request, id));
    }

    public void OnAnswers(Answers answers)
    {
        foreach (var answer in answers.Items)
        {
            if (answer is WaitingAnswer waiting)
            {
                if (_pending.TryGetValue(answer.Id, out var waits))
                {
                    waits.Deadline = clock() + waiting.AtMost + settings.RequestTimeout;
                    waits.SendAgainAt = TimeSpan.MaxValue;
                }
            }
            else if (answer is FailureAnswer { Failure: Rejected { Reason: RejectionReason.NoLeaderKnown } }
                && _pending.GetValueOrDefault(answer.Id) is { WasSentAgain: true } again)
            {
                // The unresponsive leader is gone. A new one may be elected before the deadline.
                again.SendAgainAt = clock();
            }
            else if (_pending.Remove(answer.Id, out var pending))
            {
                OnAnswer(answers, answer, pending);
            }
        }
    }

    public void OnStatus(StatusAnswer answer)
    {
        if (!_pending.Remove(answer.Id, out var pending))
        {
            return;
        }

        if (pending.Ending is null)
        {
            pending.Asker.Tell(new Raft.StatusReply(answer.Status), self);
            return;
        }

        var status = answer.Status;
        var facts = new RequestFacts(
            status.Server, status.Term, status.Leader, Names(status.UnresponsiveMembers), clock() - pending.AskedAt);
        var address = status.Members.FirstOrDefault(member => member.Id == status.Leader)?.Address;
        Fail(pending, pending.Ending, facts, string.IsNullOrEmpty(address) ? null : address);
    }

    /// <summary>Fails expired requests. It fetches the server's status first, to include it in the error.</summary>
    public void OnTick()
    {
        _isTicking = false;
        var now = clock();
        SendQueriesAgain(now);
        foreach (var (id, pending) in _pending.Where(pair => pair.Value.Deadline <= now).ToList())
        {
            _pending.Remove(id);
            if (pending.Ending is not null)
            {
                Fail(pending, pending.Ending, Unknown(pending));
                continue;
            }

            var why = $"no answer came within {SettingsReader.ToText(now - pending.AskedAt)}";
            pending.Ending = Unanswered(pending, why);
            pending.Deadline = now + FactsTimeout;
            Ask(pending, next => new GetStatus(next, WithDigest: false));
        }

        Tick();
    }

    public void End()
    {
        foreach (var pending in _pending.Values)
        {
            var who = pending.Request.Kind == PublicRequestKind.Status ? "it" : settings.ServerId.Value;
            Fail(pending, pending.Ending ?? Unanswered(pending, $"{who} has stopped"), Unknown(pending));
        }

        _pending.Clear();
    }

    /// <summary>A forwarded query can be lost when a connection drops. Queries change nothing, so resending is safe.</summary>
    private void SendQueriesAgain(TimeSpan now)
    {
        foreach (var (id, pending) in _pending.Where(pair => pair.Value.SendAgainAt <= now && pair.Value.Ending is null))
        {
            pending.SendAgainAt = now + (now - pending.AskedAt) + SendAgainAfter;
            pending.WasSentAgain = true;
            self.Tell(MessageOf(pending.Request, id), self);
        }
    }

    private static IReadOnlyList<string> Names(IEnumerable<ServerId> servers) => [.. servers.Select(server => server.Value)];

    private PublicRefusal? WhyRefused(PublicRequest request)
    {
        if (request.ClusterId.Length > 0 && request.ClusterId != settings.ClusterId)
        {
            return new PublicRefusal(
                RejectionReason.WrongCluster, $"its cluster is '{settings.ClusterId}', but the request is for '{request.ClusterId}'");
        }

        var maxBytes = settings.Protocol.MaxCommandBytes;
        return request.Payload.Data.Length > maxBytes
            ? PublicRequestEncoder.TooLarge(request.Payload.Data.Length, maxBytes)
            : null;
    }

    private IRaftWireMessage MessageOf(PublicRequest request, long id)
    {
        if (request.Kind == PublicRequestKind.Status)
        {
            return new GetStatus(id, request.WithDigest);
        }

        // The result passes through this system, so it must fit both frame sizes.
        var itsFrame =
            request.MaxAnswerBytes > 0 ? request.MaxAnswerBytes : SettingsChecks.DefaultFrameBytes - SettingsChecks.EnvelopeBytes;
        var client = new ClientRequest(id, request.Payload) { MaxAnswerBytes = Math.Min(itsFrame, settings.MaxAnswerBytes) };
        return request.Kind == PublicRequestKind.Propose
            ? new ProposeRequests(null, [client]) { ClusterId = settings.ClusterId }
            : new QueryRequests(null, [client]) { ClusterId = settings.ClusterId, Consistency = request.Consistency };
    }

    private void Ask(PendingAsk pending, Func<long, IRaftWireMessage> message)
    {
        var id = ++_lastId;
        _pending.Add(id, pending);
        self.Tell(message(id), self);
        Tick();
    }

    private void Tick()
    {
        if (!_isTicking && _pending.Count > 0)
        {
            _isTicking = true;
            var interval = TimeSpan.FromTicks(Math.Max(TimeSpan.TicksPerMillisecond, settings.RequestTimeout.Ticks / 10));
            timers().StartSingleTimer(RequestsTick.Instance, RequestsTick.Instance, interval);
        }
    }

    private void OnAnswer(Answers answers, Answer answer, PendingAsk pending)
    {
        var isQuery = pending.Request.Kind == PublicRequestKind.Query;
        switch (answer)
        {
            case ResultAnswer result:
                Succeed(pending, result, new RequestFacts(answers.Server, answers.Term, answers.Server, [], clock() - pending.AskedAt));
                break;
            case NoResultAnswer none when isQuery:
                var known = new RequestFacts(answers.Server, answers.Term, null, [], clock() - pending.AskedAt);
                pending.Asker.Tell(QueryFailed(none.Why, known) with { TimedOut = none.TimedOut, IsFinal = !none.TimedOut }, self);
                break;
            case NoResultAnswer none:
                pending.Asker.Tell(new Raft.Committed(none.Index, null) { NoResult = none.Why }, self);
                break;
            case FailureAnswer(_, var failure, var leaderAddress, var unresponsive):
                var facts = new RequestFacts(answers.Server, failure.Term, failure.Leader, Names(unresponsive), clock() - pending.AskedAt);
                Fail(pending, failure, facts, leaderAddress);
                break;
        }
    }

    private void Succeed(PendingAsk pending, ResultAnswer answer, RequestFacts facts)
    {
        object? result = null;
        string? noResult = null;
        try
        {
            // A remote asker gets the bytes as they are.
            result =
                answer.Result is { } payload && pending.Asker is not Akka.Remote.RemoteActorRef ? codec.Decode(payload) : answer.Result;
        }
        catch (SerializationException cause)
        {
            noResult = $"its result cannot be read: {cause.Message}";
        }

        Raft.Reply reply = (pending.Request.Kind, noResult) switch
        {
            (PublicRequestKind.Propose, _) => new Raft.Committed(answer.Index, result) { NoResult = noResult },
            (_, null) => new Raft.Answered(answer.Index, result),
            _ => QueryFailed(noResult, facts) with { IsFinal = true },
        };
        pending.Asker.Tell(reply, self);
    }

    private void Fail(PendingAsk pending, RequestFailure failure, RequestFacts facts, string? leaderAddress = null)
    {
        var (kind, rejected) = (pending.Request.Kind, failure as Rejected);
        var what = kind == PublicRequestKind.Propose ? "proposal" : "request";
        var why = rejected is null
            ? failure.Detail ?? $"{facts.Server} lost its leadership before the entry was committed"
            : RejectionText.Of(rejected with { Term = facts.Term, Leader = facts.Leader }, facts.Server ?? settings.ServerId);
        Raft.Reply reply = (kind, failure) switch
        {
            (PublicRequestKind.Query, _) => QueryFailed(why, facts) with { Reason = rejected?.Reason, LeaderAddress = leaderAddress },
            (_, Indeterminate doubt) => new Raft.Indeterminate(
                doubt.Reason, $"It is not known whether the proposal is committed: {why} ({facts}).", facts)
            {
                LeaderAddress = leaderAddress,
            },
            _ => new Raft.Rejected(rejected!.Reason, $"The {what} was rejected: {why} ({facts}).", facts) { LeaderAddress = leaderAddress },
        };
        pending.Asker.Tell(reply, self);
    }

    private static Rejected Rejection(RejectionReason reason, string detail) => new(Term.Zero, null, reason) { Detail = detail };

    private static RequestFailure Unanswered(PendingAsk pending, string why) => pending.Request.Kind == PublicRequestKind.Status
        ? Rejection(RejectionReason.ShuttingDown, why)
        : new Indeterminate(Term.Zero, null, IndeterminateReason.TimedOut) { Detail = why };

    private static Raft.QueryFailed QueryFailed(string why, RequestFacts facts) =>
        new(null, $"The query failed: {why} ({facts}).", facts);

    private RequestFacts Unknown(PendingAsk pending) => new(settings.ServerId, Term.Zero, null, [], clock() - pending.AskedAt);

    private sealed class PendingAsk(PublicRequest request, IActorRef asker, TimeSpan askedAt, TimeSpan deadline)
    {
        public PublicRequest Request => request;

        public IActorRef Asker => asker;

        public TimeSpan AskedAt => askedAt;

        public TimeSpan Deadline { get; set; } = deadline;

        public TimeSpan SendAgainAt { get; set; } = TimeSpan.MaxValue;

        public bool WasSentAgain { get; set; }

        /// <summary>The failure to report once the server's status arrives; null while the request can still succeed.</summary>
        public RequestFailure? Ending { get; set; }
    }
}

internal sealed class RequestsTick
{
    public static readonly RequestsTick Instance = new();
}

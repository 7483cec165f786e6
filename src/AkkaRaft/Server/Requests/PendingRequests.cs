using System.Numerics;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Follows each request from its arrival to its answer. A command is admitted, submitted to the protocol, committed and applied. A query
/// is submitted first, and admitted once the protocol allows it. The state machine's actor sends the results, and this class all failures.
/// </summary>
internal sealed class PendingRequests
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>If the journal has confirmed nothing for this long, requests are waiting for the disk, and not for each other.</summary>
    private static readonly TimeSpan MaxBusyJournalWait = TimeSpan.FromMilliseconds(500);

    private readonly ServerSetup _setup;
    private readonly ServerContext _server;
    private readonly IPeerDirectory _directory;
    private readonly ReplyBatcher _replies;
    private readonly AdmissionControl<PendingRequest> _admission;

    /// <summary>The commands and queries that this server has yet to answer. A client asks about them, and cancels them, by id.</summary>
    private readonly Dictionary<RequestKey, PendingRequest> _requests = [];
    private int _committed;
    private TimeSpan? _overdueSince;
    private bool _isTickSet;
    private bool _hasReportedOverload;

    public PendingRequests(ServerSetup setup, ServerContext server, IPeerDirectory directory, Courier courier)
    {
        _setup = setup;
        _server = server;
        _directory = directory;
        _replies = new ReplyBatcher(setup.Settings, server.Self, courier);
        _admission = new AdmissionControl<PendingRequest>(
            setup.Settings.Protocol.MaxUnappliedBytes, CostClassOf, OnDropped, setup.Replica?.Budget);
    }

    /// <summary>The number of queries that the protocol has.</summary>
    public int SubmittedQueries { get; private set; }

    /// <summary>Whether any request waits for its admission.</summary>
    public bool HasQueued => _admission.HasWaiting;

    /// <summary>Whether requests wait for their admission. If not, they go on at once, and most fail with the real reason.</summary>
    public bool IsAdmitting => IsServing && _server.Protocol.StopPhase == StopPhase.None;

    private bool IsServing => _server.Protocol is { Serves: true, Halt: null };

    // The table.

    public void Add(PendingRequest request)
    {
        if (request.Message.Payload is not null)
        {
            _requests[RequestKey.Of(request)] = request;
        }
    }

    /// <summary>Marks requests whose callers have left. One that has been admitted goes on.</summary>
    public void Cancel(IActorRef client, IReadOnlyList<long> ids)
    {
        foreach (var id in ids)
        {
            _requests.GetValueOrDefault(new RequestKey(client, id))?.IsCanceled = true;
        }
    }

    /// <summary>Whether a client should keep waiting for this server's answer.</summary>
    /// <remarks>
    /// An unhealthy server may still have the request, but its state machine may hang. It keeps the query that is running, because that one
    /// would block the next server too.
    /// </remarks>
    public bool WillAnswer(IActorRef client, long id) =>
        _requests.TryGetValue(new RequestKey(client, id), out var request) && (IsServing || request.IsRunning);

    /// <summary>Tells a client which of its overdue requests it must send again.</summary>
    public void AnswerOverdue(IActorRef client, IReadOnlyList<long> ids) =>
        _replies.AddLost(client, ids.Where(id => !WillAnswer(client, id)));

    /// <summary>Lets clients ask the next leader. This one may have stepped down because its state machine hangs.</summary>
    /// <remarks>A query that is holding it up fails instead. It would follow the leadership, and block each new leader in turn.</remarks>
    public void OnSteppedDown()
    {
        var isHeldUp = _server.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.ApplyLagging);
        foreach (var (key, request) in _requests)
        {
            if (isHeldUp && request.IsRunning)
            {
                var why = $"the query has blocked the state machine of {_server.Id}, which has given up its leadership."
                    + " Make the query faster, or raise akka-raft.max-apply-delay";
                Reply(request, new NoResultAnswer(0, _server.Protocol.LastApplied, why));
            }
            else if (request is not { Message: QueryRequest, Consistency.IsLocal: true })
            {
                _requests.Remove(key);
            }
        }
    }

    // The admission.

    public void Enqueue(PendingRequest request, TimeSpan now)
    {
        var message = request.Message;
        var timeLeft = request.Deadline is { } deadline ? deadline - now : _setup.Settings.RequestTimeout;
        var isQuery = message is QueryRequest;
        var ticket = new Ticket<PendingRequest>(request)
        {
            // Any client can call a command urgent. That only gives it a second flow, so the claim needs no check.
            Flow = HashCode.Combine(request.Client, message.IsUrgent, isQuery ? message.PayloadType : 0),
            SizeBytes = message.SizeBytes(),
            ArrivedAt = now,
            Deadline = Deadlines.AtServer(now, timeLeft),
            Timeout = message.Timeout,
        };
        if (!(isQuery ? _admission.Queries : _admission.Commands).TryAdd(ticket))
        {
            CountOverload(1);
            Reject(request, RejectionReason.Overloaded, "its queue is full");
        }
    }

    /// <inheritdoc cref="AdmissionControl{T}.Admit" />
    public PendingRequest? Admit(TimeSpan now, bool onlyQuery)
    {
        if (!HasQueued || _admission.Admit(now, onlyQuery) is not { } ticket)
        {
            ScheduleTick();
            return null;
        }

        var request = ticket.Request;
        request.Ticket = ticket;
        request.QueueDelay = ticket.Waited;
        _server.Diagnostics.Queued(ticket.Waited);
        if (request.Message is QueryRequest)
        {
            _admission.OnIssued(ticket, now);
        }

        return request;
    }

    public IEnumerable<PendingRequest> TakeQueuedCommands() => _admission.Commands.TakeAll();

    public IEnumerable<PendingRequest> TakeQueuedQueries() => _admission.Queries.TakeAll();

    public void Handle(IAdmissionMessage message)
    {
        if (message is not RequestsServed served)
        {
            OnTick();
            return;
        }

        var now = _server.Now;
        foreach (var query in served.Deferred)
        {
            FreeTicket(query, now);
        }

        foreach (var request in served.Requests)
        {
            End(request, now);
        }

        if (served.Shed > 0)
        {
            CountOverload(served.Shed);
        }
    }

    /// <summary>Tells the protocol when other requests start or stop waiting for an overdue one.</summary>
    public IReadOnlyList<RaftInput> ReportOverdue()
    {
        var before = _overdueSince;
        var isAwaited = HasQueued || _committed > 0;
        _overdueSince = isAwaited || before is not null ? _admission.OverdueSince(_server.Now) : null;
        return _overdueSince == before ? [] : [new RequestOverdue(_server.Now, _overdueSince)];
    }

    /// <summary>Counts requests that were rejected for overload, here or in a client's queue.</summary>
    public void CountOverload(int count)
    {
        _server.Diagnostics.Shed(count);
        if (_server.Protocol.JournalWait < MaxBusyJournalWait && _setup.Overload.Record(count, _server.Now))
        {
            _hasReportedOverload = true;
            _server.Logger.Overloaded(_server.CurrentTerm);
            ScheduleTick();
        }
    }

    private void OnTick()
    {
        _isTickSet = false;
        _admission.DropLate(_server.Now);
        if (_hasReportedOverload && _setup.Overload.TryEnd(_server.Now) is { } ended)
        {
            _hasReportedOverload = false;
            _server.Logger.OverloadEnded(_server.CurrentTerm, ended.Rejected, ended.Duration);
        }

        ScheduleTick();
    }

    private void ScheduleTick()
    {
        if (!_isTickSet && (HasQueued || _hasReportedOverload))
        {
            _isTickSet = true;
            _server.StartTimer(nameof(AdmissionDue), new AdmissionDue(), TickInterval);
        }
    }

    private void OnDropped(Ticket<PendingRequest> ticket)
    {
        ticket.Request.QueueDelay = ticket.Waited;
        _server.Diagnostics.Queued(ticket.Waited);

        // A caller may leave for any reason, so that alone is no overload.
        if (!ticket.Request.IsCanceled)
        {
            CountOverload(1);
        }

        Shed(ticket.Request, $"the request has waited in its queue for {ticket.Waited.TotalMilliseconds:0} ms");
    }

    /// <summary>An import of a thousand rows costs more than one of ten. So the sizes of a type have separate estimates.</summary>
    private static int CostClassOf(PendingRequest request) =>
        HashCode.Combine(request.Message.PayloadType, BitOperations.Log2((uint)request.Message.Payload!.Data.Length / 64) / 2);

    // The protocol.

    /// <summary>Returns what stands for a write in the protocol's input.</summary>
    public IRequest Submit(PendingRequest write)
    {
        write.Stage = RequestStage.Submitted;
        return write;
    }

    /// <summary>Returns what stands for queries with the same consistency level in the protocol's input.</summary>
    public IRequest Submit(List<PendingRequest> queries)
    {
        queries.ForEach(query => query.Stage = RequestStage.Submitted);
        SubmittedQueries += queries.Count;
        return new QueryGroup(queries);
    }

    /// <summary>Returns the requests that an effect decides about.</summary>
    public IReadOnlyList<PendingRequest> TakeBack(IRequest submitted)
    {
        if (submitted is not QueryGroup group)
        {
            return [TakeBack((PendingRequest)submitted)];
        }

        SubmittedQueries -= group.Queries.Count;
        foreach (var query in group.Queries)
        {
            TakeBack(query);
        }

        return group.Queries;
    }

    public void OnCommitted(Apply apply)
    {
        var now = _server.Now;
        _server.Diagnostics.Traces.Committed(apply.Entries[^1].Index);
        foreach (var request in apply.Requests.OfType<PendingRequest>())
        {
            TakeBack(request);
            request.Stage = RequestStage.Committed;
            _committed++;
            RaftTracing.End(request.Span);
            if (request.ProposedAt is { } proposedAt)
            {
                _server.Diagnostics.Committed(now - proposedAt);
            }

            if (request.Ticket is { } ticket)
            {
                _admission.OnIssued(ticket, now);
            }
        }
    }

    public void OnDone(Done done) => Reply(TakeBack((PendingRequest)done.Request), new ResultAnswer(0, _server.Protocol.CommitIndex, null));

    public void OnFailed(Reply reply)
    {
        foreach (var request in TakeBack(reply.Request))
        {
            Fail(request, reply.Failure);
        }
    }

    /// <summary>A second outcome could tell a client that a committed command was rejected.</summary>
    private static PendingRequest TakeBack(PendingRequest request)
    {
        if (request.Stage != RequestStage.Submitted)
        {
            throw new InvariantViolationException($"The protocol has decided about request {request.Message.Id}, which it does not have.");
        }

        request.Stage = RequestStage.Waiting;
        return request;
    }

    // The answers.

    /// <summary>Rejects a request that never reached the protocol.</summary>
    public void Reject(PendingRequest request, RejectionReason reason, string? detail = null) => Fail(request, RejectionOf(reason, detail));

    public void Reject(PendingRequest request, Rejection rejection) => Reject(request, rejection.Reason, rejection.Detail);

    /// <summary>Rejects a request to reduce the load, so the client does not retry it.</summary>
    public void Shed(PendingRequest request, string why) => Fail(request, RejectionOf(RejectionReason.Overloaded, why), isShed: true);

    public void Reply(PendingRequest request, Answer answer)
    {
        End(request, _server.Now);
        _replies.Add(request, answer);
    }

    /// <summary>Forgets a request that was answered or forwarded, and frees its room. A second call does nothing.</summary>
    public void End(PendingRequest request, TimeSpan now)
    {
        if (request.Stage == RequestStage.Ended)
        {
            return;
        }

        if (request.Stage == RequestStage.Committed)
        {
            _committed--;
        }

        request.Stage = RequestStage.Ended;
        _requests.Remove(RequestKey.Of(request));
        FreeTicket(request, now);
    }

    /// <summary>Sends the answers that have been collected.</summary>
    public void Flush()
    {
        _replies.Term = _server.CurrentTerm;
        _replies.History = _server.Protocol.History;
        _replies.Flush();
    }

    private void FreeTicket(PendingRequest request, TimeSpan now)
    {
        if (request.Ticket is { } ticket)
        {
            request.Ticket = null;
            _admission.OnEnded(ticket, request.Cost, now);
        }
    }

    private Rejection RejectionOf(RejectionReason reason, string? detail) =>
        new(_server.CurrentTerm, _server.Protocol.Leader, reason) { Detail = detail };

    private void Fail(PendingRequest request, RequestFailure failure, bool isShed = false)
    {
        if (request.Message is ProposeRequest or ChangeMembersRequest)
        {
            _server.Diagnostics.Failed(failure);
            RaftTracing.End(request.Span, (failure as Rejection)?.Reason.ToString() ?? "indeterminate");
        }

        var leaderAddress = failure.Leader is { } leader ? _directory.AddressOf(leader) : null;
        Reply(request, new FailureAnswer(0, failure, leaderAddress, _directory.Unresponsive()) { IsShed = isShed });
    }

    private readonly record struct RequestKey(IActorRef Client, long Id)
    {
        public static RequestKey Of(PendingRequest request) => new(request.Client, request.Message.Id);

        /// <summary>Akka hashes an actor's whole address each time, and each request needs this hash three times.</summary>
        public override int GetHashCode() => HashCode.Combine(Client.Path.Uid, Id);
    }
}

/// <summary>A message after which the admission may have room for more requests.</summary>
internal interface IAdmissionMessage : IDeadLetterSuppression;

/// <summary>Tells the server to admit or drop its waiting requests.</summary>
internal sealed record AdmissionDue : IAdmissionMessage;

/// <summary>The state machine's actor has answered these requests, or has told the clients of blocking queries that they wait.</summary>
internal sealed record RequestsServed(IReadOnlyList<PendingRequest> Requests) : IAdmissionMessage
{
    /// <summary>The queries that wait for room for their results. They are answered later, but take no room in the admission.</summary>
    public IReadOnlyList<PendingRequest> Deferred { get; init; } = [];

    /// <summary>How many of the requests were rejected for overload.</summary>
    public int Shed { get; init; }
}

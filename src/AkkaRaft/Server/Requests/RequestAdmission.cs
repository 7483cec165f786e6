using System.Numerics;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Passes commands and queries through the core's <see cref="AdmissionControl{T}"/>, and knows which of them this server has yet to answer.
/// </summary>
internal sealed class RequestAdmission
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>If the journal has confirmed nothing for this long, requests are waiting for the disk, and not for each other.</summary>
    private static readonly TimeSpan MaxBusyJournalWait = TimeSpan.FromMilliseconds(500);

    private readonly ServerSetup _setup;
    private readonly ServerContext _server;
    private readonly PendingRequests _pending;
    private readonly AdmissionControl<ClientRequest> _control;
    private readonly Dictionary<RequestKey, ClientRequest> _held = [];
    private readonly Queue<CommittedCommand> _committed = [];
    private TimeSpan? _overdueSince;
    private bool _isTickSet;
    private bool _hasReportedOverload;

    public RequestAdmission(ServerSetup setup, ServerContext server, PendingRequests pending)
    {
        _setup = setup;
        _server = server;
        _pending = pending;
        _control = new AdmissionControl<ClientRequest>(
            setup.Settings.Protocol.MaxUnappliedBytes, CostClassOf, Shed, setup.Replica?.Budget);
    }

    public bool HasWaiting => _control.HasWaiting;

    /// <summary>Whether requests wait for their admission. If not, they go on at once, and most fail with the real reason.</summary>
    public bool IsOpen => IsServing && _server.Protocol.StopPhase == StopPhase.None;

    private bool IsServing => _server.Protocol is { Serves: true, Halt: null };

    /// <summary>Records that a command or a query has arrived.</summary>
    public void Hold(ClientRequest request)
    {
        if (request.Payload is not null)
        {
            _held[new RequestKey(request.Client, request.Id)] = request;
        }
    }

    /// <summary>Marks requests whose callers have left. One that has been admitted goes on.</summary>
    public void Cancel(IActorRef client, IReadOnlyList<long> ids)
    {
        foreach (var id in ids)
        {
            _held.GetValueOrDefault(new RequestKey(client, id))?.IsCanceled = true;
        }
    }

    /// <summary>Whether a client should keep waiting for this server's answer.</summary>
    /// <remarks>
    /// An unhealthy server may still have the request, but its state machine may hang. It keeps the query that is running, because that one
    /// would block the next server too.
    /// </remarks>
    public bool WillAnswer(IActorRef client, long id) =>
        _held.TryGetValue(new RequestKey(client, id), out var request) && (IsServing || request.IsRunning);

    /// <summary>Lets clients ask the next leader. This one may have stepped down because its state machine hangs.</summary>
    /// <remarks>A query that is holding it up fails instead. It would follow the leadership, and block each new leader in turn.</remarks>
    public void OnSteppedDown()
    {
        var isHeldUp = _server.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.ApplyLagging);
        foreach (var (key, request) in _held)
        {
            if (isHeldUp && request.IsRunning)
            {
                var why = $"the query has blocked the state machine of {_server.Id}, which has given up its leadership."
                    + " Make the query faster, or raise akka-raft.max-apply-delay";
                _pending.Reply(request, new NoResultAnswer(0, _server.Protocol.LastApplied, why));
            }
            else if (request is not QueryRequest { Consistency.IsLocal: true })
            {
                _held.Remove(key);
            }
        }
    }

    public void Enqueue(ClientRequest request, TimeSpan now)
    {
        var timeLeft = request.Deadline is { } deadline ? deadline - now : _setup.Settings.RequestTimeout;
        var isQuery = request is QueryRequest;
        var ticket = new Ticket<ClientRequest>(request)
        {
            // Any client can call a command urgent. That only gives it a second flow, so the claim needs no check.
            Flow = HashCode.Combine(request.Client, request.IsUrgent, isQuery ? request.PayloadType : 0),
            SizeBytes = request.SizeBytes(),
            ArrivedAt = now,
            Deadline = Deadlines.AtServer(now, timeLeft),
            Timeout = request.Timeout,
        };
        if (!(isQuery ? _control.Queries : _control.Commands).TryAdd(ticket))
        {
            OnRejected(1);
            _pending.Reject(request, RejectionReason.Overloaded, "its queue is full");
        }
    }

    /// <inheritdoc cref="AdmissionControl{T}.Admit" />
    public ClientRequest? Admit(TimeSpan now, bool onlyQuery)
    {
        if (!HasWaiting || _control.Admit(now, onlyQuery) is not { } ticket)
        {
            ScheduleTick();
            return null;
        }

        var request = ticket.Request;
        request.Ticket = ticket;
        request.QueueDelay = ticket.Waited;
        _server.Diagnostics.Queued(ticket.Waited);
        if (request is QueryRequest)
        {
            _control.OnIssued(ticket, now);
        }

        return request;
    }

    public IEnumerable<ProposeRequest> TakeCommands() => _control.Commands.TakeAll().Cast<ProposeRequest>();

    public IEnumerable<QueryRequest> TakeQueries() => _control.Queries.TakeAll().Cast<QueryRequest>();

    public void OnCommitted(ClientRequest request, LogIndex index, TimeSpan now)
    {
        _committed.Enqueue(new CommittedCommand(request, index));
        if (request.Ticket is { } ticket)
        {
            _control.OnIssued(ticket, now);
        }
    }

    public void OnApplied(LogIndex upTo, TimeSpan now)
    {
        while (_committed.TryPeek(out var oldest) && oldest.Index <= upTo)
        {
            OnEnded(_committed.Dequeue().Request, now);
        }
    }

    public void Handle(IAdmissionMessage message)
    {
        if (message is not QueriesServed served)
        {
            OnTick();
            return;
        }

        var now = _server.Now;
        foreach (var query in served.Queries)
        {
            OnEnded(query, now);
        }
    }

    /// <summary>Tells the protocol when other requests start or stop waiting for an overdue one.</summary>
    public IReadOnlyList<RaftInput> ReportOverdue()
    {
        var before = _overdueSince;
        var isAwaited = HasWaiting || _committed.Count > 0;
        _overdueSince = isAwaited || before is not null ? _control.OverdueSince(_server.Now) : null;
        return _overdueSince == before ? [] : [new RequestOverdue(_server.Now, _overdueSince)];
    }

    /// <summary>Forgets a request that was answered or forwarded.</summary>
    public void OnEnded(ClientRequest request, TimeSpan now)
    {
        _held.Remove(new RequestKey(request.Client, request.Id));
        if (request.Ticket is { } ticket)
        {
            request.Ticket = null;
            _control.OnEnded(ticket, request.Cost, now);
        }
    }

    /// <summary>Counts requests that were rejected for overload, here or in a client's queue.</summary>
    public void OnRejected(int count)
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
        _control.DropLate(_server.Now);
        if (_hasReportedOverload && _setup.Overload.TryEnd(_server.Now) is { } ended)
        {
            _hasReportedOverload = false;
            _server.Logger.OverloadEnded(_server.CurrentTerm, ended.Rejected, ended.Duration);
        }

        ScheduleTick();
    }

    /// <summary>An import of a thousand rows costs more than one of ten. So the sizes of a type have separate estimates.</summary>
    private static int CostClassOf(ClientRequest request) =>
        HashCode.Combine(request.PayloadType, BitOperations.Log2((uint)request.Payload!.Data.Length / 64) / 2);

    private void ScheduleTick()
    {
        if (!_isTickSet && (HasWaiting || _hasReportedOverload))
        {
            _isTickSet = true;
            _server.StartTimer(nameof(AdmissionDue), new AdmissionDue(), TickInterval);
        }
    }

    private void Shed(Ticket<ClientRequest> ticket)
    {
        ticket.Request.QueueDelay = ticket.Waited;
        _server.Diagnostics.Queued(ticket.Waited);

        // A caller may leave for any reason, so that alone is no overload.
        if (!ticket.Request.IsCanceled)
        {
            OnRejected(1);
        }

        _pending.Shed(ticket.Request, $"the request has waited in its queue for {ticket.Waited.TotalMilliseconds:0} ms");
    }

    private readonly record struct RequestKey(IActorRef Client, long Id)
    {
        /// <summary>Akka hashes an actor's whole address each time, and each request needs this hash three times.</summary>
        public override int GetHashCode() => HashCode.Combine(Client.Path.Uid, Id);
    }

    private readonly record struct CommittedCommand(ClientRequest Request, LogIndex Index);
}

/// <summary>A message after which the admission may have room for more requests.</summary>
internal interface IAdmissionMessage : IDeadLetterSuppression;

/// <summary>Tells the server to admit or drop its waiting requests.</summary>
internal sealed record AdmissionDue : IAdmissionMessage;

/// <summary>The state machine has answered these queries, or has told their clients that they wait.</summary>
internal sealed record QueriesServed(IReadOnlyList<QueryRequest> Queries) : IAdmissionMessage;

using System.Diagnostics;
using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Rules;
using AkkaRaft.Security;
using AkkaRaft.Server.Events;
using AkkaRaft.Server.Host;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Wire;

namespace AkkaRaft.Server.Requests;

/// <summary>
/// Checks client requests, and turns them into inputs for the protocol. It batches the proposals and queries that are in the mailbox, so
/// that they share one write and one round of replication.
/// </summary>
internal sealed class ClientRequestHandler(
    IActorContext context, ServerSetup setup, ServerContext server, PeerTransport peers, StateMachineFactory stateMachines)
{
    private const int SmallBatch = 8;

    /// <summary>How long the first commands of a new cluster wait for the activation of the latest version.</summary>
    private static readonly TimeSpan ActivationTimeout = TimeSpan.FromSeconds(1);

    private readonly RaftSettings _settings = setup.Settings;
    private readonly List<ProposeRequest> _proposals = [];
    private readonly List<QueryRequest> _queries = [];

    /// <summary>The queries that have passed both the protocol and the admission.</summary>
    private readonly List<QueryRequest> _ready = [];

    /// <summary>The highest index that the protocol has required for a query.</summary>
    private LogIndex _readIndex;
    private int _received;
    private bool _hasAcceptedCommands;

    public PendingRequests Pending { get; } = new(setup, server, peers.Directory);

    public RequestAdmission Admission => Pending.Admission;

    public MemberChanges Members => field ??= new(context, setup, server, peers.Directory, Pending);

    public AccessControl Access => field ??= new(
        server, stateMachines, Pending, new RequestGate(context.System, setup, stateMachines), Exposure.Of(context.System),
        ClientPermissions.Of(context.System));

    public EventHandlerTable EventHandlers { get; } = new(setup.Settings, server);

    public FailingCallers FailingCallers { get; } = new(server);

    public bool IsClosed { get; private set; }

    /// <summary>Whether to submit the batch now, because it is full or no further request is waiting.</summary>
    public bool IsBatchComplete => _received >= _settings.Protocol.MaxBatchEntries || !GuardedMessageQueue.HasRequests(context);

    /// <summary>Whether the batch has only a few proposals. A query, or a batch of a busy group, would gain nothing by waiting.</summary>
    public bool CanWait => _received < SmallBatch && _queries.Count == 0;

    /// <summary>Whether the server runs requests. Otherwise they fail at once, with the real reason.</summary>
    private bool QueuesRequests => !IsClosed && server.Protocol is { Serves: true, Halt: null };

    /// <summary>Adds proposals and queries to the batch. Returns the inputs for the other requests, which do not wait.</summary>
    public IReadOnlyList<RaftInput> Receive(ClientMessage message, IActorRef client)
    {
        // Refused requests count too, or a flood of them would delay the batch forever.
        _received += Math.Max(1, message.Requests.Count);

        // A forwarded message keeps the client as its sender, so the forwarding server's address cannot be checked.
        var isOnlyReachedHere = RelayedCaller.IsOnlyReachedHere(client);
        if (message.Forwarding is not null && (isOnlyReachedHere || !peers.Filter.Accepts(message.Forwarding)))
        {
            return [];
        }

        // The leader could not answer such a caller. So it is told who the leader is, as if it had been forwarded.
        var isForwarded = message.Forwarding is not null || isOnlyReachedHere;
        var now = server.Now;
        List<RaftInput> inputs = [];
        foreach (var request in message.Requests)
        {
            TimeSpan? deadline = request.TimeLeft > TimeSpan.Zero ? now + request.TimeLeft : null;
            var received = request with { Client = client, IsForwarded = isForwarded, Deadline = deadline };
            inputs.AddRange(Add(received, message));
        }

        if (message.Overdue.Count > 0)
        {
            Pending.AnswerOverdue(client, message.Overdue);
        }

        // The count is only the client's claim, so it never affects a decision.
        if (message.Shed > 0 && WhyNotHere(message) is null)
        {
            Admission.OnRejected(Math.Min(message.Shed, _settings.MaxPendingRequests));
        }

        return inputs;
    }

    /// <summary>
    /// Validates the proposals that may go on now, and returns null if there are none. Validation happens here, not on arrival, because
    /// only a leader validates and this server may have become leader in the meantime. Call <see cref="TakeQueries"/> afterwards.
    /// </summary>
    public ProposalBatch? TakeProposals()
    {
        _received = 0;
        if (_proposals.Count == 0 && !Admission.HasWaiting)
        {
            return null;
        }

        var now = server.Now;
        var isLeader = server.Protocol.Role == RaftRole.Leader;
        List<ActivityContext> traces = [];
        List<Proposal> proposals = new(_proposals.Count);
        foreach (var request in AdmitProposals(now))
        {
            var index = server.Protocol.LastLogIndex + (proposals.Count + 1);
            if (isLeader && TryReject(request, index))
            {
                continue;
            }

            if (isLeader && StartReplicationSpan(request) is { } span)
            {
                request.Span = span;
                traces.Add(span.Context);
            }

            request.SubmittedAt = now;
            proposals.Add(new Proposal(Pending.Add(request), Access.EntryFor(request), request.IsForwarded));
        }

        return proposals.Count == 0 ? null : new ProposalBatch(new Propose(now, proposals), traces);
    }

    /// <summary>Returns one read for each kind of batched query.</summary>
    public IReadOnlyList<RaftInput> TakeReads()
    {
        if (_queries.Count == 0)
        {
            return [];
        }

        List<RaftInput> reads = [];
        foreach (var same in _queries.GroupBy(query => (query.Consistency, query.IsForwarded)))
        {
            var level = same.Key.Consistency;
            var id = Pending.Add(same.ToList());
            var isForwarded = same.Key.IsForwarded;
            reads.Add(new Read(server.Now, id, isForwarded) { Consistency = level.Kind, MaxAge = level.MaxAge, Index = level.Index });
        }

        _queries.Clear();
        return reads;
    }

    /// <summary>Queues the queries of a read that the protocol has allowed. Call <see cref="TakeQueries"/> afterwards.</summary>
    public void OnReadAllowed(Serve serve)
    {
        var now = server.Now;
        var queries = Pending.Serve(serve.Request);
        _readIndex = LogIndex.Max(_readIndex, serve.ReadIndex);
        Access.OnServed(queries[0].Consistency);
        foreach (var query in queries)
        {
            // An empty query costs nothing, and health checks depend on it.
            if (query.Payload is null || !QueuesRequests)
            {
                _ready.Add(query);
            }
            else
            {
                Admission.Enqueue(query, now);
            }
        }

        // This runs among the effects of a step, so no command can enter the protocol now.
        while (Admission.Admit(now, onlyQuery: true) is QueryRequest admitted)
        {
            _ready.Add(admitted);
        }
    }

    /// <summary>Returns the queries that the state machine may now serve, or null.</summary>
    public ServeQueries? TakeQueries()
    {
        if (_ready.Count == 0)
        {
            return null;
        }

        var serve = new ServeQueries(server.CurrentTerm, _readIndex, [.. _ready]);
        foreach (var query in _ready)
        {
            server.Diagnostics.ReadsServed(query.Consistency.Kind, 1);
        }

        _ready.Clear();
        return serve;
    }

    /// <summary>Submits a skip, an activation or a comparison. These go to the leader whether or not commands are forwarded.</summary>
    public IReadOnlyList<RaftInput> Decide(ProposeRequest request)
    {
        if (server.Protocol.Role == RaftRole.Leader)
        {
            var id = Pending.Add(request);
            return request.Entry is CompareStates
                ? [new Propose(server.Now, [new Proposal(id, request.Entry, Forwarded: true)])]
                : [new Decide(server.Now, id, request.Entry)];
        }

        // The server's own requests need no answer.
        var mayForward = !request.IsForwarded && (peers.Directory.CarriesAnswers || request.Client.IsNobody());
        if (server.Protocol.Leader is { } leader && mayForward)
        {
            Pending.Forward(request, leader);
        }
        else
        {
            Pending.Reject(request, server.Protocol.Leader is null ? RejectionReason.NoLeaderKnown : RejectionReason.NotLeader);
        }

        Pending.Flush();
        return [];
    }

    /// <summary>Rejects the requests that wait for their admission, and all later ones.</summary>
    public void Close()
    {
        IsClosed = true;
        foreach (var request in Admission.TakeCommands().Concat<ClientRequest>(Admission.TakeQueries()))
        {
            Pending.Reject(request, RejectionReason.ShuttingDown);
        }
    }

    /// <summary>Queues the batch's commands, and returns the other proposals and the commands that are admitted.</summary>
    /// <remarks>The result is lazy, so a command that the caller refuses makes room for the next one.</remarks>
    private IEnumerable<ProposeRequest> AdmitProposals(TimeSpan now)
    {
        // What this server will only forward or reject need not wait.
        var queuesCommands = QueuesRequests && server.Protocol.Role == RaftRole.Leader;
        if (!queuesCommands)
        {
            _proposals.InsertRange(0, Admission.TakeCommands());
        }

        if (!QueuesRequests)
        {
            _queries.AddRange(Admission.TakeQueries());
        }

        foreach (var request in _proposals)
        {
            if (queuesCommands && request.Payload is not null)
            {
                Admission.Enqueue(request, now);
            }
            else
            {
                yield return request;
            }
        }

        _proposals.Clear();
        while (Admission.Admit(now, onlyQuery: false) is { } admitted)
        {
            if (admitted is ProposeRequest command)
            {
                yield return command;
            }
            else
            {
                _ready.Add((QueryRequest)admitted);
            }
        }
    }

    private IReadOnlyList<RaftInput> Add(ClientRequest request, ClientMessage message)
    {
        if ((WhyNotHere(message) ?? Access.WhyDenied(request) ?? WhyNotStorable(request)) is { } rejection)
        {
            Pending.Reject(request, rejection);
            return [];
        }

        // The answer to the first copy serves both. Copies of a command are left to its session.
        if (request is QueryRequest && Admission.WillAnswer(request.Client, request.Id))
        {
            return [];
        }

        Admission.Hold(request);
        switch (request)
        {
            case ProposeRequest { Entry: SessionCommand or Command or CloseSession or HandlerChange } proposal:
                _proposals.Add(proposal);
                return [];
            case ProposeRequest { Entry: OpenSession open } proposal:
                _proposals.Add(proposal with { Entry = open with { Id = new SessionId(setup.Hooks.NewId()) } });
                return [];
            case QueryRequest when _queries.Count + Pending.Queries >= _settings.Protocol.MaxPendingReads:
                Pending.Reject(request, RejectionReason.Overloaded);
                return [];
            case QueryRequest query:
                _queries.Add(Access.Guard(query));
                return [];
            case ProposeRequest { Entry: SkipEntry { Error: null } or ActivateVersion or CompareStates } decision:
                return Decide(decision);
            case TransferRequest transfer:
                var id = Pending.Add(transfer);
                return [new TransferLeadership(server.Now, id, transfer.Target, transfer.IsForwarded) { IsOptional = transfer.IsOptional }];
            case ChangeMembersRequest change:
                return Members.Submit(change);
            default:
                Pending.Reject(request, RejectionReason.InvalidCommand, "a client cannot propose this kind of entry");
                return [];
        }
    }

    /// <summary>Returns why this server handles none of a message's requests, or null.</summary>
    private Rejection? WhyNotHere(ClientMessage message)
    {
        if (message.ClusterId.Length > 0 && message.ClusterId != _settings.ClusterId)
        {
            return Rejection.Of(
                RejectionReason.WrongCluster, $"its cluster is '{_settings.ClusterId}', but the client's is '{message.ClusterId}'");
        }

        if (message.History != 0 && server.Protocol.History != 0 && message.History != server.Protocol.History)
        {
            return Rejection.Of(
                RejectionReason.OtherHistory, $"its history is {server.Protocol.History:x}, but the client's is {message.History:x}");
        }

        return IsClosed ? Rejection.Of(RejectionReason.ShuttingDown) : null;
    }

    private static Rejection? WhyNotStorable(ClientRequest request) =>
        RequestRanges.WhyNotStorable(request) is { } why ? Rejection.Of(RejectionReason.InvalidChange, why) : null;

    private Activity? StartReplicationSpan(ProposeRequest request) => RaftTracing.Read(request.TraceParent) is { } parent
        ? RaftTracing.Start("raft.replicate", ActivityKind.Server, parent, server.Diagnostics)
        : null;

    /// <summary>Answers a proposal that must stay out of the log, and returns whether it did.</summary>
    private bool TryReject(ProposeRequest request, LogIndex index)
    {
        if (WhyRejected(request) is { } rejection)
        {
            Pending.Reject(request, rejection);
            return true;
        }

        if (Access.TryDenyWrite(request))
        {
            return true;
        }

        if (FailingCallers.WhyHeldBack(request, index) is { } why)
        {
            Pending.Shed(request, why);
            return true;
        }

        return false;
    }

    /// <summary>Keeps commands that cannot be applied out of the log. The protocol rejects those that are too large.</summary>
    private Rejection? WhyRejected(ProposeRequest request)
    {
        if (server.Failure is { } failure)
        {
            return Rejection.Of(RejectionReason.StateMachineHalted, failure.ToString());
        }

        var command = request.Payload;
        if (command is null || command.Data.Length > _settings.Protocol.MaxCommandBytes)
        {
            return null;
        }

        if (WhyTooFewVoters() is { } tooFew)
        {
            return Rejection.Of(RejectionReason.LeaderNotReady, tooFew);
        }

        // A retry may only be asking for the result of a command that is already in the log.
        if (server.Protocol.OverloadedHandler is { } handler && !request.IsFromHandler && request.RetriedIn == Term.Zero)
        {
            return Rejection.Of(RejectionReason.EventBacklog, EventHandlerTable.Describe(handler));
        }

        try
        {
            request.Decoded = stateMachines.Decode(command, isCommand: true);
            return stateMachines.Accepts(request.Decoded).Reason is { } reason
                ? Rejection.Of(RejectionReason.InvalidCommand, FailureText.Shortened(reason))
                : WhyVersionForbids(request.Decoded);
        }
        catch (Exception cause) when (OutOfMemory.IsCauseOf(cause))
        {
            return Rejection.Of(RejectionReason.Overloaded, "the leader ran out of memory while reading the command");
        }
        catch (SerializationException cause)
        {
            var reason = cause is UnknownTypeException ? RejectionReason.InvalidCommand : RejectionReason.Unreadable;
            return Rejection.Of(reason, FailureText.Of(cause));
        }
        catch (Exception cause)
        {
            // This runs in the leader's actor, which must not stop because of a user's mistake.
            var why = $"checking {request.Decoded?.GetType()} failed: {cause.GetType()}: {FailureText.Of(cause)}";
            return Rejection.Of(RejectionReason.InvalidCommand, why);
        }
    }

    /// <summary>
    /// Returns why a restored server must not accept commands yet, or null. Such a server is the only voter until another member has caught
    /// up. It waits only for members that respond, because an operator may have formed the cluster without the others. Members that are
    /// added later never hold it up.
    /// </summary>
    private string? WhyTooFewVoters()
    {
        // A region knows how many voters each group should have.
        if (setup.Replica is { } replica)
        {
            return replica.WhyTooFewVoters();
        }

        var members = server.Protocol.Configuration;
        var isAlone = !_hasAcceptedCommands && server.Protocol.IsRestored && members.Voters.Length == 1;
        if (isAlone && members.Promotable.Except(peers.Directory.Unresponsive()).Any())
        {
            return "it has the only copy of the restored data, and the other members are still catching up";
        }

        _hasAcceptedCommands = true;
        return null;
    }

    private Rejection? WhyVersionForbids(object command)
    {
        // Clients must retry while a leader activates the latest version, or while a new leader finds out which version is active.
        var required = stateMachines.VersionFor(command);
        var active = server.Protocol.State.StateMachineVersion;
        var isActivating = server.Protocol.IsActivatingVersion;
        var isNew = server.Protocol.State.LastCommand == LogIndex.Zero && (isActivating || server.Now - server.RoleSince < ActivationTimeout);
        var awaitsActivation = isNew && _settings.AutoActivateVersion && stateMachines.LatestVersion > active;
        if (awaitsActivation || (required > active && (isActivating || !server.Protocol.IsStateCurrent)))
        {
            return Rejection.Of(RejectionReason.LeaderNotReady);
        }

        if (required <= active)
        {
            return null;
        }

        var why = $"{command.GetType().Name} requires version {required} of the state machine, but version {active} is active";
        return Rejection.Of(RejectionReason.InvalidCommand, why);
    }
}

/// <summary>The proposals of one batch, and the traces of those that are sampled.</summary>
internal readonly record struct ProposalBatch(Propose Input, IReadOnlyList<ActivityContext> Traces);

/// <summary>Queries for the state machine. It has been given the entries up to <c>ReadIndex</c> before.</summary>
internal sealed record ServeQueries(Term Term, LogIndex ReadIndex, IReadOnlyList<QueryRequest> Queries);

using System.Diagnostics;
using System.Runtime.Serialization;
using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Checks client requests, and submits them to the core.</summary>
internal sealed class ClientRequestHandler(
    IActorContext context, RaftSettings settings, ServerCore server, PeerTransport peers, StateMachineFactory stateMachines,
    StateReports reports)
{
    private readonly List<ProposeRequest> _proposals = [];
    private readonly List<QueryRequest> _queries = [];
    private int _received;

    public PendingRequests Pending { get; } = new(settings, server, peers.Directory);

    public MemberChanges Members => field ??= new(context, settings, server, peers.Directory, Pending, reports);

    public StateMachineDecisions Decisions => field ??= new(settings, server, reports, Pending);

    public AccessControl Access => field ??= new(server, stateMachines, reports, Pending);

    public bool IsClosed { get; private set; }

    /// <summary>Batches the requests that are in the mailbox, so that they share one write and one round of replication.</summary>
    public void OnMessage(ClientMessage message, IActorRef client)
    {
        // A forwarded message keeps the client as its sender, so the forwarding server's address cannot be checked.
        if (message.Forwarding is null || peers.Filter.Accepts(message.Forwarding))
        {
            foreach (var request in message.Requests)
            {
                Add(request with { Client = client, IsForwarded = message.Forwarding is not null }, message);
            }
        }

        // Refused requests count too, or a flood of them would delay the batch forever.
        _received += Math.Max(1, message.Requests.Count);
        if (!GuardedMessageQueue.HasRequests(context) || _received >= settings.Protocol.MaxBatchEntries)
        {
            Submit();
        }

        Pending.Flush();
    }

    /// <summary>Returns the queries of a read that the state machine may now serve.</summary>
    public List<QueryRequest> Serve(RequestId read)
    {
        var queries = Pending.Serve(read);
        Access.OnServed(queries[0].Consistency);
        return queries;
    }

    /// <summary>Submits the current batch, and rejects all later requests.</summary>
    public void Close()
    {
        Submit();
        IsClosed = true;
    }

    private void Add(ClientRequest request, ClientMessage message)
    {
        var cluster = message.ClusterId;
        switch (request)
        {
            case not null when cluster.Length > 0 && cluster != settings.ClusterId:
                Pending.Refuse(
                    request, RejectionReason.WrongCluster, $"its cluster is '{settings.ClusterId}', but the client's is '{cluster}'");
                break;
            case not null when message.History != 0 && server.History != 0 && message.History != server.History:
                Pending.Refuse(
                    request, RejectionReason.OtherHistory, $"its history is {server.History:x}, but the client's is {message.History:x}");
                break;
            case not null when IsClosed:
                Pending.Refuse(request, RejectionReason.ShuttingDown);
                break;
            case ProposeRequest { Entry: SessionCommand or Command or CloseSession } proposal:
                _proposals.Add(proposal);
                break;
            case ProposeRequest { Entry: OpenSession open } proposal:
                _proposals.Add(proposal with { Entry = open with { Id = new SessionId(settings.NewId()) } });
                break;
            case not null when Access.WhyDenied(request) is var (reason, detail):
                Pending.Refuse(request, reason, detail);
                break;
            case ProposeRequest { Entry: SkipEntry or ActivateRules or CompareStates } decision:
                Decisions.Submit(decision);
                break;
            case QueryRequest when _queries.Count + Pending.Queries >= settings.Protocol.MaxPendingReads:
                Pending.Refuse(request, RejectionReason.Overloaded);
                break;
            case QueryRequest query:
                _queries.Add(Access.Guard(query));
                break;
            case TransferRequest transfer:
                server.Step(new TransferLeadership(server.Now, Pending.Add(transfer), transfer.Target, transfer.IsForwarded));
                break;
            case ChangeMembersRequest change:
                Members.Submit(change);
                break;
            case not null:
                Pending.Refuse(request, RejectionReason.InvalidCommand, "a client cannot propose this kind of entry");
                break;
        }
    }

    private void Submit()
    {
        _received = 0;
        if (_proposals.Count > 0)
        {
            SubmitProposals();
        }

        foreach (var same in _queries.Count == 0 ? [] : _queries.GroupBy(query => (query.Consistency, query.IsForwarded)))
        {
            var (level, isForwarded) = same.Key;
            var read = Pending.Add(same.ToList());
            server.Step(new Read(server.Now, read, isForwarded) { Consistency = level.Kind, MaxAge = level.MaxAge, Index = level.Index });
        }

        _queries.Clear();
    }

    /// <summary>
    /// Validates the batched proposals and submits them to the core. Validation happens here, not on arrival, because only a leader
    /// validates and this server may have become leader in the meantime.
    /// </summary>
    private void SubmitProposals()
    {
        var (now, isLeader) = (server.Now, server.Role == RaftRole.Leader);
        List<ActivityContext> traces = [];
        List<Proposal> proposals = new(_proposals.Count);
        foreach (var request in _proposals)
        {
            if (isLeader && WhyRejected(request) is var (reason, detail))
            {
                Pending.Refuse(request, reason, detail);
                continue;
            }

            if (isLeader && request.TraceParent is not null && RaftTracing.Read(request.TraceParent) is { } parent
                && RaftTracing.Start("raft.replicate", ActivityKind.Server, parent, server.Diagnostics) is { } span)
            {
                request.Span = span;
                traces.Add(span.Context);
            }

            request.SubmittedAt = now;
            proposals.Add(new Proposal(Pending.Add(request), Access.EntryFor(request), request.IsForwarded));
        }

        _proposals.Clear();
        if (traces.Count == 0)
        {
            server.Step(new Propose(now, proposals));
            return;
        }

        server.Diagnostics.Traces.Begin(traces, server.LastLogIndex.Next);
        server.Step(new Propose(now, proposals));
        server.Diagnostics.Traces.End(server.LastLogIndex);
    }

    /// <summary>Keeps commands that cannot be applied out of the log. The core rejects those that are too large.</summary>
    private (RejectionReason Reason, string? Detail)? WhyRejected(ProposeRequest request)
    {
        if (reports.Failure is { } failure)
        {
            return (RejectionReason.StateMachineFailed, failure.ToString());
        }

        var command = (request.Entry as SessionCommand)?.Command ?? request.Entry as Command;
        if (command is null || command.Data.Length > settings.Protocol.MaxCommandBytes)
        {
            return null;
        }

        try
        {
            request.Decoded = stateMachines.Decode(command, isCommand: true);
            return stateMachines.Accepts(request.Decoded).Reason is { } reason
                ? (RejectionReason.InvalidCommand, FailureText.Shortened(reason))
                : WhyRulesForbid(request.Decoded);
        }
        catch (Exception cause) when (ReplicatedState.IsOutOfMemory(cause))
        {
            return (RejectionReason.Overloaded, "the leader ran out of memory while reading the command");
        }
        catch (SerializationException cause)
        {
            return (cause is UnknownTypeException ? RejectionReason.InvalidCommand : RejectionReason.Unreadable, FailureText.Of(cause));
        }
        catch (Exception cause)
        {
            // This runs in the leader's actor, which must not stop because of a user's mistake.
            var why = $"checking {request.Decoded?.GetType()} failed: {cause.GetType()}: {FailureText.Of(cause)}";
            return (RejectionReason.InvalidCommand, why);
        }
    }

    private (RejectionReason Reason, string? Detail)? WhyRulesForbid(object command)
    {
        // Clients must retry while a new cluster activates the latest rules, or while a new leader finds out which rules are active.
        var (required, active) = (stateMachines.RulesFor(command), reports.Applied.Rules);
        var isNew = reports.Applied.LastCommand == LogIndex.Zero && server.Now - server.RoleSince < StateMachineDriver.Interval;
        if ((isNew && settings.ActivateRules && stateMachines.LatestRules > active) || (required > active && !reports.IsCurrent))
        {
            return (RejectionReason.LeaderNotReady, null);
        }

        return required > active
            ? (RejectionReason.InvalidCommand,
                $"{command.GetType().Name} requires version {required} of the state machine's rules, but version {active} is active")
            : null;
    }
}

using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Accepts client requests and routes the core's results back to them.</summary>
internal sealed class ClientRequestHandler(
    RaftSettings settings, IServerPort server, MessageFilter filter, ClientReplies replies, RequestForwarder forwarder, RequestKinds kinds)
{
    private bool _submitIsDue;

    public MemberChanges Members => kinds.Members;

    public StateMachineMonitor StateMachines => kinds.StateMachines;

    public ReplicatedTime Time => kinds.Time;

    public static ClientRequestHandler Create(
        IActorContext context, RaftSettings settings, ServerCore core, StateMachineFactory stateMachines, StateMachineQueue queue,
        PeerDirectory directory, MessageFilter filter, MemberResponsiveness contact, RaftServerLogger log)
    {
        var replies = new ClientReplies(core, directory, contact, new ReplyBatcher(settings));
        var forwarder = new RequestForwarder(settings, core, directory);
        var reports = new StateReports(settings, core, directory, filter, stateMachines);
        var proposals = new ProposalBatcher(
            settings, core, new ProposalValidator(settings, core, stateMachines, reports), replies, forwarder);
        var transfers = new TransferRequests(core, replies, forwarder);
        var decisions = new StateMachineDecisions(settings, core, reports, proposals, replies, forwarder);
        var comparison = new StateComparison(settings, core, reports, decisions, Reinstall, log);
        var kinds = new RequestKinds(
            proposals,
            new QueryBatcher(settings, core, replies, forwarder),
            transfers,
            new MemberChanges(settings, core, directory, replies, forwarder, log, context.ActorSelection),
            new ReplicatedTime(settings, core),
            new StateMachineMonitor(core, reports, new PoisonedEntry(core, reports, queue, transfers, log), decisions, comparison, log));
        return new ClientRequestHandler(settings, core, filter, replies, forwarder, kinds);

        // A leader cannot pause its state machine for the download, so it transfers leadership first.
        void Reinstall(ServerId source, LogIndex differedAt)
        {
            if (core.Role == RaftRole.Leader)
            {
                transfers.Submit(source);
            }
            else if (directory.AddressOf(source, core.Configuration) is { } address)
            {
                queue.Tell(new ReinstallState(address, differedAt));
            }
        }
    }

    public void OnProposals(ProposeRequests requests, IActorRef client)
    {
        if (Validate(requests, client))
        {
            SubmitLater(kinds.Proposals.Add(requests, client));
        }
    }

    public void OnQueries(QueryRequests requests, IActorRef client)
    {
        if (Validate(requests, client))
        {
            SubmitLater(kinds.Queries.Add(requests, client));
        }
    }

    public void OnTransfer(TransferRequest request, IActorRef client)
    {
        if (Validate(request, client))
        {
            kinds.Transfers.Submit(request, client);
        }
    }

    public void OnDecision(DecideRequest request, IActorRef client)
    {
        if (Validate(request, client))
        {
            kinds.StateMachines.Decisions.Submit(request, client);
        }
    }

    public void OnMemberChange(ChangeMembersRequest request, IActorRef client)
    {
        if (Validate(request, client))
        {
            kinds.Members.Submit(request, client);
        }
    }

    public void NoteApplied(EntriesApplied applied)
    {
        kinds.Time.NoteNeed(applied.NeedsTime);
        kinds.StateMachines.OnApplied(applied);
    }

    public void OnRoleChanged()
    {
        kinds.Time.OnRoleChanged();
        kinds.StateMachines.OnRoleChanged();
    }

    public void RefuseAsStopping(ClientMessage message, IActorRef client)
    {
        if (!Validate(message, client))
        {
            return;
        }

        foreach (var id in message.Ids)
        {
            if (message is ProposeRequests)
            {
                server.Diagnostics.Rejected(RejectionReason.ShuttingDown);
            }

            replies.Refuse(client, id, RejectionReason.ShuttingDown);
        }

        replies.Flush();
    }

    public void Submit()
    {
        _submitIsDue = false;
        kinds.Proposals.Submit();
        kinds.Queries.Submit();
    }

    public EntryToApply[] Prepare(IReadOnlyList<CommittedEntry> entries)
    {
        TimeSpan? now = RaftMetrics.CommitDuration.Enabled ? server.Now : null;
        var result = new EntryToApply[entries.Count];
        for (var i = 0; i < result.Length; i++)
        {
            var (entry, request) = entries[i];
            result[i] = new EntryToApply(entry, request is { } id && !kinds.Time.End(id, entered: true) ? TakeProposal(id) : null);
            NoteCommitted(result[i].Proposal, now);
        }

        if (entries.Count > 0)
        {
            server.Diagnostics.Traces.Committed(entries[^1].Entry.Index);
        }

        return result;
    }

    public List<PendingQuery> TakeQueries(RequestId id) => kinds.Queries.Serve(id);

    public void Complete(RequestId id) => kinds.Transfers.Complete(id);

    public void Fail(RequestId id, RequestFailure failure)
    {
        if (kinds.Time.End(id, entered: failure is Indeterminate))
        {
            return;
        }

        if (TakeProposal(id) is { } proposal)
        {
            server.Diagnostics.Failed(failure);
            RaftTracing.End(proposal.Span, (failure as Rejected)?.Reason.ToString() ?? "indeterminate");
            replies.Fail(proposal.Client, proposal.Request.Id, failure);
        }
        else if (!kinds.Transfers.Fail(id, failure))
        {
            kinds.Queries.Fail(id, failure);
        }
    }

    public void Forward(RequestId id, ServerId leader)
    {
        if (!kinds.Proposals.Forward(id, leader) && !kinds.Transfers.Forward(id, leader) && !kinds.Members.Forward(id, leader))
        {
            kinds.Queries.Forward(id, leader);
        }
    }

    public void EndStep()
    {
        replies.EndStep();
        forwarder.EndStep();
    }

    private void NoteCommitted(PendingProposal? proposal, TimeSpan? now)
    {
        if (proposal?.SubmittedAt is not { } submitted)
        {
            return;
        }

        if (now is { } committed)
        {
            server.Diagnostics.Committed(committed - submitted);
        }

        RaftTracing.End(proposal.Span);
    }

    private PendingProposal? TakeProposal(RequestId id) => kinds.Proposals.Remove(id)
        ?? (kinds.Members.Remove(id) is { } change
            ? new PendingProposal(change.Client, new ClientRequest(change.Id, Payload.None), null)
            : null);

    /// <summary>Submits after the requests already in the mailbox, or immediately if the batch is full.</summary>
    private void SubmitLater(int batched)
    {
        if (batched >= settings.Protocol.MaxBatchEntries)
        {
            Submit();
        }
        else if (!_submitIsDue)
        {
            _submitIsDue = true;
            server.Self.Tell(SubmitRequests.Instance);
        }

        replies.Flush();
    }

    private bool Validate(ClientMessage message, IActorRef client)
    {
        if (message.ClusterId.Length > 0 && message.ClusterId != settings.ClusterId)
        {
            foreach (var id in message.Ids)
            {
                replies.Refuse(
                    client, id, RejectionReason.WrongCluster,
                    $"its cluster is '{settings.ClusterId}', but the client's is '{message.ClusterId}'");
            }

            replies.Flush();
            return false;
        }

        // The sender is the client, so its address does not identify the forwarding server.
        return message.Forwarding is not { } forwarding || filter.Accepts(forwarding);
    }
}

internal sealed record RequestKinds(
    ProposalBatcher Proposals, QueryBatcher Queries, TransferRequests Transfers, MemberChanges Members, ReplicatedTime Time,
    StateMachineMonitor StateMachines);

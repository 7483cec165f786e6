using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.StateMachine;

namespace AkkaRaft.Server;

/// <summary>Takes clients' requests, and routes what the core answers to the requests that wait for it.</summary>
internal sealed class ClientRequestHandler(
    RaftSettings settings, IServerPort server, MessageFilter filter, ClientReplies replies, RequestForwarder forwarder, RequestKinds kinds)
{
    private bool _submitIsDue;

    /// <summary>The changes of members.</summary>
    public MemberChanges Members => kinds.Members;

    /// <summary>The members' state machines.</summary>
    public StateMachineMonitor StateMachines => kinds.StateMachines;

    /// <summary>The time entries.</summary>
    public ReplicatedTime Time => kinds.Time;

    public static ClientRequestHandler Create(
        IActorContext context, RaftSettings settings, ServerCore core, StateMachineFactory stateMachines, StateMachineQueue queue,
        PeerDirectory directory, MessageFilter filter, MemberContact contact, RaftServerLogger log)
    {
        var replies = new ClientReplies(core, directory, contact, new ReplyBatcher(settings));
        var forwarder = new RequestForwarder(settings, core, directory);
        var reports = new StateReports(settings, core, directory, filter, stateMachines);
        var proposals = new ProposalBatcher(settings, core, new ProposalValidator(settings, core, stateMachines, reports), replies, forwarder);
        var transfers = new LeadershipTransfers(core, replies, forwarder);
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

    /// <summary>Refuses a request, as the server stops.</summary>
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

    /// <summary>Submits the batched proposals and queries to the core.</summary>
    public void Submit()
    {
        _submitIsDue = false;
        kinds.Proposals.Submit();
        kinds.Queries.Submit();
    }

    /// <summary>Committed entries, each with the proposal of a client of this server's that it answers.</summary>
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

    /// <summary>The queries of a read that is to be served.</summary>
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

    /// <summary>Sends what was batched in a step.</summary>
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

    private PendingProposal? TakeProposal(RequestId id) => kinds.Proposals.Take(id)
        ?? (kinds.Members.Take(id) is { } change
            ? new PendingProposal(change.Client, new ClientRequest(change.Id, Payload.None), null)
            : null);

    /// <summary>Submits behind all requests that are in the mailbox, or at once when a batch is full.</summary>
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

    /// <summary>Whether a message is for this cluster, and comes from a member where it is forwarded.</summary>
    private bool Validate(ClientMessage message, IActorRef client)
    {
        if (message.ClusterId.Length > 0 && message.ClusterId != settings.ClusterId)
        {
            foreach (var id in message.Ids)
            {
                replies.Refuse(
                    client, id, RejectionReason.WrongCluster, $"it is of '{settings.ClusterId}', and the client of '{message.ClusterId}'");
            }

            replies.Flush();
            return false;
        }

        // The sender is the client, so its address says nothing of the server that has forwarded the requests.
        return message.Forwarding is not { } forwarding || filter.Accepts(forwarding);
    }
}

/// <summary>The kinds of requests that the core answers.</summary>
internal sealed record RequestKinds(
    ProposalBatcher Proposals, QueryBatcher Queries, LeadershipTransfers Transfers, MemberChanges Members, ReplicatedTime Time,
    StateMachineMonitor StateMachines);

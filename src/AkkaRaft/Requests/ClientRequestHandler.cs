using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Checks and batches client requests, and submits them to the core.</summary>
internal sealed class ClientRequestHandler
{
    private readonly RaftSettings _settings;
    private readonly ServerCore _server;
    private readonly MessageFilter _filter;
    private readonly ProposalBatcher _proposals;
    private readonly QueryBatcher _queries;
    private bool _submitIsDue;

    public ClientRequestHandler(
        IActorContext context, RaftSettings settings, ServerCore server, PeerTransport peers, StateMachineFactory stateMachines,
        StateReports reports)
    {
        (_settings, _server, _filter) = (settings, server, peers.Filter);
        Pending = new PendingRequests(settings, server, peers.Directory);
        Members = new MemberChanges(context, settings, server, peers.Directory, Pending);
        Decisions = new StateMachineDecisions(settings, server, reports, Pending);
        _proposals = new ProposalBatcher(settings, server, new ProposalValidator(settings, server, stateMachines, reports), Pending);
        _queries = new QueryBatcher(settings, server, Pending);
    }

    public PendingRequests Pending { get; }

    public MemberChanges Members { get; }

    public StateMachineDecisions Decisions { get; }

    public bool IsClosed { get; private set; }

    public void OnMessage(ClientMessage message, IActorRef client)
    {
        switch (message)
        {
            case { ClusterId: { Length: > 0 } cluster } when cluster != _settings.ClusterId:
                var detail = $"its cluster is '{_settings.ClusterId}', but the client's is '{cluster}'";
                Refuse(message, client, RejectionReason.WrongCluster, detail);
                break;

            // The sender is the client, so its address does not identify the forwarding server.
            case { Forwarding: { } forwarding } when !_filter.Accepts(forwarding):
                break;
            case ClientMessage when IsClosed:
                Refuse(message, client, RejectionReason.ShuttingDown, detail: null);
                break;
            case ProposeRequests proposals:
                SubmitLater(_proposals.Add(proposals, client));
                break;
            case QueryRequests queries:
                SubmitLater(_queries.Add(queries, client));
                break;
            case TransferRequest transfer:
                Transfer(new PendingTransfer(client, transfer.Id, transfer.Target), transfer.Forwarding is not null);
                break;
            case ChangeMembersRequest change:
                Members.Submit(change, client);
                break;
            case DecideRequest decision:
                Decisions.Submit(decision, client);
                break;
        }

        Pending.Flush();
    }

    public void TransferTo(ServerId target) => Transfer(new PendingTransfer(ActorRefs.Nobody, 0, target), forwarded: false);

    public void Submit()
    {
        _submitIsDue = false;
        _proposals.Submit();
        _queries.Submit();
    }

    /// <summary>Submits the current batch, and rejects all later requests.</summary>
    public void Close()
    {
        Submit();
        IsClosed = true;
    }

    private void Transfer(PendingTransfer transfer, bool forwarded) =>
        _server.Step(new TransferLeadership(_server.Now, Pending.Add(transfer), transfer.Target, forwarded));

    /// <summary>Submits after the requests already in the mailbox, or immediately if the batch is full.</summary>
    private void SubmitLater(int batched)
    {
        if (batched >= _settings.Protocol.MaxBatchEntries)
        {
            Submit();
        }
        else if (!_submitIsDue)
        {
            _submitIsDue = true;
            _server.Self.Tell(SubmitRequests.Instance);
        }
    }

    private void Refuse(ClientMessage message, IActorRef client, RejectionReason reason, string? detail)
    {
        foreach (var id in message.Ids)
        {
            if (message is ProposeRequests && reason == RejectionReason.ShuttingDown)
            {
                _server.Diagnostics.Rejected(reason);
            }

            Pending.Refuse(client, id, reason, detail);
        }
    }
}

/// <summary>Sent to self, so that a batch includes all requests that are already in the mailbox.</summary>
internal sealed class SubmitRequests
{
    public static readonly SubmitRequests Instance = new();
}

using System.Diagnostics;
using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Batches the proposals in the mailbox into one input, one write and one replication round.</summary>
internal sealed class ProposalBatcher(
    RaftSettings settings, IServerPort server, ProposalValidator validator, ClientReplies replies, RequestForwarder forwarder)
{
    private readonly List<(IActorRef Client, ClientRequest Request, bool Forwarded)> _batch = [];
    private readonly Dictionary<RequestId, PendingProposal> _pending = [];

    public int Add(ProposeRequests requests, IActorRef client)
    {
        foreach (var request in requests.Requests)
        {
            _batch.Add((client, request, requests.Forwarding is not null));
        }

        return _batch.Count;
    }

    /// <summary>Validates here, not on arrival: a server that became leader in between must not append unchecked commands.</summary>
    public void Submit()
    {
        if (_batch.Count == 0)
        {
            return;
        }

        var now = server.Now;
        List<ActivityContext>? traces = null;
        var proposals = new List<Proposal>(_batch.Count);
        foreach (var (client, request, forwarded) in _batch)
        {
            if (validator.WhyRejected(request, out var decoded) is var (reason, detail))
            {
                server.Diagnostics.Rejected(reason);
                replies.Refuse(client, request.Id, reason, detail);
                continue;
            }

            var id = server.NextRequest();
            var span = StartSpan(request, ref traces);
            _pending.Add(id, new PendingProposal(client, request, decoded) { SubmittedAt = now, Span = span });
            proposals.Add(new Proposal(id, EntryOf(request), forwarded));
        }

        _batch.Clear();
        if (traces is not null)
        {
            server.Diagnostics.Traces.Begin(traces, server.LastLogIndex.Next);
        }

        server.Step(new Propose(now, proposals));
        if (traces is not null)
        {
            server.Diagnostics.Traces.End(server.LastLogIndex);
        }
    }

    public void Propose(EntryPayload payload, IActorRef client, long request)
    {
        var id = server.NextRequest();
        _pending.Add(id, new PendingProposal(client, new ClientRequest(request, Payload.None), null));
        server.Step(new Propose(server.Now, [new Proposal(id, payload, Forwarded: true)]));
    }

    public PendingProposal? Remove(RequestId id) => _pending.Remove(id, out var proposal) ? proposal : null;

    public bool Forward(RequestId id, ServerId leader)
    {
        if (Remove(id) is not { } proposal)
        {
            return false;
        }

        RaftTracing.End(proposal.Span, "forwarded");
        forwarder.AddProposal(leader, proposal.Client, proposal.Request);
        return true;
    }

    private Activity? StartSpan(ClientRequest request, ref List<ActivityContext>? traces)
    {
        if (request.TraceParent is null || server.Role != RaftRole.Leader || RaftTracing.Read(request.TraceParent) is not { } parent)
        {
            return null;
        }

        var span = RaftTracing.Start("raft.replicate", ActivityKind.Server, parent, server.Diagnostics);
        if (span is not null)
        {
            (traces ??= []).Add(span.Context);
        }

        return span;
    }

    private EntryPayload EntryOf(ClientRequest request)
    {
        switch (request.Session)
        {
            case SessionOpening opening:
                return new OpenSession(opening.Timeout, new SessionId(settings.NewId()));
            case SessionClosing closing:
                return new CloseSession(closing.SessionId);
        }

        var command = new Command(request.Payload.SerializerId, request.Payload.Manifest, request.Payload.Data);
        return request.Session is SessionStep step
            ? new SessionCommand(step.SessionId, step.Sequence, step.Acknowledged, command)
            : command;
    }
}

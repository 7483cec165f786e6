using System.Diagnostics;
using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Batches the proposals in the mailbox into one input, one write and one replication round.</summary>
internal sealed class ProposalBatcher(RaftSettings settings, ServerCore server, ProposalValidator validator, PendingRequests pending)
{
    private readonly List<(IActorRef Client, ClientRequest Request, bool Forwarded)> _batch = [];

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
                pending.Refuse(client, request.Id, reason, detail);
                continue;
            }

            var span = StartSpan(request, ref traces);
            var id = pending.Add(new PendingProposal(client, request, decoded) { SubmittedAt = now, Span = span });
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

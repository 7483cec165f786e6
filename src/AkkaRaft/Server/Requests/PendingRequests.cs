using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Holds each request until the protocol decides its outcome. The state machine's actor sends the results.</summary>
internal sealed class PendingRequests(ServerSetup setup, ServerContext server, IPeerDirectory directory)
{
    private readonly Dictionary<RequestId, ClientRequest> _requests = [];
    private readonly Dictionary<RequestId, List<QueryRequest>> _reads = [];
    private readonly Dictionary<Route, List<ClientRequest>> _toForward = [];
    private readonly ReplyBatcher _replies = new(setup.Settings, server.Self);
    private long _lastId;

    public RequestAdmission Admission => field ??= new(setup, server, this);

    public int Queries { get; private set; }

    public bool HasMemberChange => _requests.Values.Any(request => request is ChangeMembersRequest);

    public RequestId Add(ClientRequest request)
    {
        var id = NextId();
        _requests.Add(id, request);
        return id;
    }

    /// <summary>Registers queries with the same consistency level under one id, so that the protocol handles them as one read.</summary>
    public RequestId Add(List<QueryRequest> queries)
    {
        Queries += queries.Count;
        var id = NextId();
        _reads.Add(id, queries);
        return id;
    }

    /// <summary>Removes and returns the pending request for each committed entry, or null for an entry that has none.</summary>
    public ClientRequest?[] Commit(Apply apply)
    {
        var now = server.Now;
        server.Diagnostics.Traces.Committed(apply.Entries[^1].Index);
        var requests = new ClientRequest?[apply.Entries.Count];
        for (var i = 0; i < requests.Length; i++)
        {
            if (apply.Requests[i] is { } id && Succeed(id, now) is { } request)
            {
                requests[i] = request;
                Admission.OnCommitted(request, apply.Entries[i].Index, now);
            }
        }

        return requests;
    }

    public List<QueryRequest> Serve(RequestId id) => RemoveRead(id);

    public void Complete(RequestId id)
    {
        if (Succeed(id, now: null) is { } request)
        {
            Reply(request, new ResultAnswer(0, server.Protocol.CommitIndex, null));
        }
    }

    public void Fail(RequestId id, RequestFailure failure) => Remove(id).ForEach(request => Fail(request, failure));

    /// <summary>Rejects a request that never reached the protocol.</summary>
    public void Reject(ClientRequest request, RejectionReason reason, string? detail = null) =>
        Fail(request, new Rejection(server.CurrentTerm, server.Protocol.Leader, reason) { Detail = detail });

    public void Reject(ClientRequest request, Rejection rejection) => Reject(request, rejection.Reason, rejection.Detail);

    /// <summary>Rejects a request to reduce the load, so the client does not retry it.</summary>
    public void Shed(ClientRequest request, string why) =>
        Fail(request, new Rejection(server.CurrentTerm, server.Protocol.Leader, RejectionReason.Overloaded) { Detail = why }, isShed: true);

    /// <summary>Tells a client which of its overdue requests it must send again.</summary>
    public void AnswerOverdue(IActorRef client, IReadOnlyList<long> ids) =>
        _replies.AddLost(client, ids.Where(id => !Admission.WillAnswer(client, id)));

    public void Forward(RequestId id, ServerId leader) => Remove(id).ForEach(request => Forward(request, leader));

    public void Forward(ClientRequest request, ServerId leader)
    {
        if (request is ProposeRequest proposal)
        {
            RaftTracing.End(proposal.Span, "forwarded");
            proposal.Span = null;
            proposal.Decoded = null;
        }

        var now = server.Now;
        Admission.OnEnded(request, now);
        if (request.Deadline is { } deadline)
        {
            request = request with { TimeLeft = ClientRequest.TimeUntil(deadline, now) };
        }

        var route = new Route(leader, request.Client);
        _toForward.TryAdd(route, []);
        _toForward[route].Add(request);
    }

    /// <summary>Sends the replies and the requests to forward that have been collected.</summary>
    public void Flush()
    {
        var settings = setup.Settings;
        var history = server.Protocol.History;
        _replies.Term = server.CurrentTerm;
        _replies.History = history;
        _replies.Flush();
        foreach (var ((leader, client), requests) in _toForward)
        {
            foreach (var message in ClientMessage.Split(requests, settings.Protocol.MaxBatchBytes, settings.ClusterId, history))
            {
                directory.Tell(leader, message with { Forwarding = new Forwarding(settings.ClusterId, settings.ServerId, leader) }, client);
            }
        }

        _toForward.Clear();
    }

    private RequestId NextId()
    {
        _lastId++;
        return new RequestId(_lastId);
    }

    private ClientRequest? Succeed(RequestId id, TimeSpan? now)
    {
        _requests.Remove(id, out var request);
        if (now - (request as ProposeRequest)?.SubmittedAt is { } took)
        {
            server.Diagnostics.Committed(took);
        }

        RaftTracing.End((request as ProposeRequest)?.Span);
        return request;
    }

    private void Fail(ClientRequest request, RequestFailure failure, bool isShed = false)
    {
        if (request is ProposeRequest or ChangeMembersRequest)
        {
            server.Diagnostics.Failed(failure);
            RaftTracing.End((request as ProposeRequest)?.Span, (failure as Rejection)?.Reason.ToString() ?? "indeterminate");
        }

        var leaderAddress = failure.Leader is { } leader ? directory.AddressOf(leader) : null;
        Reply(request, new FailureAnswer(0, failure, leaderAddress, directory.Unresponsive()) { IsShed = isShed });
    }

    private List<ClientRequest> Remove(RequestId id) => _requests.Remove(id, out var request) ? [request] : [.. RemoveRead(id)];

    private List<QueryRequest> RemoveRead(RequestId id)
    {
        if (!_reads.Remove(id, out var queries))
        {
            throw new InvariantViolationException($"Request {id} is unknown.");
        }

        Queries -= queries.Count;
        return queries;
    }

    public void Reply(ClientRequest request, Answer answer)
    {
        Admission.OnEnded(request, server.Now);
        _replies.Add(request, answer);
    }

    private readonly record struct Route(ServerId Leader, IActorRef Client);
}

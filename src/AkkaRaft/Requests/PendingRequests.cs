using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Holds each request until the core decides its outcome. The state machine's actor sends the results.</summary>
internal sealed class PendingRequests(RaftSettings settings, ServerCore server, PeerDirectory directory)
{
    private readonly Dictionary<RequestId, ClientRequest> _requests = [];
    private readonly Dictionary<RequestId, List<QueryRequest>> _reads = [];
    private readonly Dictionary<(ServerId Leader, IActorRef Client), List<ClientRequest>> _toForward = [];
    private readonly ReplyBatcher _replies = new(settings, server.Self);
    private long _lastId;

    public int Queries { get; private set; }

    public bool HasMemberChange => _requests.Values.Any(request => request is ChangeMembersRequest);

    public RequestId Add(ClientRequest request)
    {
        _requests.Add(new RequestId(++_lastId), request);
        return new RequestId(_lastId);
    }

    /// <summary>Registers queries with the same consistency level under one id, so that the core handles them as one read.</summary>
    public RequestId Add(List<QueryRequest> queries)
    {
        Queries += queries.Count;
        _reads.Add(new RequestId(++_lastId), queries);
        return new RequestId(_lastId);
    }

    /// <summary>Removes and returns the pending request for each committed entry, or null for an entry that has none.</summary>
    public ClientRequest?[] Commit(Apply apply)
    {
        TimeSpan? now = RaftMetrics.CommitDuration.Enabled ? server.Now : null;
        server.Diagnostics.Traces.Committed(apply.Entries[^1].Index);
        return [.. apply.Requests.Select(request => request is { } id ? Succeed(id, now) : null)];
    }

    public List<QueryRequest> Serve(RequestId id)
    {
        var queries = RemoveRead(id);
        server.Diagnostics.ReadsServed(queries[0].Consistency.Kind, queries.Count);
        return queries;
    }

    public void Complete(RequestId id)
    {
        if (Succeed(id, now: null) is { } request)
        {
            Reply(request, new ResultAnswer(0, server.CommitIndex, null));
        }
    }

    public void Fail(RequestId id, RequestFailure failure) => Remove(id).ForEach(request => Fail(request, failure));

    /// <summary>Rejects a request that never reached the core.</summary>
    public void Refuse(ClientRequest request, RejectionReason reason, string? detail = null) =>
        Fail(request, new Rejection(server.CurrentTerm, server.Leader, reason) { Detail = detail });

    public void Forward(RequestId id, ServerId leader) => Remove(id).ForEach(request => Forward(request, leader));

    public void Forward(ClientRequest request, ServerId leader)
    {
        if (request is ProposeRequest proposal)
        {
            RaftTracing.End(proposal.Span, "forwarded");
            (proposal.Span, proposal.Decoded) = (null, null);
        }

        _toForward.TryAdd((leader, request.Client), []);
        _toForward[(leader, request.Client)].Add(request);
    }

    public void Flush()
    {
        _replies.Flush();
        foreach (var ((leader, client), requests) in _toForward)
        {
            foreach (var message in ClientMessage.Split(requests, settings.Protocol.MaxBatchBytes, settings.ClusterId, server.History))
            {
                directory.Tell(leader, message with { Forwarding = new Forwarding(settings.ClusterId, settings.ServerId, leader) }, client);
            }
        }

        _toForward.Clear();
    }

    private ClientRequest? Succeed(RequestId id, TimeSpan? now)
    {
        _requests.Remove(id, out var request);
        if (request is OwnRequest own)
        {
            own.Ended(null);
            return null;
        }

        if (now - (request as ProposeRequest)?.SubmittedAt is { } took)
        {
            server.Diagnostics.Committed(took);
        }

        RaftTracing.End((request as ProposeRequest)?.Span);
        return request;
    }

    private void Fail(ClientRequest request, RequestFailure failure)
    {
        if (request is OwnRequest own)
        {
            own.Ended(failure);
            return;
        }

        if (request is ProposeRequest or ChangeMembersRequest)
        {
            server.Diagnostics.Failed(failure);
            RaftTracing.End((request as ProposeRequest)?.Span, (failure as Rejection)?.Reason.ToString() ?? "indeterminate");
        }

        var leaderAddress = failure.Leader is { } leader ? directory.AddressOf(leader) : null;
        Reply(request, new FailureAnswer(0, failure, leaderAddress, directory.Unresponsive()));
    }

    private List<ClientRequest> Remove(RequestId id) => _requests.Remove(id, out var request) ? [request] : [.. RemoveRead(id)];

    private List<QueryRequest> RemoveRead(RequestId id)
    {
        Queries -= _reads.Remove(id, out var queries) ? queries.Count : throw new InvariantViolationException($"Request {id} is unknown.");
        return queries;
    }

    private void Reply(ClientRequest request, Answer answer)
    {
        (_replies.Term, _replies.History) = (server.CurrentTerm, server.History);
        _replies.Add(request, answer);
    }
}

/// <summary>A request that the server makes itself. It is never forwarded. <c>Ended</c> receives null on success.</summary>
internal sealed record OwnRequest(Action<RequestFailure?> Ended) : ClientRequest;

/// <summary>Sends each client its answers in as few messages as its frame size allows.</summary>
internal sealed class ReplyBatcher(RaftSettings settings, IActorRef sender)
{
    private readonly Dictionary<IActorRef, (List<Answer> Answers, int SizeBytes)> _byClient = [];

    public Term Term { get; set; }

    public long History { get; set; }

    public void Add(ClientRequest request, Answer answer)
    {
        // An oversized frame would close the connection on every retry.
        var frame = request.MaxAnswerBytes > 0 ? request.MaxAnswerBytes : SettingsChecks.DefaultFrameBytes - SettingsChecks.EnvelopeBytes;
        var maxBytes = Math.Min(frame, settings.MaxAnswerBytes);
        if (answer is ResultAnswer result && answer.SizeBytes > maxBytes)
        {
            answer = new NoResultAnswer(0, result.Index, $"the result has {answer.SizeBytes} bytes, but only {maxBytes} fit into "
                + (frame < settings.MaxAnswerBytes ? $"the client's frame: raise its {SettingsChecks.FrameKey}" : "a frame"));
        }
        else if (answer is NoResultAnswer failed && answer.SizeBytes > maxBytes)
        {
            answer = failed with { Why = FailureText.Shortened(failed.Why) };
        }

        var (answers, sizeBytes) = _byClient.TryGetValue(request.Client, out var batch) ? batch : ([], 0);
        if (answers.Count > 0 && sizeBytes + answer.SizeBytes > Math.Min(maxBytes, settings.Protocol.MaxBatchBytes))
        {
            Send(request.Client, answers);
            (answers, sizeBytes) = ([], 0);
        }

        answers.Add(answer with { Id = request.Id });
        _byClient[request.Client] = (answers, sizeBytes + answer.SizeBytes);
    }

    public void Flush()
    {
        foreach (var (client, (answers, _)) in _byClient)
        {
            Send(client, answers);
        }

        _byClient.Clear();
    }

    private void Send(IActorRef client, List<Answer> answers) =>
        client.Tell(new Answers(settings.ServerId, Term, answers, settings.ClusterId, History), sender);
}

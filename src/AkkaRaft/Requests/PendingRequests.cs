using System.Diagnostics;
using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Holds each request until an effect of the core ends it. The state machine's actor sends the results.</summary>
internal sealed class PendingRequests(RaftSettings settings, ServerCore server, PeerDirectory directory)
{
    private readonly Dictionary<RequestId, PendingRequest> _requests = [];
    private readonly ReplyBatcher _replies = new(settings, server.Self);
    private long _lastId;

    public RequestForwarder Forwarder { get; } = new(settings, directory);

    public int Queries { get; private set; }

    public bool HasMemberChange => _requests.Values.Any(request => request is PendingMemberChange);

    public RequestId Add(PendingRequest request)
    {
        var id = new RequestId(++_lastId);
        _requests.Add(id, request);
        Queries += (request as PendingQueries)?.Queries.Count ?? 0;
        return id;
    }

    public EntryToApply[] Commit(IReadOnlyList<CommittedEntry> entries)
    {
        TimeSpan? now = RaftMetrics.CommitDuration.Enabled ? server.Now : null;
        var result = new EntryToApply[entries.Count];
        for (var i = 0; i < result.Length; i++)
        {
            var (entry, request) = entries[i];
            result[i] = new EntryToApply(entry, request is { } id ? Commit(id, now) : null);
        }

        if (entries.Count > 0)
        {
            server.Diagnostics.Traces.Committed(entries[^1].Entry.Index);
        }

        return result;
    }

    public List<PendingQuery> Serve(RequestId id)
    {
        var (queries, consistency) = Remove(id) as PendingQueries ?? throw Unknown(id);
        server.Diagnostics.ReadsServed(consistency, queries.Count);
        return queries;
    }

    public void Complete(RequestId id)
    {
        switch (Remove(id))
        {
            case PendingTransfer transfer:
                Reply(transfer.Client, new ResultAnswer(transfer.Id, server.CommitIndex, null));
                break;
            case OwnRequest own:
                own.Ended(null);
                break;
        }
    }

    public void Fail(RequestId id, RequestFailure failure)
    {
        switch (Remove(id))
        {
            case PendingProposal proposal:
                server.Diagnostics.Failed(failure);
                RaftTracing.End(proposal.Span, (failure as Rejected)?.Reason.ToString() ?? "indeterminate");
                Fail(proposal.Client, proposal.Request.Id, failure);
                break;
            case PendingQueries read:
                read.Queries.ForEach(query => Fail(query.Client, query.Id, failure));
                break;
            case PendingMemberChange change:
                server.Diagnostics.Failed(failure);
                Fail(change.Client, change.Id, failure);
                break;
            case PendingTransfer transfer:
                Fail(transfer.Client, transfer.Id, failure);
                break;
            case OwnRequest own:
                own.Ended(failure);
                break;
            default:
                throw Unknown(id);
        }
    }

    public void Forward(RequestId id, ServerId leader)
    {
        switch (Remove(id))
        {
            case PendingProposal proposal:
                RaftTracing.End(proposal.Span, "forwarded");
                Forwarder.AddProposal(leader, proposal.Client, proposal.Request);
                break;
            case PendingQueries read:
                foreach (var query in read.Queries)
                {
                    Forwarder.AddQuery(leader, query.Client, new(query.Id, query.Payload) { MaxAnswerBytes = query.MaxAnswerBytes });
                }

                break;
            case PendingMemberChange change:
                Forwarder.Forward(leader, change.Client, new ChangeMembersRequest(null, change.Id, change.Changes));
                break;
            case PendingTransfer transfer:
                Forwarder.Forward(leader, transfer.Client, new TransferRequest(null, transfer.Id, transfer.Target));
                break;
            default:
                throw Unknown(id);
        }
    }

    /// <summary>Rejects a request that never reached the core.</summary>
    public void Refuse(IActorRef client, long id, RejectionReason reason, string? detail = null) =>
        Fail(client, id, new Rejected(server.CurrentTerm, server.Leader, reason) { Detail = detail });

    public void Flush()
    {
        _replies.Flush();
        Forwarder.Flush();
    }

    private static InvariantViolationException Unknown(RequestId id) => new($"The request {id} is unknown.");

    private PendingProposal? Commit(RequestId id, TimeSpan? now)
    {
        switch (Remove(id))
        {
            case PendingProposal proposal:
                if (now - proposal.SubmittedAt is { } took)
                {
                    server.Diagnostics.Committed(took);
                }

                RaftTracing.End(proposal.Span);
                return proposal;
            case PendingMemberChange change:
                return new PendingProposal(change.Client, new ClientRequest(change.Id, Payload.None), null);
            case OwnRequest own:
                own.Ended(null);
                break;
        }

        return null;
    }

    private PendingRequest? Remove(RequestId id)
    {
        _requests.Remove(id, out var request);
        Queries -= (request as PendingQueries)?.Queries.Count ?? 0;
        return request;
    }

    private void Fail(IActorRef client, long id, RequestFailure failure)
    {
        var leaderAddress = failure.Leader is { } leader ? directory.AddressOf(leader) : null;
        Reply(client, new FailureAnswer(id, failure, leaderAddress, directory.Unresponsive()));
    }

    private void Reply(IActorRef client, Answer answer)
    {
        (_replies.Term, _replies.History) = (server.CurrentTerm, server.History);
        _replies.Add(client, answer.Id, answer);
    }
}

internal abstract record PendingRequest;

internal sealed record PendingProposal(IActorRef Client, ClientRequest Request, object? Decoded) : PendingRequest
{
    public TimeSpan? SubmittedAt { get; init; }

    public Activity? Span { get; init; }
}

internal readonly record struct PendingQuery(IActorRef Client, long Id, Payload Payload, int MaxAnswerBytes);

internal sealed record PendingQueries(List<PendingQuery> Queries, ReadConsistency Consistency) : PendingRequest;

internal sealed record PendingMemberChange(IActorRef Client, long Id, IReadOnlyList<MemberChange> Changes, bool Forwarded) : PendingRequest;

internal sealed record PendingTransfer(IActorRef Client, long Id, ServerId? Target) : PendingRequest;

/// <summary>A request of the server itself, which is never forwarded. <c>Ended</c> receives null on success.</summary>
internal sealed record OwnRequest(Action<RequestFailure?> Ended) : PendingRequest;

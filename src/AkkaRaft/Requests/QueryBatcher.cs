using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Batches the queries in the mailbox into one read per consistency level.</summary>
internal sealed class QueryBatcher(RaftSettings settings, IServerPort server, ClientReplies replies, RequestForwarder forwarder)
{
    private readonly Dictionary<(Consistency Consistency, bool Forwarded), List<PendingQuery>> _batches = [];
    private readonly Dictionary<RequestId, QueryBatch> _pending = [];
    private int _waiting;

    public int Add(QueryRequests requests, IActorRef client)
    {
        var kind = (requests.Consistency, requests.Forwarding is not null);
        if (!_batches.TryGetValue(kind, out var batch))
        {
            batch = [];
            _batches.Add(kind, batch);
        }

        foreach (var request in requests.Requests)
        {
            if (_waiting >= settings.Protocol.MaxPendingReads)
            {
                replies.Refuse(client, request.Id, RejectionReason.Overloaded);
                continue;
            }

            _waiting++;
            batch.Add(new PendingQuery(client, request.Id, request.Payload, request.MaxAnswerBytes));
        }

        return batch.Count;
    }

    public void Submit()
    {
        foreach (var ((consistency, forwarded), queries) in _batches)
        {
            if (queries.Count > 0)
            {
                Submit(queries, consistency, forwarded);
            }
        }

        _batches.Clear();
    }

    public List<PendingQuery> Serve(RequestId id)
    {
        var (queries, consistency) = Remove(id);
        server.Diagnostics.ReadsServed(consistency, queries.Count);
        return queries;
    }

    public void Forward(RequestId id, ServerId leader)
    {
        foreach (var query in Remove(id).Queries)
        {
            var request = new ClientRequest(query.Id, query.Payload) { MaxAnswerBytes = query.MaxAnswerBytes };
            forwarder.AddQuery(leader, query.Client, request);
        }
    }

    public void Fail(RequestId id, RequestFailure failure)
    {
        foreach (var query in Remove(id).Queries)
        {
            replies.Fail(query.Client, query.Id, failure);
        }
    }

    private QueryBatch Remove(RequestId id)
    {
        if (!_pending.Remove(id, out var read))
        {
            throw new InvariantViolationException($"The read {id} is unknown.");
        }

        _waiting -= read.Queries.Count;
        return read;
    }

    private void Submit(List<PendingQuery> queries, Consistency consistency, bool forwarded)
    {
        var id = server.NextRequest();
        _pending.Add(id, new QueryBatch(queries, consistency.Kind));
        server.Step(new Read(server.Now, id, forwarded)
        {
            Consistency = consistency.Kind,
            MaxAge = consistency.MaxAge,
            Index = consistency.Index,
        });
    }

    private readonly record struct QueryBatch(List<PendingQuery> Queries, ReadConsistency Consistency);
}

using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Batches the queries in the mailbox into one read per consistency level.</summary>
internal sealed class QueryBatcher(RaftSettings settings, ServerCore server, PendingRequests pending)
{
    private readonly Dictionary<(Consistency Consistency, bool Forwarded), List<PendingQuery>> _batches = [];
    private int _batched;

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
            if (_batched + pending.Queries >= settings.Protocol.MaxPendingReads)
            {
                pending.Refuse(client, request.Id, RejectionReason.Overloaded);
                continue;
            }

            _batched++;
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
        _batched = 0;
    }

    private void Submit(List<PendingQuery> queries, Consistency consistency, bool forwarded)
    {
        var id = pending.Add(new PendingQueries(queries, consistency.Kind));
        server.Step(new Read(server.Now, id, forwarded)
        {
            Consistency = consistency.Kind,
            MaxAge = consistency.MaxAge,
            Index = consistency.Index,
        });
    }
}

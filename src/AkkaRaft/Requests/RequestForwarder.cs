using Akka.Actor;

namespace AkkaRaft.Requests;

internal sealed class RequestForwarder(RaftSettings settings, PeerDirectory directory)
{
    private readonly Dictionary<(ServerId Leader, IActorRef Client), Batch> _batches = [];

    public void AddProposal(ServerId leader, IActorRef client, ClientRequest request) => BatchOf(leader, client).Proposals.Add(request);

    public void AddQuery(ServerId leader, IActorRef client, ClientRequest request) => BatchOf(leader, client).Queries.Add(request);

    public void Forward(ServerId leader, IActorRef client, ClientMessage request) =>
        directory.Tell(leader, request with { Forwarding = new Forwarding(settings.ClusterId, settings.ServerId, leader) }, client);

    public void Flush()
    {
        if (_batches.Count == 0)
        {
            return;
        }

        var (maxRequests, maxBytes) = (settings.Protocol.MaxBatchEntries, settings.Protocol.MaxBatchBytes);
        foreach (var ((leader, client), (proposals, queries)) in _batches)
        {
            foreach (var batch in RequestBatches.Cut(proposals, maxRequests, maxBytes))
            {
                Forward(leader, client, new ProposeRequests(null, batch));
            }

            foreach (var batch in RequestBatches.Cut(queries, maxRequests, maxBytes))
            {
                Forward(leader, client, new QueryRequests(null, batch));
            }
        }

        _batches.Clear();
    }

    private Batch BatchOf(ServerId leader, IActorRef client)
    {
        if (!_batches.TryGetValue((leader, client), out var batch))
        {
            batch = new Batch([], []);
            _batches.Add((leader, client), batch);
        }

        return batch;
    }

    private sealed record Batch(List<ClientRequest> Proposals, List<ClientRequest> Queries);
}

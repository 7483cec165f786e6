using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server;

/// <summary>
/// Takes queries through the protocol, which finds their read index, and then through the admission. All roles do that alike: the protocol
/// decides which reads go to the leader.
/// </summary>
internal sealed class ClientReads(RaftSettings settings, ServerContext server, PendingRequests pending, AccessControl access)
{
    private readonly List<PendingRequest> _queries = [];

    /// <summary>The queries that have passed both the protocol and the admission.</summary>
    private readonly List<PendingRequest> _ready = [];

    /// <summary>The highest index that the protocol has required for a query.</summary>
    private LogIndex _readIndex;

    public bool HasBatch => _queries.Count > 0;

    public void Add(PendingRequest query)
    {
        // The answer to the first copy serves both. Copies of a command are left to its session.
        if (pending.WillAnswer(query.Client, query.Message.Id))
        {
            return;
        }

        access.Guard(query);
        pending.Add(query);
        if (_queries.Count + pending.SubmittedQueries >= settings.Protocol.MaxPendingReads)
        {
            pending.Reject(query, RejectionReason.Overloaded);
            return;
        }

        _queries.Add(query);
    }

    /// <summary>Returns one read for each kind of batched query.</summary>
    public IReadOnlyList<RaftInput> TakeReads()
    {
        // The protocol tells these queries why the server no longer runs them.
        if (!pending.IsAdmitting)
        {
            _queries.AddRange(pending.TakeQueuedQueries());
        }

        if (_queries.Count == 0)
        {
            return [];
        }

        List<RaftInput> reads = [];
        foreach (var same in _queries.GroupBy(query => (query.Consistency, query.IsForwarded)))
        {
            var level = same.Key.Consistency;
            var group = pending.Submit([.. same]);
            var isForwarded = same.Key.IsForwarded;
            reads.Add(new Read(server.Now, group, isForwarded) { Consistency = level.Kind, MaxAge = level.MaxAge, Index = level.Index });
        }

        _queries.Clear();
        return reads;
    }

    /// <summary>Queues the queries of a read that the protocol has allowed. Call <see cref="TakeQueries"/> afterwards.</summary>
    public void OnReadAllowed(Serve serve)
    {
        var now = server.Now;
        var queries = pending.TakeBack(serve.Request);
        _readIndex = LogIndex.Max(_readIndex, serve.ReadIndex);
        access.OnServed(queries[0].Consistency);
        foreach (var query in queries)
        {
            // An empty query costs nothing, and health checks depend on it.
            if (query.Message.Payload is null || !pending.IsAdmitting)
            {
                _ready.Add(query);
            }
            else
            {
                pending.Enqueue(query, now);
            }
        }

        // This runs among the effects of a step, so no command can enter the protocol now.
        while (pending.Admit(now, onlyQuery: true) is { } admitted)
        {
            _ready.Add(admitted);
        }
    }

    public void OnAdmitted(PendingRequest query) => _ready.Add(query);

    /// <summary>Returns the queries that the state machine may now serve, or null.</summary>
    public ServeQueries? TakeQueries()
    {
        if (_ready.Count == 0)
        {
            return null;
        }

        var serve = new ServeQueries(server.CurrentTerm, _readIndex, [.. _ready]);
        foreach (var query in _ready)
        {
            server.Diagnostics.ReadsServed(query.Consistency.Kind, 1);
        }

        _ready.Clear();
        return serve;
    }
}

/// <summary>Queries for the state machine. It has been given the entries up to <c>ReadIndex</c> before.</summary>
internal sealed record ServeQueries(Term Term, LogIndex ReadIndex, IReadOnlyList<PendingRequest> Queries);

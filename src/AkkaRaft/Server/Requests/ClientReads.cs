using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Takes queries through the protocol, which finds their read index, and then through the admission. All roles do that alike: the protocol
/// decides which reads go to the leader.
/// </summary>
internal sealed class ClientReads(RaftSettings settings, ServerContext server, PendingRequests pending, AccessControl access)
{
    private readonly List<QueryRequest> _queries = [];

    /// <summary>The queries that have passed both the protocol and the admission.</summary>
    private readonly List<QueryRequest> _ready = [];

    /// <summary>The highest index that the protocol has required for a query.</summary>
    private LogIndex _readIndex;

    public bool HasBatch => _queries.Count > 0;

    private RequestAdmission Admission => pending.Admission;

    public void Add(QueryRequest query)
    {
        // The answer to the first copy serves both. Copies of a command are left to its session.
        if (Admission.WillAnswer(query.Client, query.Id))
        {
            return;
        }

        query = access.Guard(query);
        Admission.Hold(query);
        if (_queries.Count + pending.Queries >= settings.Protocol.MaxPendingReads)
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
        if (!Admission.IsOpen)
        {
            _queries.AddRange(Admission.TakeQueries());
        }

        if (_queries.Count == 0)
        {
            return [];
        }

        List<RaftInput> reads = [];
        foreach (var same in _queries.GroupBy(query => (query.Consistency, query.IsForwarded)))
        {
            var level = same.Key.Consistency;
            var id = pending.Add(same.ToList());
            var isForwarded = same.Key.IsForwarded;
            reads.Add(new Read(server.Now, id, isForwarded) { Consistency = level.Kind, MaxAge = level.MaxAge, Index = level.Index });
        }

        _queries.Clear();
        return reads;
    }

    /// <summary>Queues the queries of a read that the protocol has allowed. Call <see cref="TakeQueries"/> afterwards.</summary>
    public void OnReadAllowed(Serve serve)
    {
        var now = server.Now;
        var queries = pending.Serve(serve.Request);
        _readIndex = LogIndex.Max(_readIndex, serve.ReadIndex);
        access.OnServed(queries[0].Consistency);
        foreach (var query in queries)
        {
            // An empty query costs nothing, and health checks depend on it.
            if (query.Payload is null || !Admission.IsOpen)
            {
                _ready.Add(query);
            }
            else
            {
                Admission.Enqueue(query, now);
            }
        }

        // This runs among the effects of a step, so no command can enter the protocol now.
        while (Admission.Admit(now, onlyQuery: true) is QueryRequest admitted)
        {
            _ready.Add(admitted);
        }
    }

    public void OnAdmitted(QueryRequest query) => _ready.Add(query);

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
internal sealed record ServeQueries(Term Term, LogIndex ReadIndex, IReadOnlyList<QueryRequest> Queries);

namespace AkkaRaft.Core;

/// <summary>Which history a server belongs to, and what it has heard of the histories and data directories of other servers.</summary>
/// <param name="identity">Who the server is.</param>
/// <param name="persisted">What was on its disk.</param>
internal sealed class HistoryState(ServerIdentity identity, PersistentState persisted)
{
    /// <summary>Bounds the memory, as any process may claim to be a server of the cluster.</summary>
    private const int MaxOthers = 64;

    private readonly Dictionary<ServerId, long> _incarnations = [];
    private readonly Dictionary<ServerId, HistoryFound> _others = [];

    /// <summary>Who the server is.</summary>
    public ServerIdentity Identity { get; } = identity;

    /// <summary>Names the cluster's history; 0 until the server belongs to one.</summary>
    public long Current { get; set; } = persisted.History;

    /// <summary>Whether the server has no log: nothing of any history is on its disk.</summary>
    public bool IsNew { get; set; } = persisted.IsEmpty;

    /// <summary>The incarnation that each member ran as when it was heard last.</summary>
    public IReadOnlyDictionary<ServerId, long> Incarnations => _incarnations;

    /// <summary>Servers that belong to another history, in order.</summary>
    public IEnumerable<HistoryFound> Others => _others.Values.OrderBy(other => other.Member);

    /// <summary>Whether a message is of another history. A server without data belongs to none, and can join any.</summary>
    public bool IsOther(long history) => history != Current && history != 0 && Current != 0;

    /// <summary>Notes the incarnation that a member runs as.</summary>
    public void Note(ServerId member, long incarnation) => _incarnations[member] = incarnation;

    /// <summary>Notes that a server no longer belongs to another history.</summary>
    public void ForgetOther(ServerId server) => _others.Remove(server);

    /// <summary>Notes a server of another history.</summary>
    /// <returns>False if that was known.</returns>
    public bool Note(HistoryFound other)
    {
        if (_others.GetValueOrDefault(other.Member)?.History == other.History)
        {
            return false;
        }

        if (_others.Count == MaxOthers)
        {
            _others.Clear();
        }

        _others[other.Member] = other;
        return true;
    }
}

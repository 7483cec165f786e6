namespace AkkaRaft.Core.Identity;

/// <summary>This server's history, and the histories and incarnations that other servers have reported.</summary>
internal sealed class HistoryState(ServerIdentity identity, PersistentState persisted)
{
    /// <summary>Limits memory use, because any process can claim to be a member.</summary>
    private const int MaxOthers = 64;

    private readonly Dictionary<ServerId, long> _incarnations = [];
    private readonly Dictionary<ServerId, HistoryFound> _others = [];

    public ServerIdentity Identity { get; } = identity;

    /// <summary>0 until the server joins a history.</summary>
    public long Current { get; set; } = persisted.History;

    public bool IsNew { get; set; } = persisted.IsEmpty;

    public IReadOnlyDictionary<ServerId, long> Incarnations => _incarnations;

    public IEnumerable<HistoryFound> Others => _others.Values.OrderBy(other => other.Member);

    public bool IsOther(long history) => history != Current && history != 0 && Current != 0;

    public void Note(ServerId member, long incarnation) => _incarnations[member] = incarnation;

    public void ForgetOther(ServerId server) => _others.Remove(server);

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

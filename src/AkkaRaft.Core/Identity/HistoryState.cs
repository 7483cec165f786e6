namespace AkkaRaft.Core.Identity;

/// <summary>
/// Tracks which history (lineage of the log) this server belongs to. Also records the histories and incarnations (data directory ids) that
/// other servers report.
/// </summary>
internal sealed class HistoryState(ServerState state, ServerIdentity identity, PersistentState persisted)
{
    /// <summary>Limits memory use, because any process can claim to be a member.</summary>
    private const int MaxOthers = 64;

    private readonly Dictionary<ServerId, long> _incarnations = [];
    private readonly Dictionary<ServerId, HistoryFound> _others = [];

    public ServerIdentity Identity { get; } = identity;

    /// <summary>0 until the server joins a history.</summary>
    public long Id { get; private set; } = persisted.History;

    public bool IsNew { get; set; } = persisted.IsEmpty;

    public IEnumerable<KeyValuePair<ServerId, long>> UnadmittedMembers =>
        _incarnations.Where(seen => state.Configuration.IsMember(seen.Key) && state.IncarnationOf(seen.Key) != seen.Value);

    public IEnumerable<HistoryFound> Others => _others.Values.OrderBy(other => other.Member);

    public bool IsOther(long history) => state.Rules.ChecksHistories && history != Id && history != 0 && Id != 0;

    public void Join(long history)
    {
        if (history != Id)
        {
            Id = history;
            state.Writes.WriteNewTerm();
        }
    }

    /// <summary>A server that has no data yet leaves its history when the leader goes silent, because that history may be gone.</summary>
    public void LeaveIfNew()
    {
        if (IsNew && Id != 0)
        {
            Id = 0;
            state.Term.Leader = null;
        }
    }

    public void BeginLog(ClusterConfiguration initial, long history)
    {
        state.Require(IsNew && state.Log.LastIndex == LogIndex.Zero, $"the log has already been started");
        Join(history);
        state.Configurations.Reset(LogIndex.Zero, initial, keepsWhatFollows: false);
        state.Writes.Write(new Bootstrapped(initial));
        IsNew = false;
        state.Emit(new Joined(initial, history));
    }

    public void NoteIncarnation(ServerId member, long incarnation)
    {
        _others.Remove(member);
        if (state.Configuration.IsMember(member))
        {
            _incarnations[member] = incarnation;
        }
    }

    public void NoteOther(HistoryFound other)
    {
        if (_others.GetValueOrDefault(other.Member)?.History == other.History)
        {
            return;
        }

        if (_others.Count == MaxOthers)
        {
            _others.Clear();
        }

        _others[other.Member] = other;
        state.Emit(new OtherHistoryFound(other));
    }
}

using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Identity;

/// <summary>
/// Tracks which history this server belongs to. A new history starts whenever a cluster is formed, restored or recovered. This class also
/// records the histories and incarnations (data directory ids) that other servers report.
/// </summary>
internal sealed class HistoryState(ServerState state, ServerIdentity identity, PersistentState persisted)
{
    /// <summary>How many servers from other histories are remembered. Limited because any process can claim to be a member.</summary>
    private const int MaxOthers = 64;

    private readonly Dictionary<ServerId, long> _incarnations = [];
    private readonly Dictionary<ServerId, HistoryFound> _others = [];

    public ServerIdentity Identity { get; } = identity;

    /// <summary>The history id, or 0 until the server joins a history.</summary>
    public long Id { get; private set; } = persisted.History;

    public bool IsNew { get; set; } = persisted.IsEmpty;

    public IEnumerable<KeyValuePair<ServerId, long>> UnadmittedMembers =>
        _incarnations.Where(seen => state.Configuration.IsMember(seen.Key) && state.IncarnationOf(seen.Key) != seen.Value);

    public IEnumerable<HistoryFound> Others => _others.Values.OrderBy(other => other.Member);

    /// <summary>
    /// Whether the history began with restored data. Until its first leader records that, the log still names the former one.
    /// </summary>
    public bool IsRestored => Id != 0 && !IsNew && (state.Configuration.IsRestored || state.Configuration.History != Id);

    /// <summary>The configuration's <see cref="ClusterConfiguration.FirstHistory"/>, or 0 while this server has no data.</summary>
    public long First => state.Configuration.FirstHistory != 0 || IsNew ? state.Configuration.FirstHistory : Id;

    /// <summary>The older history that has stopped this one, or null. See <see cref="NoteRequestFrom"/>.</summary>
    public HistoryFound? OlderHistory { get; private set; }

    public bool IsOther(long history) => history != Id && history != 0 && Id != 0;

    public void Join(long history)
    {
        if (history != Id)
        {
            Id = history;
            state.Writes.WriteNewTerm();
        }
    }

    /// <summary>Leaves the history if this server has no data yet. Called on election timeout, in case the cluster is gone.</summary>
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

        // An operator may have formed the cluster without most of its members.
        initial = initial.AwaitingMajority();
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

    /// <summary>
    /// Called when a leader's entries or snapshot arrive. Followers rarely hear from each other, so they would not learn that a member was
    /// readmitted, or has its first disk back. As a leader, one of them could then demote a healthy member.
    /// </summary>
    public void ForgetIncarnations() => _incarnations.Clear();

    /// <summary>
    /// Records a request from another history, which shows that this server is a member there. If it has founded a later one without the
    /// sender, it had an outdated list of members, or a mistaken order. It then belongs to a second cluster, and stops.
    /// </summary>
    /// <remarks>
    /// A restored cluster never stops, and neither does a member that was added later. An operator has chosen those, and a survivor of the
    /// old cluster must not undo that.
    /// </remarks>
    public void NoteRequestFrom(HistoryFound other)
    {
        NoteOther(other);
        var configuration = state.Configuration;
        var isFounder = !IsRestored && configuration.Founders.Contains(state.Id);

        // An operator may have done without a member on purpose. That choice stands once the cluster has accepted commands.
        var isExcused = configuration.IsMember(other.Member) && !configuration.AwaitsMajority;

        // A founder that was removed later was not left out. Only a wall clock would say that its history is the first.
        var wasLeftOut = !isExcused && !configuration.Founders.Contains(other.Member);
        if (isFounder && wasLeftOut && other.History < Id)
        {
            OlderHistory ??= other;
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

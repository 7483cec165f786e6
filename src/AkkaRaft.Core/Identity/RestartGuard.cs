using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Identity;

/// <summary>
/// Keeps a restarted server from electing a leader that lacks entries which this server has acknowledged, and then lost. The server votes
/// only once all other voters have described their logs, and only for a log that is as up-to-date as each of those.
/// </summary>
/// <remarks>
/// <para>
/// Suppose that s1 and s3 have committed entry 5, and s3 restarts from an old copy of its disk. With Raft's own rule, s2 and s3 could elect
/// each other, and overwrite the entry (Raft paper, section 5.4.1). Only s1 can show that there is more.
/// </para>
/// <para>
/// Usually nothing suggests a loss. The guard then holds only at a cold start, when no server has had a leader since its own start, and
/// only for <see cref="ProtocolOptions.ColdStartWait"/>. That wait begins again when a voter first shows a later log. If the journal has
/// cut a write off its end, the guard holds until a leader has brought the log up to date.
/// </para>
/// <para>
/// An old copy also has an old list of voters, and may be a majority of those. So a cold start waits for the learners too, and for the
/// members in the settings. Their logs do not count, but their promises may prove the rollback to the <see cref="StartCheck"/>.
/// </para>
/// </remarks>
internal sealed class RestartGuard(ServerState state)
{
    /// <summary>How many election timeouts the voter with the latest log gets after its own wait.</summary>
    private const int TimeoutsToWin = 3;

    private readonly Dictionary<ServerId, StartAcknowledged> _answers = [];
    private readonly SortedSet<ServerId> _unheardNonVoters = [];
    private TimeSpan? _coldUntil;
    private bool _hasHadLeader;

    /// <summary>The commit index of the first leader to reach this server. It covers whatever the cut write has committed.</summary>
    private LogIndex? _mustReach;

    /// <summary>Whether the log may still lack a write that the journal has cut off, and that this server had acknowledged.</summary>
    public bool HasCutWrite { get; private set; }

    public bool IsActive => HasCutWrite || state.Now < _coldUntil;

    /// <summary>The servers to ask after a start, because they may know more than this server's disk.</summary>
    public IEnumerable<ServerId> Witnesses => state.OtherVoters.Union(UnheardNonVoters);

    /// <summary>The witnesses that have not answered yet, while that matters.</summary>
    public IEnumerable<ServerId> Unheard => IsActive ? Witnesses.Where(witness => !_answers.ContainsKey(witness)) : [];

    /// <summary>The voters that are unheard, or have a later log than this server. One of the latter must become the leader.</summary>
    public IEnumerable<ServerId> Awaited =>
        IsActive ? state.OtherVoters.Where(voter => !IsAsRecentAs(voter, state.Log.LastIndex, state.Log.LastTerm)) : [];

    public bool AllowsCampaign => Allows(state.Id, state.CurrentTerm.Next, state.Log.LastIndex, state.Log.LastTerm);

    private IEnumerable<ServerId> UnheardNonVoters => state.Now < _coldUntil ? _unheardNonVoters : [];

    /// <summary>Whether this server may vote for a candidate in a term.</summary>
    /// <remarks>The lost part of the journal may also have held a vote, in any term that another voter has reached.</remarks>
    public bool Allows(ServerId candidate, Term term, LogIndex lastLogIndex, Term lastLogTerm)
    {
        return !IsActive || (!UnheardNonVoters.Any() && state.OtherVoters.All(voter => voter == candidate || Covers(voter)));

        bool Covers(ServerId voter) => IsAsRecentAs(voter, lastLogIndex, lastLogTerm) && term > _answers[voter].CurrentTerm;
    }

    public void OnStarted(Started started)
    {
        HasCutWrite = started.HasCutWrite;
        _coldUntil = started.IsRestart ? state.Now + state.Options.ColdStartWait : null;

        // Restored data has no history yet, so no server remembers its promises.
        if (state.History.Id != 0)
        {
            var members = state.Configuration.Members.Concat(started.ListedMembers);
            _unheardNonVoters.UnionWith(members.Where(member => member != state.Id && !state.Configuration.IsVoter(member)));
        }
    }

    /// <summary>Records a peer's answer, and returns whether elections must now be beyond its term.</summary>
    public bool OnAnswered(StartAnswered answered)
    {
        var answer = answered.Answer;
        _unheardNonVoters.Remove(answer.From);

        // A server without this history's data cannot say what its former disk has.
        if (!IsActive || answered.History != state.History.Id || !state.Configuration.IsVoter(answer.From))
        {
            return false;
        }

        if (!answer.IsCold)
        {
            _coldUntil = null;
        }

        // A later answer may already have the term of the election that this server is asked to vote in. Adopting it would put
        // another write before that of the vote, and on a slow disk each vote would then come too late.
        var first = _answers.GetValueOrDefault(answer.From);
        _answers[answer.From] = first is null ? answer : answer with { CurrentTerm = first.CurrentTerm };
        if (first is null && state.Now < _coldUntil && !IsAsRecentAs(answer.From, state.Log.LastIndex, state.Log.LastTerm))
        {
            // That voter may have started only now, and waits for the silent ones too. It needs time to win after that.
            _coldUntil = state.Now + state.Options.ColdStartWait + (TimeoutsToWin * state.Options.ElectionTimeoutMax);
        }

        return first is null;
    }

    /// <summary>Ends the guard once a leader has made it unnecessary. Call this after each input.</summary>
    public void Observe()
    {
        if (state.Term.Leader is null)
        {
            return;
        }

        _hasHadLeader = true;
        _coldUntil = null;
        if (HasCutWrite && (state.Term.Role == RaftRole.Leader || HasCaughtUp()))
        {
            HasCutWrite = false;
        }
    }

    /// <summary>Adds this server's term and log to its answer for a peer that has restarted.</summary>
    public StartAcknowledged Describe(StartAcknowledged answer)
    {
        // The peer will vote only for a log like this one. That must not be one which is lost in a crash, or which never campaigns.
        var durable = LogIndex.Max(state.Writes.DurableIndex, state.Log.LastIncludedIndex);
        return answer with
        {
            CurrentTerm = state.CurrentTerm,
            LastLogIndex = state.MayEverCampaign ? durable : LogIndex.Zero,
            LastLogTerm = state.MayEverCampaign ? state.Log.TermAt(durable) : Term.Zero,
            IsCold = !_hasHadLeader,
        };
    }

    /// <summary>Whether a voter has answered, and a log is at least as up-to-date as that voter's (Raft paper, section 5.4.1).</summary>
    private bool IsAsRecentAs(ServerId voter, LogIndex lastLogIndex, Term lastLogTerm) => _answers.TryGetValue(voter, out var other)
        && (lastLogTerm > other.LastLogTerm || (lastLogTerm == other.LastLogTerm && lastLogIndex >= other.LastLogIndex));

    /// <summary>An entry of the leader's own term follows all that earlier terms have committed (Raft paper, section 5.4.3).</summary>
    private bool HasCaughtUp()
    {
        if (state.Commits.IsLeaderCommitRecent)
        {
            _mustReach ??= state.Commits.LeaderCommit;
        }

        return state.Writes.DurableIndex >= _mustReach && state.Log.Holds(state.Writes.DurableIndex, state.CurrentTerm);
    }
}

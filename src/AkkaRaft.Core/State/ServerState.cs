using System.Runtime.CompilerServices;

namespace AkkaRaft.Core;

/// <summary>
/// What every role shares: term, vote, log, configuration, commit index and the disk. What belongs to one role alone is not here.
/// </summary>
internal sealed class ServerState
{
    private readonly HistoryState _history;

    /// <summary>Takes over what the journal gave back.</summary>
    public ServerState(
        ServerIdentity identity, RaftOptions options, PersistentState persisted, SeededRandom random)
    {
        _history = new HistoryState(identity, persisted);
        Options = options;
        Step = new StepContext();
        var atBase = persisted.Snapshots.FirstOrDefault(snapshot => snapshot.LastIncludedIndex == persisted.LastIncludedIndex);
        Log = new RaftLog(persisted.Entries, persisted.LastIncludedIndex, atBase?.LastIncludedTerm ?? Core.Term.Zero);
        Configurations = new ConfigurationHistory(
            persisted.LastIncludedIndex, atBase?.Configuration ?? persisted.Bootstrap ?? ClusterConfiguration.Empty, persisted.Entries);
        Skips = new SkipDecisions(persisted.Entries);
        Term = new TermState(persisted.CurrentTerm, persisted.VotedFor);
        Writes = new DurableWrites(Step, options, Log.LastIndex);
        Outbox = new Outbox(this);
        Timer = new ElectionTimer(Step, options, random);
        Commits = new CommitState(this, persisted.Snapshots.Count == 0 ? LogIndex.Zero : persisted.Snapshots[^1].LastIncludedIndex);
    }

    /// <summary>Who the server is.</summary>
    public ServerIdentity Identity => _history.Identity;

    /// <summary>The server's name.</summary>
    public ServerId Id => Identity.Id;

    /// <summary>Whether the server has no log: nothing of any history is on its disk.</summary>
    public bool IsNew => _history.IsNew;

    /// <summary>Names the cluster's history; 0 until the server belongs to one. Messages of other histories are refused.</summary>
    public long History => _history.Current;

    /// <summary>The protocol's settings.</summary>
    public RaftOptions Options { get; }

    /// <summary>The protocol's decisions.</summary>
    public ProtocolRules Rules { get; set; } = ProtocolRules.Correct;

    /// <summary>The step under way.</summary>
    public StepContext Step { get; }

    /// <summary>The time of the current input.</summary>
    public TimeSpan Now => Step.Now;

    /// <summary>Term, vote and leader.</summary>
    public TermState Term { get; }

    /// <summary>The entries.</summary>
    public RaftLog Log { get; }

    /// <summary>Lets the entries up to an index go from memory, if the log reaches back so far.</summary>
    public void TrimLogTo(LogIndex index)
    {
        if (index > Log.LastIncludedIndex)
        {
            Log.TrimTo(index);
            Configurations.TrimTo(index);
            Skips.TrimTo(index);
        }
    }

    /// <summary>The configurations along the log.</summary>
    public ConfigurationHistory Configurations { get; }

    /// <summary>The decisions to leave out entries.</summary>
    public SkipDecisions Skips { get; }

    /// <summary>What is being written, and how much is durable.</summary>
    public DurableWrites Writes { get; }

    /// <summary>Messages that wait for the disk.</summary>
    public Outbox Outbox { get; }

    /// <summary>The commit index, and what was handed to the state machine.</summary>
    public CommitState Commits { get; }

    /// <summary>The election timer.</summary>
    public ElectionTimer Timer { get; }

    /// <summary>The latest index up to which the configuration is final, and which the log still knows.</summary>
    public LogIndex SettledIndex => LogIndex.Max(Commits.CommitIndex, Log.LastIncludedIndex);

    /// <summary>The configuration in force (dissertation, section 4.1).</summary>
    public ClusterConfiguration Configuration => Rules.ConfigurationInForce(this);

    /// <summary>The configuration in force for quorums: elections, commits and reads count by it.</summary>
    public ClusterConfiguration QuorumConfiguration => Rules.QuorumConfiguration(Configuration);

    /// <summary>A change is under way until its last configuration is committed.</summary>
    public bool IsChangingMembers => Configurations.Latest.IsJoint || Configurations.LatestIndex > Commits.CommitIndex;

    /// <summary>All members but this server.</summary>
    public IEnumerable<ServerId> OtherMembers => Configuration.Members.Where(member => member != Id);

    /// <summary>All voters but this server.</summary>
    public IEnumerable<ServerId> OtherVoters => OtherMembers.Where(Configuration.IsVoter);

    /// <summary>
    /// A voter, and also one whose removal is not known to be committed: it may be the only one that has the change and can be elected
    /// (dissertation, section 4.2.2).
    /// </summary>
    public bool MayBeNeededAsLeader => Configurations.IsVoterSince(SettledIndex, Id);

    /// <summary>
    /// Whether the cluster knows this member by another data directory. Until the leader admits this one, the server neither votes nor
    /// campaigns.
    /// </summary>
    public bool HasStaleIncarnation =>
        Rules.ChecksIncarnations && Configuration.IsMember(Id) && IncarnationOf(Id) != Identity.Incarnation;

    /// <summary>
    /// Whether a leader that this server has heard, since its start or shortly before it, may still rely on its lease (dissertation,
    /// section 6.4.1).
    /// </summary>
    public bool MustHonourLease =>
        Options.LeaseReads == LeaseReads.On
        && (Now - Term.StartedAt < Options.ElectionTimeoutMin
            || Now - Term.LastLeaderContact < Options.ElectionTimeoutMin);

    /// <summary>How this server counts in the configuration in force.</summary>
    public Membership Membership => Configuration switch
    {
        { Voters.IsEmpty: true } => Membership.None,
        var configuration when !configuration.IsMember(Id) => Membership.Removed,
        var configuration when HasStaleIncarnation || configuration.Promotable.Contains(Id) => Membership.Joining,

        // The outgoing voters still need a majority of their own, so this server cannot make up for one of them yet.
        { IsJoint: true } joint when joint.IsVoter(Id) && !joint.OutgoingVoters.Contains(Id) => Membership.Joining,
        var configuration => configuration.IsVoter(Id) ? Membership.Voter : Membership.Learner,
    };

    /// <summary>The incarnation that was admitted under a member's name; 0 if none was.</summary>
    public long IncarnationOf(ServerId id) => Configuration.Incarnations.GetValueOrDefault(id);

    /// <summary>
    /// Members that run on another data directory than the admitted one, by their latest message, with the incarnation that they run as:
    /// they have lost their data, or have not been admitted yet.
    /// </summary>
    public IEnumerable<KeyValuePair<ServerId, long>> UnadmittedMembers => _history.Incarnations.Where(
        heard => Configuration.IsMember(heard.Key) && IncarnationOf(heard.Key) != heard.Value);

    /// <summary>Servers that belong to another history, in order.</summary>
    public IEnumerable<HistoryFound> OtherHistories => _history.Others;

    /// <summary>Notes the incarnation of a server that belongs to this history, or has no data.</summary>
    public void NoteIncarnation(ServerId member, long incarnation)
    {
        _history.ForgetOther(member);
        if (Configuration.IsMember(member))
        {
            _history.Note(member, incarnation);
        }
    }

    /// <summary>
    /// Whether this server may grant a vote to a candidate that knows it by an incarnation. A server without a configuration grants none:
    /// it has no data, and a candidate that counts on it may have lost its data too.
    /// </summary>
    public bool MayVoteAs(long incarnation) =>
        !Rules.ChecksIncarnations
        || (!HasStaleIncarnation && !Configuration.Voters.IsEmpty && incarnation == Identity.Incarnation);

    /// <summary>Whether a message is of another history than this server's.</summary>
    public bool IsOfOtherHistory(MessageReceived received) => Rules.ChecksHistories && _history.IsOther(received.History);

    /// <summary>Notes and reports that another server belongs to another history.</summary>
    public void NoteOtherHistory(HistoryFound other)
    {
        if (_history.Note(other))
        {
            Step.Emit(new OtherHistoryFound(other));
        }
    }

    /// <summary>
    /// Joins a history. It is written with the term. A server without data joins that of the leader that it hears, and belongs to it for
    /// good once its log begins.
    /// </summary>
    public void JoinHistory(long history)
    {
        if (history != History)
        {
            _history.Current = history;
            Writes.WriteNewTerm();
        }
    }

    /// <summary>
    /// The leader is silent. A server whose log has not begun does not belong to that leader's history any longer: all its data may be
    /// lost.
    /// </summary>
    public void LeaveHistoryIfNew()
    {
        if (IsNew && History != 0)
        {
            _history.Current = 0;
            Term.Leader = null;
        }
    }

    /// <summary>Begins the log of a server without data.</summary>
    /// <param name="initial">The cluster's configuration before the first entry.</param>
    /// <param name="history">Names the history.</param>
    public void BeginLog(ClusterConfiguration initial, long history)
    {
        Require(IsNew && Log.LastIndex == LogIndex.Zero, $"it begins another log");
        JoinHistory(history);
        Configurations.Reset(LogIndex.Zero, initial, keepsWhatFollows: false);
        Writes.Write(new Bootstrapped(initial));
        NoteLogBegun();
        Step.Emit(new Joined(initial, history));
    }

    /// <summary>Notes that the write of the current step begins the log, unless there is one.</summary>
    public void NoteLogBegun() => _history.IsNew = false;

    /// <summary>Sets term and vote, and has them written. A new term voids all messages that wait in an earlier one.</summary>
    public void SetTermAndVote(Term term, ServerId? vote)
    {
        if (term > Term.CurrentTerm)
        {
            Outbox.Clear();
        }

        Term.Set(term, vote);
        Writes.WriteNewTerm();
    }

    /// <summary>Appends entries and has them written.</summary>
    public void Append(IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            Require(
                entry.Term >= Log.LastTerm && entry.Term <= Term.CurrentTerm,
                $"entry {entry.Index} of term {entry.Term} after one of term {Log.LastTerm}");
            Log.Append(entry);
            Configurations.Append(entry);
            Skips.Append(entry);
        }

        Term.NoteEntries(Now);
        Writes.WriteEntries(entries, Log.LastIndex);
    }

    /// <summary>Cuts a conflicting suffix off the log (Raft paper, section 5.3).</summary>
    public void CutFrom(LogIndex index)
    {
        Require(index > Commits.CommitIndex, $"the committed entry {index} would be overwritten");
        Log.CutFrom(index);
        Configurations.CutFrom(index);
        Skips.CutFrom(index);
        Writes.CutFrom(index);
    }

    /// <summary>Refuses a request, which has entered no log.</summary>
    public void Reject(RequestId request, RejectionReason reason, string? detail = null) =>
        Step.Emit(new Reply(request, new Rejected(Term.CurrentTerm, Term.Leader, reason) { Detail = detail }));

    /// <summary>Answers a request whose entry may still be committed by another leader.</summary>
    public void ReportIndeterminate(RequestId request) =>
        Step.Emit(new Reply(request, new Indeterminate(Term.CurrentTerm, Term.Leader, IndeterminateReason.LeadershipLost)));

    /// <summary>Forwards a request to the leader once, or refuses it with the leader's name.</summary>
    public void ForwardOrReject(RequestId request, bool forwarded)
    {
        if (Term.Leader is not { } leader)
        {
            Reject(request, Configuration.IsMember(Id) ? RejectionReason.NoLeaderKnown : RejectionReason.NotAMember);
        }
        else if (Options.ForwardToLeader && !forwarded)
        {
            Step.Emit(new Forward(request, leader));
        }
        else
        {
            Reject(request, RejectionReason.NotLeader);
        }
    }

    /// <summary>
    /// Stops the server with the facts when the condition does not hold; not under a simulation's fault, which must be found from outside.
    /// </summary>
    public void Require(bool condition, [InterpolatedStringHandlerArgument("condition")] InvariantFacts facts)
    {
        if (!condition && Rules.AreAsserted)
        {
            throw Broken(facts.ToString());
        }
    }

    /// <summary>The error for a broken invariant.</summary>
    public InvariantViolationException Broken(string facts) => new(
        $"{Id} ({Term.Role}, term {Term.CurrentTerm}, last index {Log.LastIndex}, commit index {Commits.CommitIndex}): {facts}.");
}

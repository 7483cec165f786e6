using System.Runtime.CompilerServices;

namespace AkkaRaft.Core;

/// <summary>The state that all roles share.</summary>
internal sealed class ServerState
{
    private readonly HistoryState _history;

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

    public ServerIdentity Identity => _history.Identity;

    public ServerId Id => Identity.Id;

    public bool IsNew => _history.IsNew;

    public long History => _history.Current;

    public RaftOptions Options { get; }

    public ProtocolRules Rules { get; set; } = ProtocolRules.Correct;

    public StepContext Step { get; }

    public TimeSpan Now => Step.Now;

    public TermState Term { get; }

    public RaftLog Log { get; }

    public void TrimLogTo(LogIndex index)
    {
        if (index > Log.LastIncludedIndex)
        {
            Log.TrimTo(index);
            Configurations.TrimTo(index);
            Skips.TrimTo(index);
        }
    }

    public ConfigurationHistory Configurations { get; }

    public SkipDecisions Skips { get; }

    public DurableWrites Writes { get; }

    public Outbox Outbox { get; }

    public CommitState Commits { get; }

    public ElectionTimer Timer { get; }

    public LogIndex SettledIndex => LogIndex.Max(Commits.CommitIndex, Log.LastIncludedIndex);

    public ClusterConfiguration Configuration => Rules.ConfigurationInForce(this);

    public ClusterConfiguration QuorumConfiguration => Rules.QuorumConfiguration(Configuration);

    public bool IsChangingMembers => Configurations.Latest.IsJoint || Configurations.LatestIndex > Commits.CommitIndex;

    public IEnumerable<ServerId> OtherMembers => Configuration.Members.Where(member => member != Id);

    public IEnumerable<ServerId> OtherVoters => OtherMembers.Where(Configuration.IsVoter);

    /// <summary>Includes a voter whose removal is uncommitted: it may be the only electable server (dissertation, section 4.2.2).</summary>
    public bool MayBeNeededAsLeader => Configurations.IsVoterSince(SettledIndex, Id);

    /// <summary>True until the leader admits this data directory. Meanwhile the server neither votes nor campaigns.</summary>
    public bool HasStaleIncarnation =>
        Rules.ChecksIncarnations && Configuration.IsMember(Id) && IncarnationOf(Id) != Identity.Incarnation;

    /// <summary>
    /// Also true just after a restart, because the server may have granted a lease before it (dissertation, section 6.4.1).
    /// </summary>
    public bool MustHonorLease =>
        Options.LeaseReads
        && (Now - Term.StartedAt < Options.ElectionTimeoutMin
            || Now - Term.LastLeaderContact < Options.ElectionTimeoutMin);

    public MembershipStatus Membership => Configuration switch
    {
        { Voters.IsEmpty: true } => MembershipStatus.None,
        var configuration when !configuration.IsMember(Id) => MembershipStatus.Removed,
        var configuration when HasStaleIncarnation || configuration.Promotable.Contains(Id) => MembershipStatus.Joining,

        // The outgoing voters still need a majority of their own, so this server cannot make up for one of them yet.
        { IsJoint: true } joint when joint.IsVoter(Id) && !joint.OutgoingVoters.Contains(Id) => MembershipStatus.Joining,
        var configuration => configuration.IsVoter(Id) ? MembershipStatus.Voter : MembershipStatus.Learner,
    };

    public long IncarnationOf(ServerId id) => Configuration.Incarnations.GetValueOrDefault(id);

    public IEnumerable<KeyValuePair<ServerId, long>> UnadmittedMembers => _history.Incarnations.Where(
        seen => Configuration.IsMember(seen.Key) && IncarnationOf(seen.Key) != seen.Value);

    public IEnumerable<HistoryFound> OtherHistories => _history.Others;

    public void NoteIncarnation(ServerId member, long incarnation)
    {
        _history.ForgetOther(member);
        if (Configuration.IsMember(member))
        {
            _history.Note(member, incarnation);
        }
    }

    /// <summary>A server without data never votes, because the candidate may have lost its data too.</summary>
    public bool MayVoteAs(long incarnation) =>
        !Rules.ChecksIncarnations
        || (!HasStaleIncarnation && !Configuration.Voters.IsEmpty && incarnation == Identity.Incarnation);

    public bool IsOfOtherHistory(MessageReceived received) => Rules.ChecksHistories && _history.IsOther(received.History);

    public void NoteOtherHistory(HistoryFound other)
    {
        if (_history.Note(other))
        {
            Step.Emit(new OtherHistoryFound(other));
        }
    }

    public void JoinHistory(long history)
    {
        if (history != History)
        {
            _history.Current = history;
            Writes.WriteNewTerm();
        }
    }

    /// <summary>Joining is final only once the log begins, because an unresponsive leader's history may be lost entirely.</summary>
    public void LeaveHistoryIfNew()
    {
        if (IsNew && History != 0)
        {
            _history.Current = 0;
            Term.Leader = null;
        }
    }

    public void BeginLog(ClusterConfiguration initial, long history)
    {
        Require(IsNew && Log.LastIndex == LogIndex.Zero, $"the log has already been started");
        JoinHistory(history);
        Configurations.Reset(LogIndex.Zero, initial, keepsWhatFollows: false);
        Writes.Write(new Bootstrapped(initial));
        NoteLogBegun();
        Step.Emit(new Joined(initial, history));
    }

    public void NoteLogBegun() => _history.IsNew = false;

    public void SetTermAndVote(Term term, ServerId? vote)
    {
        if (term > Term.CurrentTerm)
        {
            Outbox.Clear();
        }

        Term.Set(term, vote);
        Writes.WriteNewTerm();
    }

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

        Writes.WriteEntries(entries, Log.LastIndex);
    }

    public void CutFrom(LogIndex index)
    {
        Require(index > Commits.CommitIndex, $"the committed entry {index} would be overwritten");
        Log.CutFrom(index);
        Configurations.CutFrom(index);
        Skips.CutFrom(index);
        Writes.CutFrom(index);
    }

    public void Reject(RequestId request, RejectionReason reason, string? detail = null) =>
        Step.Emit(new Reply(request, new Rejected(Term.CurrentTerm, Term.Leader, reason) { Detail = detail }));

    public void ReportIndeterminate(RequestId request) =>
        Step.Emit(new Reply(request, new Indeterminate(Term.CurrentTerm, Term.Leader, IndeterminateReason.LeadershipLost)));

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

    public void Require(bool condition, [InterpolatedStringHandlerArgument("condition")] InvariantFacts facts)
    {
        if (!condition && Rules.AreAsserted)
        {
            throw Broken(facts.ToString());
        }
    }

    public InvariantViolationException Broken(string facts) => new(
        $"{Id} ({Term.Role}, term {Term.CurrentTerm}, last index {Log.LastIndex}, commit index {Commits.CommitIndex}): {facts}.");
}

using System.Runtime.CompilerServices;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Decisions;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Links;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Engine;

/// <summary>The state that all roles share.</summary>
internal sealed class ServerState
{
    private List<RaftEffect>? _effects;
    private TimeSpan _paused;
    private TimeSpan _resumedAt;

    public ServerState(
        ServerIdentity identity, ProtocolOptions options, StateMachineProfile stateMachine, PersistentState persisted, SeededRandom random)
    {
        Options = options;
        MaxFormat = stateMachine.MaxFormat;
        History = new HistoryState(this, identity, persisted);
        Term = new TermState { CurrentTerm = persisted.CurrentTerm, VotedFor = persisted.VotedFor };
        var baseIndex = BaseOf(persisted, options);
        var atBase = persisted.Snapshots.FirstOrDefault(snapshot => snapshot.LastIncludedIndex == baseIndex);
        var entries = persisted.EntriesAfter(baseIndex);
        Log = new RaftLog(entries, baseIndex, atBase?.LastIncludedTerm ?? Core.Term.Zero);
        Configurations.Add(baseIndex, atBase?.Configuration ?? persisted.Bootstrap ?? ClusterConfiguration.Empty);
        Writes = new DurableWrites(this, Log.LastIndex);
        Timer = new ElectionTimer(this, random);
        Health = new HealthMonitor(this);
        Links = new PeerLinks(this);
        Commits = new CommitState(this, persisted.Snapshot?.LastIncludedIndex ?? LogIndex.Zero);
        DeadlineTimer = new DeadlineTimer(this);
        Machine = new StateMachineView(this, stateMachine);
        Reports = new StateReports(this);
        Failures = new FailedEntry(this);
        Stop = new GracefulShutdown(this);
        Checks = new PendingChecks(this);
        Guard = new RestartGuard(this);
        foreach (var entry in entries)
        {
            Track(entry);
        }
    }

    public HistoryState History { get; }

    public ServerId Id => History.Identity.Id;

    public ProtocolOptions Options { get; }

    /// <inheritdoc cref="StateMachineProfile.MaxFormat" />
    public int MaxFormat { get; set; }

    public TimeSpan Now { get; set; }

    /// <summary>A clock that stands still while the process is paused. The journal and the state machine cannot work then either.</summary>
    public TimeSpan RunningTime => Now - _paused;

    public TermState Term { get; }

    public Term CurrentTerm => Term.CurrentTerm;

    public RaftLog Log { get; }

    public LoggedConfigurations Configurations { get; } = new();

    public SkipDecisions Skips { get; } = new();

    public LoggedDigests Digests { get; } = new();

    public DurableWrites Writes { get; }

    public CommitState Commits { get; }

    public ElectionTimer Timer { get; }

    public HealthMonitor Health { get; }

    public PeerLinks Links { get; }

    public DeadlineTimer DeadlineTimer { get; }

    public StateMachineView Machine { get; }

    public StateReports Reports { get; }

    public FailedEntry Failures { get; }

    public PendingChecks Checks { get; }

    public RestartGuard Guard { get; }

    /// <summary>Null unless somebody watches. Call it with <c>?.</c>, which then does not even evaluate the arguments.</summary>
    public Narrator? Narrator { get; set; }

    /// <summary>Whether the state may be kept in a snapshot: it has not failed, and no digest has put it in doubt.</summary>
    public bool HasSoundState => Failures.Current is null && !Checks.DoubtsState;

    /// <summary>The entry at which the state machine waits because its state contradicts a digest, or null.</summary>
    public LogIndex? DivergedAt => Failures.Divergence is null ? null : Failures.FailedAt;

    public GracefulShutdown Stop { get; }

    /// <summary>
    /// The highest <see cref="LogEntry.LeaderApplied"/> that this server has seen. It stays true if its entry is truncated.
    /// </summary>
    public LogIndex LeaderApplied { get; private set; }

    public LogIndex SettledIndex => LogIndex.Max(Commits.CommitIndex, Log.LastIncludedIndex);

    /// <summary>The latest configuration in the log applies, committed or not (dissertation, section 4.1).</summary>
    public ClusterConfiguration Configuration => Configurations.Latest;

    public bool IsChangingMembers => Configurations.Latest.IsJoint || Configurations.LatestIndex > Commits.CommitIndex;

    public IEnumerable<ServerId> OtherMembers => Configuration.Members.Where(member => member != Id);

    public IEnumerable<ServerId> OtherVoters => OtherMembers.Where(Configuration.IsVoter);

    /// <summary>
    /// Whether this server is a voter, or a former voter whose removal is not committed yet. Such a former voter must still campaign,
    /// because it may be the only server that can win an election (dissertation, section 4.2.2). So must a learner that blocks a candidate.
    /// </summary>
    public bool MayBeNeededAsLeader =>
        Configurations.IsVoterSince(SettledIndex, Id) || (BlocksCandidate && Configuration.Learners.Contains(Id));

    /// <summary>Whether only a passing condition, such as a stalled journal, could keep this server from campaigning.</summary>
    public bool MayEverCampaign => MayBeNeededAsLeader && !HasStaleIncarnation && Options.Priority >= 0 && History.OlderHistory is null;

    /// <summary>Whether this server's vote, for itself or for another, still waits for the disk. That election is not over yet.</summary>
    public bool IsWritingVote => Term.VotedFor is not null && !Writes.TermAndVoteAreDurable;

    /// <summary>Whether this server has refused a candidate because of its older log, and has had no leader since.</summary>
    public bool BlocksCandidate { get; set; }

    /// <summary>Whether this server's data directory id differs from the configuration's. If so, it cannot vote or campaign.</summary>
    public bool HasStaleIncarnation => Configuration.IsMember(Id) && IncarnationOf(Id) != History.Identity.Incarnation;

    /// <summary>
    /// Whether this server must refuse to vote because a leader may still hold a lease. Also true just after a restart, because the server
    /// may have acknowledged a heartbeat before it stopped (dissertation, section 6.4.1).
    /// </summary>
    public bool MustHonorLease => Options.LeaseReads
        && (Now - Term.StartedAt < Options.ElectionTimeoutMin || Now - Term.LastLeaderContact < Options.ElectionTimeoutMin);

    public MembershipStatus Membership => Configuration switch
    {
        { Voters.IsEmpty: true } => MembershipStatus.None,
        var configuration when !configuration.IsMember(Id) => MembershipStatus.Removed,
        var configuration when HasStaleIncarnation || configuration.Promotable.Contains(Id) => MembershipStatus.Joining,

        // A new voter counts as joining until joint consensus ends, because it cannot help the old voters reach their majority.
        { IsJoint: true } joint when joint.IsVoter(Id) && !joint.OutgoingVoters.Contains(Id) => MembershipStatus.Joining,
        var configuration => configuration.IsVoter(Id) ? MembershipStatus.Voter : MembershipStatus.Learner,
    };

    /// <summary>Records that a pause of the process has just ended.</summary>
    public void OnResumed(TimeSpan pause)
    {
        _paused += pause;
        _resumedAt = Now;
    }

    /// <summary>Converts a time to <see cref="RunningTime"/>. A time before the end of the last pause counts as that end.</summary>
    public TimeSpan ToRunningTime(TimeSpan time) => (time > _resumedAt ? time : _resumedAt) - _paused;

    /// <summary>Whether one server comes before another in the order of succession. All members have the same order.</summary>
    public bool Precedes(ServerId one, ServerId other) =>
        RankOf(one) == RankOf(other) ? one.CompareTo(other) < 0 : RankOf(one) < RankOf(other);

    public ulong RankOf(ServerId id) =>
        Options.SuccessionSeed == 0 ? 0 : new SeededRandom(StableHash.Empty.Add(Options.SuccessionSeed).Add(id.Value).Value).Next();

    /// <summary>Returns a window for one follower. Heartbeats wait in its queue, which must stay far below the election timeout.</summary>
    public SendWindow NewWindow(long minBytes) => new(minBytes, Options.MaxInFlightBytes, queueDelay: Options.ElectionTimeoutMin / 4);

    public long IncarnationOf(ServerId id) => Configuration.Incarnations.GetValueOrDefault(id);

    /// <summary>
    /// Whether this server still has the data directory (incarnation) that the candidate expects. A server without data never votes,
    /// because the candidate may have lost its data too.
    /// </summary>
    public bool MayVoteAs(long incarnation) =>
        !HasStaleIncarnation && !Configuration.Voters.IsEmpty && incarnation == History.Identity.Incarnation;

    public void Emit(RaftEffect effect) => (_effects ??= []).Add(effect);

    public void EmitFirst(RaftEffect effect) => (_effects ??= []).Insert(0, effect);

    /// <summary>Moves a candidate's tally to the front, because it is the cause of the step's other effects, such as a new role.</summary>
    public void PutTallyFirst()
    {
        if (Narrator is not null && _effects?.Find(effect => effect is Explanation { Kind: ExplanationKind.Tally }) is { } tally)
        {
            _effects.Remove(tally);
            EmitFirst(tally);
        }
    }

    public IReadOnlyList<RaftEffect> DrainEffects()
    {
        IReadOnlyList<RaftEffect>? effects = _effects;
        _effects = null;
        return effects ?? [];
    }

    /// <summary>Sends a message once the term, the vote and the entries up to <paramref name="acknowledged"/> are durable.</summary>
    public void Post(RaftMessage message, LogIndex acknowledged = default) => Writes.SendWhenDurable(message, acknowledged);

    /// <summary>In a region: whether the link to a peer's node is up.</summary>
    public bool IsLinkedTo(ServerId peer) => Links.Linked.Contains(peer);

    public void SetTermAndVote(Term term, ServerId? vote)
    {
        if (term > Term.CurrentTerm)
        {
            Writes.DropHeldMessages();
        }

        Term.CurrentTerm = term;
        Term.VotedFor = vote;
        Writes.WriteNewTerm();
    }

    public void Append(IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            Require(
                entry.Term >= Log.LastTerm && entry.Term <= Term.CurrentTerm,
                $"entry {entry.Index} of term {entry.Term} cannot be appended after an entry of term {Log.LastTerm}");
            Log.Append(entry);
            Track(entry);
        }

        Writes.WriteEntries(entries, Log.LastIndex);
    }

    public void CutFrom(LogIndex index)
    {
        Require(index > Commits.CommitIndex, $"the committed entry {index} would be overwritten");
        Log.CutFrom(index);
        Configurations.CutFrom(index);
        Skips.CutFrom(index);
        Digests.CutFrom(index);
        Writes.CutFrom(index);
    }

    public void TrimLogTo(LogIndex index)
    {
        if (index > Log.LastIncludedIndex)
        {
            Log.TrimTo(index);
            Configurations.TrimTo(index);
            Skips.TrimTo(index);
            Digests.TrimTo(index);
        }
    }

    /// <summary>
    /// The index after which the log in memory begins. The entries that the last snapshot covers serve only followers that lag a
    /// little. They are not loaded if the log has grown far beyond them.
    /// </summary>
    private static LogIndex BaseOf(PersistentState persisted, ProtocolOptions options) =>
        persisted.Snapshot is { LastIncludedIndex: var last } && persisted.LastIndex - last > 2L * options.SnapshotCatchUpEntries
            ? last
            : persisted.LastIncludedIndex;

    public void Reject(IRequest? request, RejectionReason reason, string? detail = null)
    {
        if (request is { } waiting)
        {
            Emit(new Reply(waiting, new Rejection(CurrentTerm, Term.Leader, reason) { Detail = detail }));
        }
    }

    public void ReportIndeterminate(IRequest request) =>
        Emit(new Reply(request, new UnknownOutcome(Term.CurrentTerm, Term.Leader, IndeterminateReason.LeadershipLost)));

    public void ForwardOrReject(IRequest request, bool forwarded)
    {
        if (WhyNotForward(forwarded) is { } rejection)
        {
            Reject(request, rejection.Reason, rejection.Detail);
        }
        else
        {
            Emit(new Forward(request, Term.Leader!.Value));
        }
    }

    /// <summary>Returns why a request cannot be forwarded to the leader, or null. No request is forwarded twice.</summary>
    public Rejection? WhyNotForward(bool forwarded)
    {
        if (Health.IsRemoved || History.OlderHistory is not null)
        {
            return Health.Refusal;
        }

        if (Term.Leader is null)
        {
            return Rejection.Of(Configuration.IsMember(Id) ? RejectionReason.NoLeaderKnown : RejectionReason.NotAMember);
        }

        return Options.ForwardToLeader && !forwarded ? null : Rejection.Of(RejectionReason.NotLeader);
    }

    public void Require(bool condition, [InterpolatedStringHandlerArgument("condition")] InvariantFacts facts)
    {
        if (!condition)
        {
            throw Broken(facts.ToString());
        }
    }

    public InvariantViolationException Broken(string facts) => new(
        $"{Id} ({Term.Role}, term {Term.CurrentTerm}, last index {Log.LastIndex}, commit index {Commits.CommitIndex}): {facts}.");

    private void Track(LogEntry entry)
    {
        LeaderApplied = LogIndex.Max(LeaderApplied, entry.LeaderApplied);
        if (entry.Payload is ConfigurationChange change)
        {
            Configurations.Add(entry.Index, change.Configuration);
        }
        else if (entry.Payload is SkipEntry skip)
        {
            Skips.Add(entry.Index, skip);
        }
        else if (entry.Payload is CompareStates && Configurations.At(entry.Index).Format >= ClusterFormat.Digests)
        {
            Digests.LastComparison = entry.Index;
        }
        else if (entry.Payload is DigestEntry digest)
        {
            Digests.Add(entry.Index, digest);
        }
    }
}

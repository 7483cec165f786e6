using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Core.Roles;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// One Raft server: a deterministic function from inputs to effects (Ongaro and Ousterhout, "In Search of an Understandable Consensus
/// Algorithm"; Ongaro's dissertation). It has no clock, no thread and no I/O; the same inputs give the same effects.
/// </summary>
/// <remarks>
/// The rules of the paper's figure 2 are in <see cref="TermRule"/>, <see cref="RoleState"/> (RequestVote), <see cref="FollowerState"/>
/// (AppendEntries), <see cref="CandidateState"/> (elections) and <see cref="LeaderState"/> (the commit rule). Not thread-safe.
/// </remarks>
internal sealed class RaftServer
{
    private readonly ServerState _state;
    private readonly LogCompactor _snapshots;
    private readonly SnapshotReceiver _receiver;
    private readonly LocalReads _localReads;
    private readonly ClusterFormation _formation;

    private bool _started;
    private long _lastHeartbeatSequence;
    private RoleState _role;
    private RoleChanged? _knownRole;

    /// <summary>Creates a server from its replayed journal. The first input must be <see cref="Started"/>.</summary>
    /// <param name="id">The server's name.</param>
    /// <param name="members">The initial members, used only to form a cluster. If empty, the server waits to be added.</param>
    /// <param name="state">The replayed state. The server takes ownership of it.</param>
    /// <param name="options">The protocol's settings.</param>
    /// <param name="seed">Seeds all randomness, such as election timeouts.</param>
    /// <param name="incarnation">The data directory's id. It must be durable.</param>
    /// <param name="newHistory">The history id to use if this server founds the cluster; larger than any earlier one.</param>
    /// <param name="stateMachine">The state machine's code and settings. Without it, every exception halts the state machine.</param>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of range.</exception>
    public RaftServer(
        ServerId id, IEnumerable<ServerId> members, PersistentState state, RaftOptions options, ulong seed, long incarnation = 0,
        long newHistory = 0, StateMachineProfile? stateMachine = null)
    {
        options.Check();
        state.Complete();
        var random = new SeededRandom(seed);

        // The shift leaves room to count up without leaving the range of numbers that messages can carry.
        var firstReadContext = (long)(random.Next() >> 2);
        var identity = new ServerIdentity(id, incarnation, newHistory);
        _state = new ServerState(identity, options, stateMachine ?? new StateMachineProfile(), state, random);
        _snapshots = new LogCompactor(_state, state);
        _state.TrimLogTo(_snapshots.MemoryBase);
        _receiver = new SnapshotReceiver(_state, _snapshots);
        _localReads = new LocalReads(_state, firstReadContext);
        _formation = new ClusterFormation(_state, _state.History.Identity, [.. members.Distinct().Order()]);
        _role = new FollowerState(_state, this, _receiver, _localReads, _formation);
    }

    /// <summary>The server's name.</summary>
    public ServerId Id => _state.Id;

    /// <summary>The protocol's settings.</summary>
    public RaftOptions Options => _state.Options;

    /// <summary>The id of the server's data directory.</summary>
    public long Incarnation => _state.History.Identity.Incarnation;

    /// <summary>The server's role.</summary>
    public RaftRole Role => _state.Term.Role;

    /// <summary>The latest term that the server has seen. Never decreases.</summary>
    public Term CurrentTerm => _state.CurrentTerm;

    /// <summary>The candidate that this server voted for in the current term, or null.</summary>
    public ServerId? VotedFor => _state.Term.VotedFor;

    /// <summary>The leader of the current term, or null if unknown.</summary>
    public ServerId? Leader => _state.Term.Leader;

    /// <summary>The time (as in RaftInput.Now) at which a leader next checks its quorum, or any other role starts an election.</summary>
    public TimeSpan ElectionDeadline => _state.Timer.Deadline;

    /// <summary>Index of the last entry known to be committed. Never decreases.</summary>
    public LogIndex CommitIndex => _state.Commits.CommitIndex;

    /// <summary>
    /// The leader's commit index, as this server last heard it. A follower that lags does not have that entry yet. Null while it is
    /// unknown: until an entry of the current term is committed here, and after a restart or a snapshot until the next AppendEntries.
    /// </summary>
    public LogIndex? LeaderCommit
    {
        get
        {
            var isRecent = Role == RaftRole.Leader || _state.Commits.IsLeaderCommitRecent;
            if (!isRecent || !_state.Log.Holds(CommitIndex, CurrentTerm))
            {
                return null;
            }

            return LogIndex.Max(CommitIndex, LogIndex.Max(_state.Commits.LeaderCommit, _receiver.IncomingIndex));
        }
    }

    /// <summary>How many bytes of an incoming snapshot are stored; 0 if there is none.</summary>
    public long IncomingSnapshotBytes => _receiver.StoredBytes;

    /// <summary>Index of the last entry that the state machine has reported as applied. Never decreases.</summary>
    public LogIndex LastApplied => _state.Commits.LastApplied;

    /// <summary>Index of the last entry in the log, durable or not.</summary>
    public LogIndex LastLogIndex => _state.Log.LastIndex;

    /// <summary>Term of the last entry in the log.</summary>
    public Term LastLogTerm => _state.Log.LastTerm;

    /// <summary>The latest configuration in the log, committed or not (dissertation, section 4.1).</summary>
    public ClusterConfiguration Configuration => _state.Configuration;

    /// <summary>The history id, or 0 if the server has no data. Every message carries it.</summary>
    public long History => _state.History.Id;

    /// <summary>Index of the last entry discarded from memory, or 0 if none was discarded.</summary>
    public LogIndex LastIncludedIndex => _state.Log.LastIncludedIndex;

    /// <summary>The last snapshot, or null.</summary>
    public SnapshotMetadata? Snapshot => _snapshots.Last;

    /// <summary>Whether <see cref="Snapshot"/> is damaged and has not been replaced yet.</summary>
    public bool IsSnapshotUnreadable => _snapshots.LastIsUnreadable;

    /// <summary>The server's membership status.</summary>
    public MembershipStatus Membership => _state.Membership;

    /// <summary>The status of cluster formation. Null if the server has a history or is waiting to be added.</summary>
    public FormationStatus? Formation => _formation.Status();

    /// <summary>Members that came back with a different data directory. They do not count toward a quorum until readmitted.</summary>
    public IReadOnlyList<ServerId> MembersWithoutData => [.. _state.History.UnadmittedMembers.Select(member => member.Key).Order()];

    /// <summary>Servers with this cluster's id that belong to other histories.</summary>
    public IReadOnlyList<HistoryFound> OtherHistories => [.. _state.History.Others];

    /// <summary>Whether the history began with restored or recovered data.</summary>
    public bool IsRestored => _state.History.IsRestored;

    /// <summary>The older history that has stopped this server (<see cref="UnhealthyReasons.SecondCluster"/>), or null.</summary>
    public HistoryFound? OlderHistory => _state.History.OlderHistory;

    /// <summary>Why the server is unhealthy and not ready to serve, as of the last input.</summary>
    public UnhealthyReasons UnhealthyReasons => _state.Health.Reasons;

    /// <summary>Whether the server answers from its own state. An unhealthy server does so only if no other could do better.</summary>
    public bool Serves => _state.Health.Serves;

    /// <summary>The highest version of the state machine that an unapplied entry activates, or 0. It scans those entries.</summary>
    public int UnappliedVersion
    {
        get
        {
            var version = 0;
            for (var index = LogIndex.Max(LastApplied, LastIncludedIndex).Next; index <= LastLogIndex; index = index.Next)
            {
                version = Math.Max(version, (_state.Log[index].Payload as ActivateVersion)?.Version ?? 0);
            }

            return version;
        }
    }

    /// <summary>Whether the latest configuration is joint or uncommitted.</summary>
    public bool IsChangingMembers => _state.IsChangingMembers;

    /// <summary>How many committed entries the state machine has not applied.</summary>
    public long UnappliedEntries => Math.Max(0, CommitIndex - _state.Commits.AppliedOrRestored);

    /// <summary>The total size of committed entries that the state machine has not applied.</summary>
    public long UnappliedBytes => _state.Commits.UnappliedBytes(CommitIndex);

    /// <summary>On a leader, the other members sorted by name; otherwise empty.</summary>
    public IReadOnlyList<MemberStatus> Progress => Followers?.Statuses() ?? [];

    /// <summary>Whether the server has stopped its election timer and its heartbeats. See <see cref="RaftOptions.Sleeps"/>.</summary>
    public bool IsAsleep => Options.Sleeps && _role.IsAsleep;

    /// <summary>Whether this follower relies on the link to its leader's node. If so, the shell must check that node's claims.</summary>
    public bool ReliesOnLink => _state.Links.VouchForLeader;

    /// <summary>The replicated state, as the state machine last reported it.</summary>
    public StateSummary State => _state.Machine.Summary;

    /// <summary>Whether the state machine has applied the entries that were in the log when the role or the leader last changed.</summary>
    public bool IsStateCurrent => _state.Machine.IsCurrent;

    /// <summary>
    /// Whether this is a leader that may activate a newer version in a moment, so that commands which need it should wait.
    /// </summary>
    public bool IsActivatingVersion => _role is LeaderState { IsActivatingVersion: true };

    /// <summary>The entry at which the state machine has thrown and is waiting, or 0.</summary>
    public LogIndex FailedAt => _state.Failures.FailedAt;

    /// <summary>Whether the state machine has thrown, and expects a leader to skip the entry.</summary>
    public bool AwaitsDecision => _state.Failures.AwaitsDecision;

    /// <summary>Why the state machine has halted, or null. It is set once the other members have had time to report.</summary>
    public StateMachineHalted? Halt => _state.Failures.Halt;

    /// <summary>
    /// The first event handler whose backlog has reached <see cref="StateMachineProfile.MaxEventBacklogBytes"/>, or null.
    /// </summary>
    public HandlerProgress? OverloadedHandler => _state.Machine.OverloadedHandler;

    /// <summary>How far this server's wall clock was behind the replicated time at the last input; zero if it was not.</summary>
    public TimeSpan ClockLag => _state.Machine.EntryTime - _state.Machine.UtcNow;

    /// <summary>How far a graceful shutdown has come.</summary>
    public StopPhase StopPhase => _state.Stop.Phase;

    private ProgressTracker? Followers => (_role as LeaderState)?.Followers;

    /// <summary>The entry at an index, or null when the log does not hold it.</summary>
    public LogEntry? EntryAt(LogIndex index) => _state.Log.HasEntry(index) ? _state.Log[index] : null;

    /// <summary>Returns the committed decision to skip an entry of the log, or null.</summary>
    public SkipEntry? DecisionAbout(LogIndex index) =>
        _state.Skips.About(index) is { } decision && decision.At <= CommitIndex ? decision.Entry : null;

    /// <summary>Returns this server's report on its state machine, for a shell that asks the members on its own account.</summary>
    public StateReport ReportTo(ServerId member, bool wantsReply) => _state.Reports.To(member, wantsReply);

    /// <summary>
    /// Returns the reports to send at the end of a graceful shutdown. The state machine must have ended with the given mark.
    /// </summary>
    public IEnumerable<StateReport> LastReports(AppliedMark mark) => _state.Reports.Last(mark);

    /// <summary>Returns a member's latest report, or null.</summary>
    public StateReport? ReportOf(ServerId member) => _state.Reports.Of(member);

    /// <summary>Whether a report comes from a member of this history. <see cref="ReportReceived"/> ignores any other.</summary>
    public bool Accepts(StateReport report) => _state.Reports.Accepts(report);

    /// <summary>Why a new cluster cannot be formed without some members (<see cref="FormCluster"/>), or null if it can.</summary>
    public string? WhyNotFormWithout(IReadOnlyList<ServerId> absent) => _formation.WhyNotWithout(absent);

    /// <summary>Processes one input and returns the effects to run, in order.</summary>
    /// <param name="input">The input.</param>
    /// <param name="utcNow">The server's wall clock. Only a state machine that uses the time needs it.</param>
    /// <exception cref="InvariantViolationException">The server's state violates the protocol. The server must be stopped.</exception>
    public IReadOnlyList<RaftEffect> Step(RaftInput input, DateTime utcNow = default)
    {
        _state.Machine.UtcNow = utcNow;
        var before = new Before(CurrentTerm, VotedFor, CommitIndex, LastApplied);
        if (input.Now > _state.Now)
        {
            _state.Now = input.Now;
        }

        _state.Require(_started || input is Started, $"the first input must be Started, but was {input}");
        if (_state.Stop.Ignores(input))
        {
            return [];
        }

        _state.Health.Observe();

        (_role as LeaderState)?.WakeFor(input);

        // Check the quorum first, so that a paused leader does not count the replies that queued up during the pause.
        if (_role is LeaderState leader && (leader.HasExpired() || leader.MustYieldToStall))
        {
            StepDown(leader, handsOver: _state.Writes.HasStalled);
        }

        Dispatch(input);
        if (_role is LeaderState { IsRemoved: true } removed)
        {
            StepDown(removed, handsOver: true);
        }

        var newRole = NoteRoleChange();
        (_role as LeaderState)?.AppendOwnEntries();
        _state.Failures.AskIfDue();
        _state.Stop.Continue(isTransferring: _role is LeaderState { IsTransferring: true } or FollowerState { Transfer: not null });
        AssertInvariants(before);
        return DrainEffects(newRole);
    }

    private void OnMessage(MessageReceived received)
    {
        var message = received.Message;
        if (!IsOfThisCluster(received) || !TermRule.Passes(message, _role, _state, this))
        {
            return;
        }

        if (message is AppendEntries or InstallSnapshot && message.Term == CurrentTerm)
        {
            _state.History.ForgetIncarnations();
        }

        _role.Handle(received);
    }

    /// <summary>Switches to the follower role. Roles change only through the four Become methods (Raft paper, figure 4).</summary>
    internal RoleState BecomeFollower(Term term, ServerId? leader)
    {
        _state.Require(term >= CurrentTerm, $"cannot become a follower in the earlier term {term}");
        _state.Term.Role = RaftRole.Follower;
        _state.Term.Leader = leader;
        if (term > CurrentTerm)
        {
            _state.SetTermAndVote(term, null);
        }

        // A follower keeps its election timer running: a higher term alone must not delay its campaign.
        if (_role is FollowerState && IsAsleep)
        {
            _state.Timer.Reset();
        }
        else if (_role is not FollowerState)
        {
            _lastHeartbeatSequence = Followers?.Sequence ?? _lastHeartbeatSequence;
            var transfer = (_role as LeaderState)?.Leave();
            _role = new FollowerState(_state, this, _receiver, _localReads, _formation) { Transfer = transfer };
            _snapshots.Followers = null;
            _state.Timer.Reset();
        }

        return _role;
    }

    internal void BecomePreCandidate() => BeginCampaign(RaftRole.PreCandidate).RequestVotes(isTransfer: false);

    /// <summary>Increments the term, votes for itself, and asks the others for their votes (Raft paper, figure 2).</summary>
    internal void BecomeCandidate(bool isTransfer = false)
    {
        var candidate = BeginCampaign(RaftRole.Candidate);
        _state.SetTermAndVote(CurrentTerm.Next, Id);
        candidate.RequestVotes(isTransfer);
    }

    internal void BecomeLeader()
    {
        _state.Require(Role == RaftRole.Candidate, $"only a candidate can become leader");
        _state.Require(VotedFor == Id && _state.Writes.TermAndVoteAreDurable, $"cannot become leader before its own vote is durable");
        var leader = new LeaderState(_state, this, _snapshots, _lastHeartbeatSequence);
        _role = leader;
        _state.Term.Role = RaftRole.Leader;
        _state.Term.Leader = Id;
        _snapshots.Followers = leader.Followers;
        _state.Health.WasToldOfRemoval = false;
        _state.BlocksCandidate = false;
        leader.Begin();
    }

    private CandidateState BeginCampaign(RaftRole role)
    {
        _state.Require(Role != RaftRole.Leader, $"a leader cannot campaign");
        _state.Require(_state.MayBeNeededAsLeader, $"a non-voter cannot campaign");
        var candidate = new CandidateState(_state, this, isPreVote: role == RaftRole.PreCandidate);
        _role = candidate;
        _state.Term.Role = role;
        _state.Term.Leader = null;
        return candidate;
    }

    private void StepDown(LeaderState leader, bool handsOver)
    {
        if (handsOver)
        {
            leader.HandOver();
        }

        BecomeFollower(CurrentTerm, null);
    }

    private void Dispatch(RaftInput input)
    {
        switch (input)
        {
            case Started:
                Start();
                break;
            case MessageReceived received:
                OnMessage(received);
                break;
            case Persisted persisted:
                _state.Writes.NoteDurable(persisted.UpTo);
                _snapshots.CompactIfRecorded();
                _role.Handle(input);
                break;
            case Applied applied:
                _state.Commits.NoteApplied(applied.UpTo);
                _state.Machine.OnApplied(applied);
                _state.Failures.OnApplied(applied.UpTo);
                _snapshots.TakeIfDue();
                _role.Handle(input);
                break;
            case Read read when IsAnsweredHere(read) && !_state.Health.Serves:
                _state.Health.Refuse(read.Request);
                break;
            case Read { Consistency: not ReadConsistency.Linearizable } read:
                _localReads.OnRead(read, _role);
                break;
            case TimerElapsed { Timer: RaftTimer.Reads }:
                _localReads.OnTimer(_role);
                break;
            case TimerElapsed { Timer: RaftTimer.Election }:
                _state.Timer.Fired();
                _role.Handle(input);
                break;
            case TimerElapsed { Timer: RaftTimer.Deadline }:
                _state.DeadlineTimer.Fired();
                break;
            case Bootstrap bootstrap:
                BeginIfNew(bootstrap.Initial);
                break;
            case LinksChanged changed:
                _role.Handle(_state.Links.OnChanged(changed));
                break;
            case LeaderGone gone:
                _role.Handle(_state.Links.OnLeaderGone(gone));
                break;
            case FormCluster form:
                _formation.OnFormCluster(form);
                break;
            case DiskSpaceChanged space:
                _state.Writes.DiskIsFull = space.IsFull;
                _role.Handle(input);
                break;
            case Draining:
                _state.Health.IsDraining = true;
                break;
            case DivergenceChanged changed:
                _state.Health.HasDiverged = changed.HasDiverged;
                _role.Handle(input);
                break;
            case ApplyThrew failed:
                _state.Failures.OnFailed(failed.Failure);
                _role.Handle(input);
                break;
            case RebuildRequested wanted:
                OnRebuildWanted(wanted);
                break;
            case ReportReceived { Report: var report }:
                OnReport(report);
                break;
            case Stopping:
                _state.Stop.Begin();
                _role.Handle(input);
                break;
            case SnapshotRequested:
                _snapshots.OnWanted();
                break;
            case SnapshotTaken taken:
                _snapshots.OnTaken(taken.Snapshot);
                break;
            case SnapshotFailed:
                _snapshots.OnFailed();
                _role.Handle(input);
                break;
            case SnapshotUnreadable unreadable:
                _snapshots.MarkUnreadable(unreadable.Snapshot);
                _role.Handle(input);
                break;
            case SnapshotChunkStored stored:
                _receiver.OnChunkStored(stored);
                break;
            case SnapshotReceived received:
                _receiver.OnReceived(received.Snapshot);
                break;
            case SnapshotReceptionFailed failed:
                _receiver.OnFailed(failed.Snapshot);
                break;
            default:
                _role.Handle(input);
                break;
        }
    }

    private bool IsAnsweredHere(Read read) => read.Consistency != ReadConsistency.Linearizable || Role == RaftRole.Leader;

    private void Start()
    {
        _state.Require(!_started, $"started twice");
        _started = true;
        _state.Term.StartedAt = _state.Now;
        if (_snapshots.Last is { } snapshot)
        {
            _state.Commits.Restore(snapshot);
        }

        _state.Timer.Reset();
        _formation.Continue();
    }

    private void BeginIfNew(ClusterConfiguration initial)
    {
        if (_state.History.IsNew)
        {
            _state.History.BeginLog(initial, initial.History);
        }
    }

    private void OnRebuildWanted(RebuildRequested wanted)
    {
        // The state machine tries the failed entry again, because it may have failed only on top of the undone one.
        if (wanted.Undone is not null)
        {
            _state.Failures.Clear();
        }

        _state.Commits.Rebuild(wanted, _snapshots);
    }

    private void OnReport(StateReport report)
    {
        if (_state.Reports.Accepts(report))
        {
            _state.Reports.Add(report);
            _state.Failures.ReportHalt();
        }
    }

    /// <summary>Checks who has sent a message, and returns whether Raft may see it. The paper assumes that no disk is ever lost.</summary>
    private bool IsOfThisCluster(MessageReceived received)
    {
        var message = received.Message;
        var concernsFormation = History == 0 || received.History != History || message is JoinRequest or JoinReply;
        var isHandled = message.To != Id || message.From == Id || (concernsFormation && _formation.Handles(received));
        if (OlderHistory is not null)
        {
            // The server neither leads, votes nor follows, so that members that have not met the older history cannot continue either.
            BecomeFollower(CurrentTerm, null);
            return false;
        }

        if (isHandled)
        {
            return false;
        }

        if (message is PreVoteReply { ReceiverWasRemoved: true })
        {
            _state.Health.WasToldOfRemoval = true;
        }

        _state.History.NoteIncarnation(message.From, received.Incarnation);
        if (History == 0 && received.History != 0 && message is AppendEntries or InstallSnapshot)
        {
            _state.History.Join(received.History);
        }

        return IsAdmitted(received);
    }

    /// <summary>
    /// Drops a reply or a ReadIndex request if the sender's incarnation (data directory id) differs from the one in our configuration.
    /// Other requests are always accepted, because our configuration may be outdated.
    /// </summary>
    private bool IsAdmitted(MessageReceived received) =>
        received.Message is not (RequestVoteReply or PreVoteReply or AppendEntriesReply or InstallSnapshotReply or ReadIndexRequest)
        || _state.IncarnationOf(received.Message.From) == received.Incarnation;

    private void AssertInvariants(Before before)
    {
        _state.Require(CurrentTerm >= before.Term, $"the term decreased from {before.Term}");
        _state.Require(
            CurrentTerm > before.Term || before.Vote is null || VotedFor == before.Vote, $"this term's vote changed from {before.Vote}");
        _state.Require(CommitIndex >= before.Commit, $"the commit index decreased from {before.Commit}");
        _state.Require(CommitIndex <= LastLogIndex, $"the commit index exceeds the last index");
        _state.Require(
            LastApplied >= before.Applied && LastApplied <= CommitIndex, $"lastApplied cannot move from {before.Applied} to {LastApplied}");
        _state.Require(_state.Writes.DurableIndex <= LastLogIndex, $"durable index {_state.Writes.DurableIndex} exceeds the last index");
        Followers?.AssertInvariants();
    }

    /// <summary>Returns the role, the term and the leader if this step has changed one of them.</summary>
    private RoleChanged? NoteRoleChange()
    {
        if (_knownRole is { } known && known.Role == Role && known.Term == CurrentTerm && known.Leader == Leader)
        {
            return null;
        }

        _knownRole = new RoleChanged(Role, CurrentTerm, Leader);
        _state.Machine.InheritedUpTo = LastLogIndex;
        _state.Failures.AskNow();
        return _knownRole;
    }

    /// <summary>Returns this step's effects. The role change and the journal write come first, before any message is sent.</summary>
    private IReadOnlyList<RaftEffect> DrainEffects(RoleChanged? newRole)
    {
        _state.Writes.Issue(CurrentTerm, VotedFor, History);
        if (newRole is not null)
        {
            _state.EmitFirst(newRole);
        }

        return _state.DrainEffects();
    }

    private readonly record struct Before(Term Term, ServerId? Vote, LogIndex Commit, LogIndex Applied);
}

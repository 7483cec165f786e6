namespace AkkaRaft.Core;

/// <summary>
/// One Raft server: a deterministic function from inputs to effects (Ongaro and Ousterhout, "In Search of an Understandable Consensus
/// Algorithm"; Ongaro's dissertation). It has no clock, no thread and no I/O; the same inputs give the same effects.
/// </summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class RaftServer : ITransitions
{
    private readonly ServerState _state;
    private readonly SnapshotKeeper _snapshots;
    private readonly SnapshotReceiver _receiver;
    private readonly LocalReads _localReads;
    private readonly HeartbeatSequence _sequence = new();
    private readonly ClusterFormation _formation;

    private bool _started;
    private RoleState _role;
    private (RaftRole Role, Term Term, ServerId? Leader)? _reportedRole;

    /// <summary>Creates a server from its replayed journal. The first input must be <see cref="Started"/>.</summary>
    /// <param name="id">The server's name.</param>
    /// <param name="members">The initial members, used only to form a cluster. If empty, the server waits to be added.</param>
    /// <param name="state">The replayed state. The server takes ownership of it.</param>
    /// <param name="options">The protocol's settings.</param>
    /// <param name="seed">Seeds all randomness, such as election timeouts.</param>
    /// <param name="incarnation">The data directory's id. It must be durable.</param>
    /// <param name="newHistory">The history id to use if this server founds the cluster; larger than any earlier one.</param>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of range.</exception>
    public RaftServer(
        ServerId id, IEnumerable<ServerId> members, PersistentState state, RaftOptions options, ulong seed, long incarnation = 0,
        long newHistory = 0)
    {
        options.Check();
        state.Complete();
        var random = new SeededRandom(seed);
        var firstReadContext = (long)(random.Next() >> 2);
        _state = new ServerState(new ServerIdentity(id, incarnation, newHistory), options, state, random);
        _snapshots = new SnapshotKeeper(_state, state.Snapshots);
        _state.TrimLogTo(_snapshots.MemoryBase);
        _receiver = new SnapshotReceiver(_state, _snapshots);
        _localReads = new LocalReads(_state, firstReadContext);
        _formation = new ClusterFormation(_state, [.. members.Distinct().Order()]);
        _role = new FollowerState(_state, this, _receiver, _localReads, _formation, transfer: null);
    }

    /// <summary>The server's name.</summary>
    public ServerId Id => _state.Id;

    /// <summary>The protocol's settings.</summary>
    public RaftOptions Options => _state.Options;

    /// <summary>The id of the server's data directory.</summary>
    public long Incarnation => _state.Identity.Incarnation;

    /// <summary>The server's role.</summary>
    public RaftRole Role => _role.Role;

    /// <summary>The latest term that the server has seen. Never decreases.</summary>
    public Term CurrentTerm => _state.Term.CurrentTerm;

    /// <summary>The candidate that this server voted for in the current term, or null.</summary>
    public ServerId? VotedFor => _state.Term.VotedFor;

    /// <summary>The leader of the current term, or null if unknown.</summary>
    public ServerId? Leader => _state.Term.Leader;

    /// <summary>When the election timeout expires, on the inputs' clock. A leader then checks its quorum; other roles campaign.</summary>
    public TimeSpan ElectionDeadline => _state.Timer.Deadline;

    /// <summary>Index of the last entry known to be committed. Never decreases.</summary>
    public LogIndex CommitIndex => _state.Commits.CommitIndex;

    /// <summary>Index of the last entry that the state machine has reported as applied. Never decreases.</summary>
    public LogIndex LastApplied => _state.Commits.LastApplied;

    /// <summary>Index of the last entry in the log, durable or not.</summary>
    public LogIndex LastLogIndex => _state.Log.LastIndex;

    /// <summary>The latest configuration in the log, committed or not (dissertation, section 4.1).</summary>
    public ClusterConfiguration Configuration => _state.Configuration;

    /// <summary>The history id, or 0 if the server has no data. Every message carries it.</summary>
    public long History => _state.History;

    internal ProtocolRules Rules
    {
        get => _state.Rules;
        set => _state.Rules = value;
    }

    /// <summary>The entry at an index, or null when the log does not hold it.</summary>
    public LogEntry? EntryAt(LogIndex index) => _state.Log.HasEntry(index) ? _state.Log[index] : null;

    /// <summary>Why a new cluster cannot be formed without some members (<see cref="FormCluster"/>), or null if it can.</summary>
    public string? WhyNotFormWithout(IReadOnlyList<ServerId> absent) => _formation.WhyNotWithout(absent);

    /// <summary>Returns the server's current status.</summary>
    public ProtocolStatus Status() =>
        new(Id, Role, CurrentTerm, Leader, LastLogIndex, CommitIndex, LastApplied, Configuration, _role.MemberStatuses())
        {
            LastIncludedIndex = _state.Log.LastIncludedIndex,
            Snapshot = _snapshots.Last,
            IsSnapshotUnreadable = _snapshots.LastIsUnreadable,
            IsChangingMembers = _state.IsChangingMembers,
            History = History,
            Membership = _state.Membership,
            Formation = _formation.Status(),
            MembersWithoutData = [.. _state.UnadmittedMembers.Select(member => member.Key).Order()],
            OtherHistories = [.. _state.OtherHistories],
            UnappliedEntries = Math.Max(0, CommitIndex - _state.Commits.AppliedOrRestored),
            UnappliedBytes = _state.Commits.UnappliedBytes(CommitIndex),
        };

    /// <summary>Processes one input and returns the effects to run, in order.</summary>
    /// <exception cref="InvariantViolationException">The server's state violates the protocol. The server must be stopped.</exception>
    public IReadOnlyList<RaftEffect> Step(RaftInput input)
    {
        var before = new Before(CurrentTerm, VotedFor, CommitIndex, LastApplied);
        _state.Step.Begin(input.Now);
        _state.Require(_started || input is Started, $"the first input is {input}");

        // Check first, so that a paused leader does not count the replies that queued up during the pause.
        if (_role is LeaderState leader && (leader.HasExpired() || _state.Writes.HasStalled))
        {
            StepDown(leader, handsOver: _state.Writes.HasStalled);
        }

        Dispatch(input);
        if (_role is LeaderState { IsRemoved: true } removed)
        {
            StepDown(removed, handsOver: true);
        }

        _state.Commits.LeaveOutSkipped(_snapshots);
        AssertInvariants(before);
        return DrainEffects();
    }

    FollowerState ITransitions.BecomeFollower(Term term, ServerId? leader) => BecomeFollower(term, leader);

    void ITransitions.BecomePreCandidate()
    {
        var next = new PreCandidateState(_state, this);
        BeginCampaign(next);
        next.Begin();
    }

    void ITransitions.BecomeCandidate(bool isTransfer)
    {
        var next = new CandidateState(_state, this);
        BeginCampaign(next);
        next.Begin(isTransfer);
    }

    void ITransitions.BecomeLeader()
    {
        _state.Require(Role == RaftRole.Candidate, $"only a candidate becomes leader");
        _state.Require(VotedFor == Id && _state.Writes.TermAndVoteAreDurable, $"a leader has its own vote on disk");
        _state.Term.Leader = Id;
        var next = new LeaderState(_state, this, _snapshots, _sequence);
        Become(next);
        next.Begin();
    }

    private FollowerState BecomeFollower(Term term, ServerId? leader)
    {
        _state.Require(term >= CurrentTerm, $"cannot follow in the earlier term {term}");
        _state.Term.Leader = leader;
        _state.Term.Role = RaftRole.Follower;
        if (term > CurrentTerm)
        {
            _state.SetTermAndVote(term, null);
        }

        if (_role is FollowerState follower)
        {
            // Keep the election timer running: a higher term alone must not delay this server's campaign.
            return follower;
        }

        var next = new FollowerState(_state, this, _receiver, _localReads, _formation, _role.Leave());
        Become(next);
        _state.Timer.Reset();
        return next;
    }

    private void StepDown(LeaderState leader, bool handsOver)
    {
        if (handsOver)
        {
            leader.HandOver();
        }

        BecomeFollower(CurrentTerm, null);
    }

    private void BeginCampaign(RoleState next)
    {
        _state.Require(Role != RaftRole.Leader, $"a leader does not campaign");
        _state.Require(_state.MayBeNeededAsLeader, $"a server that does not vote does not campaign");
        Become(next);
        _state.Term.Leader = null;
    }

    private void Become(RoleState next)
    {
        _role = next;
        _state.Term.Role = next.Role;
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
                OnPersisted(persisted.UpTo);
                break;
            case Applied applied:
                _state.Commits.NoteApplied(applied.UpTo);
                _snapshots.TakeIfDue();
                break;
            case Propose propose:
                _role.OnPropose(propose);
                break;
            case Read { Consistency: not ReadConsistency.Linearizable } read:
                _localReads.OnRead(read, _role);
                break;
            case Read read:
                _role.OnRead(read);
                break;
            case TimerElapsed { Timer: RaftTimer.Reads }:
                _localReads.OnTimer(_role);
                break;
            case TimerElapsed { Timer: RaftTimer.Heartbeat }:
                _role.OnHeartbeatTimer();
                break;
            case TimerElapsed { Timer: RaftTimer.CommitNotice }:
                _role.OnCommitNoticeTimer();
                break;
            case TimerElapsed { Timer: RaftTimer.Election }:
                _state.Timer.Fired();
                _role.OnElectionTimer();
                break;
            case PeerDisconnected disconnected:
                _role.OnPeerDisconnected(disconnected.Peer);
                break;
            case TransferLeadership transfer:
                _role.OnTransferLeadership(transfer);
                break;
            case ChangeMembers change:
                _role.OnChangeMembers(change);
                break;
            case FormCluster form:
                _formation.OnFormCluster(form);
                break;
            case DiskSpaceChanged space:
                OnDiskSpaceChanged(space.IsFull);
                break;
            default:
                DispatchSnapshotInput(input);
                break;
        }
    }

    private void DispatchSnapshotInput(RaftInput input)
    {
        switch (input)
        {
            case SnapshotWanted:
                _snapshots.OnWanted();
                break;
            case SnapshotTaken taken:
                _snapshots.OnTaken(taken.Snapshot, _role);
                break;
            case SnapshotFailed:
                _snapshots.OnFailed();
                _role.OnSnapshotFailed();
                break;
            case SnapshotUnreadable unreadable:
                if (_snapshots.MarkUnreadable(unreadable.Snapshot, _role))
                {
                    _role.OnSnapshotUnreadable(unreadable.Snapshot);
                }

                break;
            case SnapshotChunkStored stored:
                _receiver.OnChunkStored(stored);
                break;
            case SnapshotReceived received:
                _receiver.OnReceived(received.Snapshot, _role);
                break;
            case SnapshotReceptionFailed failed:
                _receiver.OnFailed(failed.Snapshot);
                break;
            default:
                throw _state.Broken($"unexpected input {input}");
        }
    }

    private void Start()
    {
        _state.Require(!_started, $"started twice");
        _started = true;
        _state.Term.Start(_state.Now);
        if (_snapshots.Last is { } snapshot)
        {
            _state.Commits.Restore(snapshot);
        }

        _state.Timer.Reset();
        _formation.Continue();
    }

    private void OnMessage(MessageReceived received)
    {
        var message = received.Message;
        if (message.To != Id || message.From == Id || _formation.Handles(received))
        {
            return;
        }

        _state.NoteIncarnation(message.From, received.Incarnation);
        if (History == 0 && received.History != 0 && message is AppendEntries or InstallSnapshot)
        {
            _state.JoinHistory(received.History);
        }

        if (_role.AcceptsFrom(received) && TermRule.Passes(message, _role, _state, this))
        {
            _role.OnMessage(received);
        }
    }

    private void OnPersisted(long upTo)
    {
        var issued = _state.Writes.IssuedSequence;
        _state.Require(upTo <= issued, $"write {upTo} is durable and only {issued} were issued");
        if (_state.Writes.NoteDurable(upTo))
        {
            _state.Outbox.Release();
        }

        _snapshots.CompactIfRecorded(_role);
        _role.OnPersisted();
    }

    private void OnDiskSpaceChanged(bool isFull)
    {
        _state.Writes.DiskIsFull = isFull;
        if (isFull)
        {
            _role.OnDiskFull();
        }
    }

    private void AssertInvariants(Before before)
    {
        if (!_state.Rules.AreAsserted)
        {
            return;
        }

        _state.Require(CurrentTerm >= before.Term, $"the term was {before.Term}");
        _state.Require(
            CurrentTerm > before.Term || before.Vote is null || VotedFor == before.Vote, $"the vote of this term was {before.Vote}");
        _state.Require(CommitIndex >= before.Commit, $"the commit index was {before.Commit}");
        _state.Require(CommitIndex <= LastLogIndex, $"the commit index passes the last index");
        _state.Require(
            LastApplied >= before.Applied && LastApplied <= CommitIndex, $"applied is {LastApplied} and was {before.Applied}");
        _state.Require(_state.Writes.DurableIndex <= LastLogIndex, $"durable is {_state.Writes.DurableIndex}");
        _role.AssertInvariants();
    }

    /// <summary>The role change comes first, then at most one write, so that the disk starts before the network.</summary>
    private IReadOnlyList<RaftEffect> DrainEffects()
    {
        _state.Writes.Issue(CurrentTerm, VotedFor, History);
        if (_reportedRole != (Role, CurrentTerm, Leader))
        {
            _reportedRole = (Role, CurrentTerm, Leader);
            _state.Step.EmitFirst(new RoleChanged(Role, CurrentTerm, Leader));
        }

        return _state.Step.Drain();
    }

    private readonly record struct Before(Term Term, ServerId? Vote, LogIndex Commit, LogIndex Applied);
}

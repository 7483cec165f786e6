using AkkaRaft.Core.Identity;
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
    /// <param name="explains">Whether to explain decisions with the effects of a <see cref="Narrator"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of range.</exception>
    public RaftServer(
        ServerId id, IEnumerable<ServerId> members, PersistentState state, ProtocolOptions options, ulong seed, long incarnation = 0,
        long newHistory = 0, StateMachineProfile? stateMachine = null, bool explains = false)
    {
        options.Check();
        state.Complete();
        var random = new SeededRandom(seed);

        // The shift leaves room to count up without leaving the range of numbers that messages can carry.
        var firstReadContext = (long)(random.Next() >> 2);
        var identity = new ServerIdentity(id, incarnation, newHistory);
        _state = new ServerState(identity, options, stateMachine ?? new StateMachineProfile(), state, random);
        _state.Narrator = explains ? new Narrator(_state) : null;
        _snapshots = new LogCompactor(_state, state);
        _state.TrimLogTo(_snapshots.MemoryBase());
        _receiver = new SnapshotReceiver(_state, _snapshots);
        _localReads = new LocalReads(_state, firstReadContext);
        _formation = new ClusterFormation(_state, _state.History.Identity, [.. members.Distinct().Order()]);
        Role = new FollowerState(_state, this, _receiver, _localReads, _formation);
        View = new ProtocolView(this, _state, _snapshots, _receiver, _formation);
    }

    /// <summary>The server's state, for all code that only reads it.</summary>
    public ProtocolView View { get; }

    /// <summary>The object of the current role. Only the Become methods replace it.</summary>
    internal RoleState Role { get; private set; }

    /// <summary>Processes one input and returns the effects to run, in order.</summary>
    /// <param name="input">The input.</param>
    /// <param name="utcNow">The server's wall clock. A leader records it in its entries.</param>
    /// <param name="pause">How much of the time since the last input the process was paused.</param>
    /// <exception cref="InvariantViolationException">The server's state violates the protocol. The server must be stopped.</exception>
    public IReadOnlyList<RaftEffect> Step(RaftInput input, DateTime utcNow = default, TimeSpan pause = default)
    {
        _state.Machine.UtcNow = utcNow;
        var before = new Before(_state.CurrentTerm, _state.Term.VotedFor, _state.Commits.CommitIndex, _state.Commits.LastApplied);
        if (input.Now > _state.Now)
        {
            _state.Now = input.Now;
        }

        if (pause > TimeSpan.Zero)
        {
            _state.OnResumed(pause);
        }

        _state.Require(_started || input is Started, $"the first input must be Started, but was {input}");
        if (_state.Stop.Ignores(input))
        {
            if (input is MessageReceived ignored)
            {
                _state.Narrator?.Ignores(ignored.Message, VoteRefusal.Stopping);
            }

            return _state.DrainEffects();
        }

        _state.Health.Observe();
        (Role as LeaderState)?.WakeFor(input);  // Only in a region.

        // Check the quorum first, so that a paused leader does not count the replies that queued up during the pause.
        if (Role is LeaderState leader && (leader.HasExpired() || leader.MustYieldToStall))
        {
            StepDown(leader, handsOver: _state.Writes.HasStalled);
        }

        Dispatch(input);
        if (Role is LeaderState { IsRemoved: true } removed)
        {
            StepDown(removed, handsOver: true);
        }

        _state.Guard.Observe();
        var newRole = NoteRoleChange();
        (Role as LeaderState)?.AppendOwnEntries();
        _state.Failures.AskIfDue();
        _state.Stop.Continue(Role, _snapshots);
        AssertInvariants(before);
        return DrainEffects(newRole);
    }

    private void OnMessage(MessageReceived received)
    {
        var message = received.Message;
        if (!IsOfThisCluster(received))
        {
            _state.Narrator?.Ignores(message, VoteRefusal.OtherCluster);
            return;
        }

        if (!TermRule.Passes(message, Role, _state, this))
        {
            return;
        }

        if (message is AppendEntries or InstallSnapshot && message.Term == _state.CurrentTerm)
        {
            _state.History.ForgetIncarnations();
        }

        Role.Handle(received);
    }

    /// <summary>Switches to the follower role. Roles change only through the four Become methods (Raft paper, figure 4).</summary>
    internal RoleState BecomeFollower(Term term, ServerId? leader)
    {
        _state.Require(term >= _state.CurrentTerm, $"cannot become a follower in the earlier term {term}");
        _state.Term.Role = RaftRole.Follower;
        _state.Term.Leader = leader;
        if (term > _state.CurrentTerm)
        {
            _state.SetTermAndVote(term, null);
        }

        // A follower keeps its election timer running: a higher term alone must not delay its campaign.
        if (Role is FollowerState && View.IsAsleep)
        {
            _state.Timer.Reset();
        }
        else if (Role is not FollowerState)
        {
            _lastHeartbeatSequence = (Role as LeaderState)?.Followers.Sequence ?? _lastHeartbeatSequence;
            var transfer = (Role as LeaderState)?.Leave();
            Role = new FollowerState(_state, this, _receiver, _localReads, _formation) { Transfer = transfer };
            _snapshots.Followers = null;
            _state.Timer.Reset();
        }

        return Role;
    }

    internal void BecomePreCandidate() => BeginCampaign(RaftRole.PreCandidate).RequestVotes(isTransfer: false);

    /// <summary>Increments the term, votes for itself, and asks the others for their votes (Raft paper, figure 2).</summary>
    internal void BecomeCandidate(bool isTransfer = false)
    {
        var candidate = BeginCampaign(RaftRole.Candidate);
        _state.SetTermAndVote(_state.CurrentTerm.Next, _state.Id);
        _state.Machine.Clocks.Clear();
        candidate.RequestVotes(isTransfer);
    }

    internal void BecomeLeader()
    {
        _state.Require(Role is CandidateState, $"only a candidate can become leader");
        var hasOwnVote = _state.Term.VotedFor == _state.Id && _state.Writes.TermAndVoteAreDurable;
        _state.Require(hasOwnVote, $"cannot become leader before its own vote is durable");
        var leader = new LeaderState(_state, this, _snapshots, _lastHeartbeatSequence);
        Role = leader;
        _state.Term.Role = RaftRole.Leader;
        _state.Term.Leader = _state.Id;
        _snapshots.Followers = leader.Followers;
        _state.Health.WasToldOfRemoval = false;
        _state.BlocksCandidate = false;
        leader.Begin();
    }

    private CandidateState BeginCampaign(RaftRole role)
    {
        _state.Require(_state.Term.Role != RaftRole.Leader, $"a leader cannot campaign");
        _state.Require(_state.MayBeNeededAsLeader, $"a non-voter cannot campaign");
        var isPreVote = role == RaftRole.PreCandidate;
        var candidate = new CandidateState(_state, this, isPreVote) { Votes = isPreVote && Role is CandidateState last ? last.Votes : [] };
        Role = candidate;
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

        BecomeFollower(_state.CurrentTerm, null);
    }

    private void Dispatch(RaftInput input)
    {
        switch (input)
        {
            case Started started:
                Start(started);
                break;
            case StartAnswered answered:
                OnStartAnswered(answered);
                break;
            case MessageReceived received:
                OnMessage(received);
                break;
            case Persisted persisted:
                OnPersisted(persisted.UpTo);
                Role.Handle(input);
                break;
            case Applied applied:
                _state.Commits.NoteApplied(applied.UpTo);
                _state.Machine.OnApplied(applied);
                _state.Failures.OnApplied(applied.UpTo);
                _snapshots.TakeIfDue();
                Role.Handle(input);
                break;
            case Read read when IsAnsweredHere(read) && !_state.Health.Serves:
                _state.Health.Refuse(read.Request);
                break;
            case Read { Consistency: not ReadConsistency.Linearizable } read:
                _localReads.OnRead(read, Role);
                break;
            case TimerElapsed { Timer: RaftTimer.Reads }:
                _localReads.OnTimer(Role);
                break;
            case TimerElapsed { Timer: RaftTimer.Election }:
                _state.Timer.Fired();
                Role.Handle(input);
                break;
            case TimerElapsed { Timer: RaftTimer.Deadline }:
                _state.DeadlineTimer.Fired();
                break;
            case Bootstrap bootstrap:
                BeginIfNew(bootstrap.Initial);
                break;
            case LinksChanged changed:
                Role.Handle(_state.Links.OnChanged(changed));
                break;
            case LeaderGone gone:
                Role.Handle(_state.Links.OnLeaderGone(gone));
                break;
            case FormatAllowed allowed:
                _state.MaxFormat = allowed.Format;
                break;
            case FormCluster form:
                _formation.OnFormCluster(form);
                break;
            case DiskSpaceChanged space:
                _state.Writes.DiskIsFull = space.IsFull;
                Role.Handle(input);
                break;
            case Draining:
                _state.Health.IsDraining = true;
                break;
            case StateDigested digest:
                _state.Machine.OnDigested(digest);
                break;
            case RequestOverdue overdue:
                _state.Commits.Backlog.OnOverdue(overdue.Since);
                break;
            case ApplyThrew failed:
                OnFailed(failed.Failure);
                Role.Handle(input);
                break;
            case RebuildRequested wanted:
                OnRebuildWanted(wanted);
                break;
            case ReportReceived { Report: var report } when _state.Reports.Accepts(report) && !_formation.HoldsRestoredData:
                _state.Reports.Add(report);
                _state.Failures.ReportHalt();
                Role.Handle(input);
                break;
            case ReportReceived:
                break;
            case Stopping:
                _state.Stop.Begin();
                Role.Handle(input);
                break;
            case SnapshotRequested:
                _snapshots.OnWanted();
                break;
            case SnapshotTaken taken:
                _snapshots.OnTaken(taken.Snapshot);
                break;
            case SnapshotFailed:
                _snapshots.OnFailed();
                Role.Handle(input);
                break;
            case SnapshotUnreadable unreadable:
                _snapshots.MarkUnreadable(unreadable.Snapshot);
                Role.Handle(input);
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
                Role.Handle(input);
                break;
        }
    }

    private bool IsAnsweredHere(Read read) => read.Consistency != ReadConsistency.Linearizable || _state.Term.Role == RaftRole.Leader;

    private void Start(Started started)
    {
        _state.Require(!_started, $"started twice");
        _started = true;
        _state.Term.StartedAt = _state.Now;
        _state.Guard.OnStarted(started);
        if (_snapshots.Last is { } snapshot)
        {
            _state.Commits.Restore(snapshot);
        }

        _state.Timer.Reset();
        _formation.Continue();
    }

    /// <summary>Adopts a voter's later term, because the guard allows only elections beyond it.</summary>
    private void OnStartAnswered(StartAnswered answered)
    {
        if (_state.Guard.OnAnswered(answered) && answered.Answer.CurrentTerm > _state.CurrentTerm)
        {
            BecomeFollower(answered.Answer.CurrentTerm, null);
        }
    }

    private void BeginIfNew(ClusterConfiguration initial)
    {
        if (_state.History.IsNew)
        {
            _state.History.BeginLog(initial, initial.History);
        }
    }

    private void OnPersisted(long upTo)
    {
        var wasWritingVote = _state.IsWritingVote;
        _state.Writes.NoteDurable(upTo);
        _snapshots.CompactIfRecorded();

        // The candidate gets this vote only now, and needs time to announce its victory.
        if (wasWritingVote && !_state.IsWritingVote && _state.Term is { Role: RaftRole.Follower, Leader: null })
        {
            _state.Timer.Reset();
        }
    }

    private void OnFailed(EntryFailure failure)
    {
        _state.Failures.OnFailed(failure);
        if (failure.Divergence is not null)
        {
            _snapshots.DropPending();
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

    /// <summary>Checks who has sent a message, and returns whether Raft may see it. The paper assumes that no disk is ever lost.</summary>
    private bool IsOfThisCluster(MessageReceived received)
    {
        var message = received.Message;
        var concernsFormation = _state.History.Id == 0 || received.History != _state.History.Id || message is JoinRequest or JoinReply;
        var isHandled = message.To != _state.Id || message.From == _state.Id || (concernsFormation && _formation.Handles(received));
        if (_state.History.OlderHistory is not null)
        {
            // The server neither leads, votes nor follows, so that members that have not met the older history cannot continue either.
            BecomeFollower(_state.CurrentTerm, null);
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
        if (_state.History.Id == 0 && received.History != 0 && message is AppendEntries or InstallSnapshot)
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
        var term = _state.CurrentTerm;
        var commitIndex = _state.Commits.CommitIndex;
        var lastApplied = _state.Commits.LastApplied;
        var lastIndex = _state.Log.LastIndex;
        var keepsVote = term > before.Term || before.Vote is null || _state.Term.VotedFor == before.Vote;
        _state.Require(term >= before.Term, $"the term decreased from {before.Term}");
        _state.Require(keepsVote, $"this term's vote changed from {before.Vote}");
        _state.Require(commitIndex >= before.Commit, $"the commit index decreased from {before.Commit}");
        _state.Require(commitIndex <= lastIndex, $"the commit index exceeds the last index");
        _state.Require(
            lastApplied >= before.Applied && lastApplied <= commitIndex, $"lastApplied cannot move from {before.Applied} to {lastApplied}");
        _state.Require(_state.Writes.DurableIndex <= lastIndex, $"durable index {_state.Writes.DurableIndex} exceeds the last index");
        (Role as LeaderState)?.Followers.AssertInvariants();
    }

    /// <summary>Returns the role, the term and the leader if this step has changed one of them.</summary>
    private RoleChanged? NoteRoleChange()
    {
        var current = _state.Term;
        if (_knownRole is { } known && known.Role == current.Role && known.Term == current.CurrentTerm && known.Leader == current.Leader)
        {
            return null;
        }

        _knownRole = new RoleChanged(current.Role, current.CurrentTerm, current.Leader);
        _state.Machine.InheritedUpTo = _state.Log.LastIndex;
        _state.Failures.AskNow();
        return _knownRole;
    }

    /// <summary>Returns this step's effects. The role change and the journal write come first, before any message is sent.</summary>
    private IReadOnlyList<RaftEffect> DrainEffects(RoleChanged? newRole)
    {
        _state.Writes.Issue(_state.CurrentTerm, _state.Term.VotedFor, _state.History.Id);
        if (newRole is not null)
        {
            _state.EmitFirst(newRole);
        }

        _state.PutTallyFirst();
        return _state.DrainEffects();
    }

    private readonly record struct Before(Term Term, ServerId? Vote, LogIndex Commit, LogIndex Applied);
}

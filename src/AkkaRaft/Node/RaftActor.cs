using Akka.Actor;
using Akka.Persistence;

namespace AkkaRaft.Node;

/// <summary>
/// Passes requests to the protocol core, <see cref="RaftServer"/>, and routes the resulting effects to the journal, peers and state
/// machine. It never blocks, so it keeps processing messages during disk writes. Each component below uses only those declared before it.
/// </summary>
internal sealed class RaftActor : ReceivePersistentActor, IWithTimers
{
    private readonly ServerCore _core;                  // Turns each input into effects, which Interpret carries out.
    private readonly ServerJournal _journal;            // Makes the term, the vote and the log durable.
    private readonly PeerTransport _peers;              // Sends messages to other servers, and checks theirs.
    private readonly ClientRequestHandler _requests;    // Batches client requests, and holds them until the core decides.
    private readonly StateMachineDriver _stateMachine;  // Passes committed entries and queries to the user's code.
    private readonly SnapshotCoordinator _snapshots;    // Takes, sends and stores snapshots.
    private readonly ProblemMonitor _problems;          // Lists lasting problems, and sends clients away from an unfit server.
    private readonly StatusReporter _status;            // Reports the server's status.
    private readonly ServerStart _start;                // Starts the protocol after the replay.

    private readonly RaftOptions _options;
    private bool _isFinishing;

    public RaftActor(
        RaftSettings settings, StateMachineFactory stateMachines, ClusterDiscovery? discovery, LeadershipFeed leadership,
        ServerAvailability availability, string? lastFailure)
    {
        (JournalPluginId, SnapshotPluginId) = (RaftJournal.WriterOf(Context.System, settings), settings.SnapshotPluginId);
        _options = settings.Protocol;
        _core = new ServerCore(Context, settings, this, leadership);
        _journal = new ServerJournal(this, settings, _core, confirmed: ReportIfFinished) { StateFormat = stateMachines.StateFormat };
        _peers = new PeerTransport(settings, _core, new PeerDirectory(Context, settings, _core, discovery), _journal);
        var reports = new StateReports(settings, _core, _peers, stateMachines);
        _requests = new ClientRequestHandler(Context, settings, _core, _peers, stateMachines, reports);
        var machine = Context.ActorOf(StateMachineActor.PropsOf(settings, stateMachines, _core.Diagnostics, availability), "state-machine");
        _stateMachine = new StateMachineDriver(Context.Watch(machine), settings, _core, _peers.Directory, reports, _requests);
        _snapshots = SnapshotCoordinator.Start(Context, settings, _core, _peers, machine);
        _problems = new ProblemMonitor(settings, _core, _peers.Directory, _stateMachine, availability, Context.System.Scheduler);
        _status = new StatusReporter(settings, _core, _journal, _peers, _stateMachine, _snapshots, _problems, _requests.Access, lastFailure);
        var replay = new JournalReplay(settings, this, _journal, _core);
        _start = new ServerStart(Context, settings, _core, _journal, replay, _peers, stateMachines, machine, _snapshots.StoreActor, Enter);

        Recover<JournalOwner>(replay.Replay);
        Recover<RaftEvent>(replay.Replay);
        Recover<RecoveryCompleted>(_ => _start.OnReplayed());
        Follower();
    }

    public override string PersistenceId => _core.Id.Value;

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    public ITimerScheduler Timers { get; set; } = null!;

    public void Interpret(RaftEffect effect)
    {
        switch (effect)
        {
            case Persist persist:
                _journal.Write(persist);
                break;
            case Send send:
                _peers.Send(send.Message);
                break;
            case Joined joined:
                _start.OnJoined(joined);
                break;
            case FormationChanged formation:
                _core.Log.Waits(_core.CurrentTerm, FormationText.Of(_core.Id, formation.Status));
                break;
            case OtherHistoryFound found:
                _core.Log.OtherHistory(_core.CurrentTerm, found.Other, _core.History);
                break;
            case Apply apply:
                _stateMachine.Queue.Tell(new ApplyEntries(_core.CurrentTerm, _core.Now, apply.Entries, _requests.Pending.Commit(apply)));
                break;
            case Serve serve:
                _stateMachine.Queue.Tell(new ServeQueries(_core.CurrentTerm, serve.ReadIndex, _requests.Serve(serve.Request)));
                break;
            case Reply reply:
                _requests.Pending.Fail(reply.Request, reply.Failure);
                break;
            case Done done:
                _requests.Pending.Complete(done.Request);
                break;
            case Forward forward:
                _requests.Pending.Forward(forward.Request, forward.Leader);
                break;
            case TakeSnapshot take:
                _snapshots.Capture(take);
                break;
            case RestoreSnapshot restore:
                _stateMachine.Queue.Tell(new RestoreState(restore.Snapshot));
                break;
            case SendSnapshotChunk chunk:
                _snapshots.ReadChunk(chunk);
                break;
            case StoreSnapshotChunk store:
                _snapshots.Store(store);
                break;
            case Compact compact:
                _snapshots.Free(compact);
                _journal.Trim(compact);
                break;
            case SetTimer setTimer:
                _core.SetTimer(setTimer);
                break;
            case RoleChanged changed:
                ChangeRole(changed);
                break;
            default:
                throw new InvariantViolationException($"RaftActor has no handler for the effect {effect.GetType().Name}.");
        }
    }

    /// <summary>Sends batched messages after the last effect of a step.</summary>
    public void EndStep()
    {
        _requests.Pending.Flush();
        _problems.UpdateAvailability();
        if (RaftMetrics.Term.Enabled && _core.Diagnostics.MustPublish(_core.Now))
        {
            _core.Diagnostics.Publish(_core.Now, _status.Collect(), _journal.PendingWrites, _journal.Waited);
        }
    }

    /// <summary>A state machine failure stops the server too. The supervisor restarts both from the journal.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        _core.ReportFailure($"{cause.GetType().Name}: {FailureText.Of(cause)}", cause);
        return Directive.Escalate;
    });

    protected override void PostStop()
    {
        _core.Stop();
        base.PostStop();
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _core.ReportFailure($"a write to the journal failed: {FailureText.Of(cause)}", cause, ofJournal: true);
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        _core.ReportFailure($"the journal rejected a write: {FailureText.Of(cause)}", cause, ofJournal: true);
        base.OnPersistRejected(cause, @event, sequenceNr);

        // Akka does not stop the actor after a rejected write. Stop it here, because its state no longer matches the journal.
        Context.Stop(Self);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _start.OnReplayFailed(reason);
        base.OnRecoveryFailure(reason, message);
    }

    /// <summary>Stashes messages from the end of the replay until the snapshots are open.</summary>
    private void Opening()
    {
        Command<SnapshotsOpened>(_start.OnSnapshotsOpened);
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus, Sender), _ => _core.IsOpen);
        CommandAny(_ => Stash.Stash());
    }

    /// <summary>Asks the peers which term and index this server last acknowledged, to detect an outdated data directory.</summary>
    private void Asking()
    {
        Command<PeerMessage>(message => _start.OnPeerMessage(message, Sender));
        Command<AskedLongEnough>(_ => _start.OnAskedLongEnough());
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus with { WantedSnapshot = LogIndex.Zero }, Sender));
        CommandAny(_ => Stash.Stash());
    }

    private void Follower()
    {
        OnMessages(message => message is AppendEntries or InstallSnapshot or RequestVote or PreVote or TimeoutNow or ReadIndexReply);
        OnTimers(RaftTimer.Election, RaftTimer.Reads);
        InEveryRole();
    }

    private void PreCandidate()
    {
        OnMessages(message => message is PreVoteReply or RequestVote or PreVote or AppendEntries or InstallSnapshot);
        OnTimers(RaftTimer.Election, RaftTimer.Reads);
        InEveryRole();
    }

    private void Candidate()
    {
        OnMessages(message => message is RequestVoteReply or RequestVote or PreVote or AppendEntries or InstallSnapshot);
        OnTimers(RaftTimer.Election, RaftTimer.Reads);
        InEveryRole();
    }

    private void Leader()
    {
        // An AppendEntries or InstallSnapshot in this term means that there are two leaders. Deliver it, so that the core stops the server.
        OnMessages(message => message is AppendEntriesReply or InstallSnapshotReply or ReadIndexRequest or RequestVote or PreVote
            or AppendEntries or InstallSnapshot);
        OnTimers(RaftTimer.Heartbeat, RaftTimer.CommitNotice, RaftTimer.Election, RaftTimer.Reads);
        InEveryRole();
    }

    /// <summary>Completes pending work before stopping. Write confirmations need no handler: Akka.Persistence processes them.</summary>
    private void Finishing()
    {
        Command<EntriesApplied>(OnApplied);
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus, Sender));
        Command<ClientMessage>(message => _requests.OnMessage(message, Sender));
        Command<WritesTakeTooLong>(_ => StopUnfinished());
        CommandAny(_ => { });
    }

    /// <summary>Checks the sender of every message and records the contact. Drops the messages that the role does not handle.</summary>
    private void OnMessages(Func<RaftMessage, bool> handles) => Command<PeerMessage>(received =>
    {
        if (_peers.AcceptsFrom(received, Sender) && (handles(received.Message) || _peers.ConcernsEveryRole(received)))
        {
            _peers.Deliver(received);
        }
    });

    private void OnTimers(params RaftTimer[] timers)
    {
        Command<TimerTick>(_core.OnTimer, tick => timers.Contains(tick.Timer));
        Command<TimerTick>(_ => { });
    }

    private void InEveryRole()
    {
        Command<ConnectionEnded>(_peers.OnConnectionEnded);
        Command<ISnapshotOutcome>(_snapshots.OnOutcome);
        Command<DeleteMessagesSuccess>(_ => _journal.OnDeleted());
        Command<DeleteMessagesFailure>(_journal.OnNotDeleted);
        Command<ClientMessage>(message => _requests.OnMessage(message, Sender));
        Command<EntriesApplied>(OnApplied);
        Command<IMonitorMessage>(OnMonitorMessage);
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus, Sender));
        Command<ReadCore>(request => Sender.Tell(request.Read(_core.Protocol)));
        Command<DiskMeasured>(_journal.Disk.OnMeasured);
        Command<MeasureDisk>(_ => _journal.Disk.Measure());
        Command<PrepareToStop>(_ => BeginStop());
        Command<TransferEnded>(_ => FinishWrites());
        Command<StatusAnswer>(_requests.Members.OnStatus);
        Command<ProbeAgain>(_ => _requests.Members.Probe());
        Command<ReviewMembers>(review => _requests.Members.OnReview(review, Sender));
        Command<AskedLongEnough>(_ => _start.AskAgain());
        Command<Terminated>(_ => throw new InvalidOperationException("The state machine's actor has stopped."));
    }

    private void OnApplied(EntriesApplied applied)
    {
        _stateMachine.OnApplied(applied);
        _core.AnnounceLeadershipIfReady();
        ReportIfFinished();
    }

    /// <summary>These messages include a tick each second, which is often enough for the log.</summary>
    private void OnMonitorMessage(IMonitorMessage message)
    {
        _stateMachine.OnMessage(message);
        _problems.LogChanges();
    }

    private void Enter(StartPhase phase)
    {
        if (phase != StartPhase.Ready)
        {
            Become(phase == StartPhase.Opening ? Opening : (Action)Asking);
            return;
        }

        Become(Follower);
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
        _start.Start();
        _stateMachine.Start();
        Stash.UnstashAll();
    }

    private void ChangeRole(RoleChanged changed)
    {
        _core.OnRoleChanged(changed);
        _stateMachine.OnRoleChanged();
        if (_isFinishing)
        {
            return;
        }

        Become(changed.Role switch
        {
            RaftRole.Follower => Follower,
            RaftRole.PreCandidate => PreCandidate,
            RaftRole.Candidate => Candidate,
            RaftRole.Leader => Leader,
            _ => throw new InvariantViolationException($"There is no role {changed.Role}."),
        });
    }

    private void BeginStop()
    {
        if (_requests.IsClosed)
        {
            return;
        }

        _core.Log.StopsOnPurpose(_core.CurrentTerm);
        _requests.Close();
        if (_core.Role != RaftRole.Leader)
        {
            FinishWrites();
            return;
        }

        // The callback runs during a step. It only sends a message, so that the step's remaining writes are issued before FinishWrites.
        var transfer = _requests.Pending.Add(new OwnRequest(_ => Self.Tell(new TransferEnded())));
        Timers.StartSingleTimer(nameof(PrepareToStop), new TransferEnded(), 2 * _options.ElectionTimeoutMax);
        _core.Step(new TransferLeadership(_core.Now, transfer, Target: null, Forwarded: true));
    }

    /// <summary>Waits for pending writes before stopping. Stopping a persistent actor at once would discard its queued writes.</summary>
    private void FinishWrites()
    {
        _isFinishing = true;
        Timers.StartSingleTimer(nameof(PrepareToStop), new WritesTakeTooLong(), _options.MaxWriteStall);
        Become(Finishing);
        ReportIfFinished();
    }

    private void ReportIfFinished()
    {
        if (_isFinishing && _journal.PendingWrites == 0 && _core.LastApplied == _core.CommitIndex)
        {
            Context.Parent.Tell(new ReadyToStop());
        }
    }

    private void StopUnfinished()
    {
        _core.Log.StopsUnfinished(_core.CurrentTerm, _journal.PendingWrites, _options.MaxWriteStall);
        Context.Parent.Tell(new ReadyToStop());
    }

    private sealed record TransferEnded;

    private sealed record WritesTakeTooLong;
}

internal sealed record TimerTick(RaftTimer Timer, TimeSpan Due);

internal sealed record AskedLongEnough;

internal sealed record MeasureDisk;

internal sealed record PrepareToStop;

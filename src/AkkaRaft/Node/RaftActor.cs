using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace AkkaRaft.Node;

/// <summary>
/// The shell around <see cref="RaftServer"/>, which makes all decisions. The actor routes messages to its collaborators and carries out the
/// core's effects. It never blocks, so it keeps processing messages during disk writes.
/// </summary>
internal sealed class RaftActor : ReceivePersistentActor, IWithTimers, IEffectHandler
{
    private readonly ServerCore _core;
    private readonly ServerJournal _journal;
    private readonly PeerTransport _peers;
    private readonly ServerStart _start;
    private readonly ClientRequestHandler _clients;
    private readonly StateMachineQueue _stateMachine;
    private readonly SnapshotCoordinator _snapshots;
    private readonly LeadershipAnnouncer _leadership;
    private readonly DiskMonitor _disk;
    private readonly GracefulStop _stop;
    private readonly StatusReporter _status;

    public RaftActor(
        RaftSettings settings, StateMachineFactory stateMachines, IMemberDiscovery discovery, LeadershipFeed leadership,
        string? lastFailure)
    {
        (JournalPluginId, SnapshotPluginId) = (settings.JournalPluginId, settings.SnapshotPluginId);

        var log = new RaftServerLogger(Context.GetLogger(), settings.ClusterId, settings.ServerId);
        var failures = new FailureReporter(Context.Parent, log, () => _core!.CurrentTerm);
        var scheduler = settings.SchedulerOf(Context.System);
        var raftTimers = new ServerTimers(scheduler, Self, new PauseWatch(log, settings.Protocol.ElectionTimeoutMin / 2));
        var diagnostics = new ServerDiagnostics(settings.ClusterId, settings.ServerId, settings.Protocol.MaxWriteStall);
        _core = new ServerCore(
            settings.ServerId, Self, scheduler, () => Timers, raftTimers, () => _journal!.Replay.Term, failures, diagnostics, this);
        _journal = OpenJournal(settings, failures, log);
        var directory = new PeerDirectory(
            Context, settings, discovery, (peer, silence) => log.Responds(_core.CurrentTerm, peer, silence));
        var filter = new MessageFilter(settings, _core, directory, log);
        var contact = new MemberResponsiveness(settings, _core, directory);
        _peers = new PeerTransport(settings, _core, directory, filter, _journal.Identity, failures, log);

        var machine = Context.Watch(Context.ActorOf(StateMachineActor.PropsOf(settings, stateMachines, diagnostics), "state-machine"));
        _stateMachine = new StateMachineQueue(machine, 4L * settings.Protocol.MaxBatchEntries);
        _clients = ClientRequestHandler.Create(Context, settings, _core, stateMachines, _stateMachine, directory, filter, contact, log);
        var inWriting = new SnapshotInWriting();
        var store = settings.SnapshotDirectory.Length > 0
            ? Context.ActorOf(SnapshotStoreActor.PropsOf(settings, inWriting), "snapshots")
            : null;
        _snapshots = new SnapshotCoordinator(_core, _peers, machine, store, inWriting, log);
        _leadership = new LeadershipAnnouncer(_core, leadership, log);
        _disk = new DiskMonitor(DiskSpace.Of(settings), _core, log);
        _stop = new GracefulStop(settings, _core, _journal.Writer, Context.Parent, log, _clients.Submit, () => Become(Finishing));
        _start = new ServerStart(
            settings,
            _core,
            _journal,
            _peers,
            stateMachines,
            log,
            new StartActors(Context.Parent, machine, store, Context.System.Scheduler),
            new StartBehaviours(() => Become(Opening), () => Become(Asking), BecomeReady));
        _status = new StatusReporter(
            settings, _core, directory, contact, _peers, filter, _journal, _snapshots, _disk, _stateMachine, _clients.StateMachines,
            new PreviousFailure(lastFailure, _core.Now));

        Recover<JournalOwner>(_journal.Replay.Replay);
        Recover<RaftEvent>(_journal.Replay.Replay);
        Recover<RecoveryCompleted>(_ => _start.OnReplayed());
        Follower();
    }

    public override string PersistenceId => _core.Id.Value;

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props PropsOf(
        RaftSettings settings, StateMachineFactory stateMachines, IMemberDiscovery discovery, LeadershipFeed leadership,
        string? lastFailure) =>
        Props.Create(() => new RaftActor(settings, stateMachines, discovery, leadership, lastFailure))
            .WithDispatcher(settings.Dispatcher).WithMailbox("akka-raft.guarded-mailbox");

    void IEffectHandler.Interpret(RaftEffect effect)
    {
        switch (effect)
        {
            case Persist persist:
                _journal.Writer.Write(persist);
                break;
            case Send send:
                _peers.Send(send.Message);
                break;
            case Joined joined:
                _start.OnJoined(joined);
                break;
            case FormationChanged or OtherHistoryFound:
                _start.Report(effect);
                break;
            case Apply apply:
                _stateMachine.Tell(new ApplyEntries(_core.CurrentTerm, _core.Now, _clients.Prepare(apply.Entries)));
                break;
            case Serve serve:
                _stateMachine.Tell(new ServeQueries(_core.CurrentTerm, serve.ReadIndex, _clients.TakeQueries(serve.Request)));
                break;
            case Reply reply when !_stop.EndTransfer(reply.Request):
                _clients.Fail(reply.Request, reply.Failure);
                break;
            case Done done when !_stop.EndTransfer(done.Request):
                _clients.Complete(done.Request);
                break;
            case Forward forward:
                _clients.Forward(forward.Request, forward.Leader);
                break;
            case TakeSnapshot take:
                _snapshots.Capture(take);
                break;
            case RestoreSnapshot restore:
                _stateMachine.Tell(new RestoreState(restore.Snapshot));
                break;
            case SendSnapshotChunk chunk:
                _snapshots.ReadChunk(chunk);
                break;
            case StoreSnapshotChunk store:
                _snapshots.Store(store);
                break;
            case Compact compact:
                _snapshots.Free(compact);
                _journal.Trimmer.Free(compact);
                break;
            case SetTimer setTimer:
                _core.SetTimer(setTimer);
                break;
            case RoleChanged changed:
                ChangeRole(changed);
                break;
            case Reply or Done:
                break;
            default:
                throw new InvariantViolationException($"The shell does not know the effect {effect.GetType().Name}.");
        }
    }

    void IEffectHandler.EndStep()
    {
        _clients.EndStep();
        if (RaftMetrics.GaugesEnabled && _core.Diagnostics.MustPublish(_core.Now))
        {
            _core.Diagnostics.Publish(_core.Now, _core.Status(), _journal.Writer.PendingWrites, _journal.Writer.Waited);
        }
    }

    /// <summary>A state machine failure stops the server too. The supervisor restarts both from the journal.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        _core.Failures.ReportFailure($"{cause.GetType().Name}: {FailureText.Of(cause)}", cause);
        return Directive.Escalate;
    });

    protected override void PostStop()
    {
        _core.CancelRaftTimers();
        _leadership.Stop();
        _core.Diagnostics.Dispose();
        base.PostStop();
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _core.Failures.ReportFailure($"a write to the journal failed: {FailureText.Of(cause)}", cause, ofJournal: true);
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        _core.Failures.ReportFailure($"the journal rejected a write: {FailureText.Of(cause)}", cause, ofJournal: true);
        base.OnPersistRejected(cause, @event, sequenceNr);

        // Akka would keep the actor running with a log that it does not have on disk.
        Context.Stop(Self);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _core.Failures.ReportReplayFailure(_journal.Replay.LastRecord, reason);
        base.OnRecoveryFailure(reason, message);
    }

    /// <summary>Stashes messages after the replay, while the snapshots are opened.</summary>
    private void Opening()
    {
        Command<SnapshotsOpened>(_start.OnSnapshotsOpened);
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus, Sender), _ => _core.IsOpen);
        CommandAny(_ => Stash.Stash());
    }

    /// <summary>Asks the peers what this server promised them, to detect an outdated data directory.</summary>
    private void Asking()
    {
        Command<PeerMessage>(message => _start.OnPeerMessage(message, Sender));
        Command<AskedLongEnough>(_ => _start.OnAskedLongEnough());
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus with { WantedSnapshot = LogIndex.Zero }, Sender));
        Command<MemberProbe>(probe => _status.OnProbe(probe, Sender));
        CommandAny(_ => Stash.Stash());
    }

    private void Follower()
    {
        OnMessage<AppendEntries>();
        OnMessage<InstallSnapshot>();
        OnMessage<RequestVote>();
        OnMessage<PreVote>();
        OnTimer(RaftTimer.Election);
        Always();
    }

    private void PreCandidate()
    {
        OnMessage<PreVoteReply>();
        OnMessage<PreVote>();
        OnMessage<RequestVote>();
        OnMessage<AppendEntries>();
        OnTimer(RaftTimer.Election);
        Always();
    }

    private void Candidate()
    {
        OnMessage<RequestVoteReply>();
        OnMessage<RequestVote>();
        OnMessage<PreVote>();
        OnMessage<AppendEntries>();
        OnTimer(RaftTimer.Election);
        Always();
    }

    private void Leader()
    {
        OnMessage<AppendEntriesReply>();
        OnMessage<InstallSnapshotReply>();
        OnMessage<RequestVote>();
        OnMessage<PreVote>();
        OnTimer(RaftTimer.Heartbeat, RaftTimer.CommitNotice, RaftTimer.Election);
        Always();
    }

    /// <summary>Completes pending work before a stop. Journal confirmations bypass the behavior.</summary>
    private void Finishing()
    {
        Command<EntriesApplied>(OnApplied);
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus, Sender));
        Command<ClientMessage>(message => _clients.RefuseAsStopping(message, Sender));
        Command<WritesTakeTooLong>(_ => _stop.OnWritesTakeTooLong());
        CommandAny(_ => { });
    }

    private void OnMessage<T>()
        where T : RaftMessage => Command<PeerMessage>(OnPeerMessage, peerMessage => peerMessage.Message is T);

    private void OnTimer(params RaftTimer[] timers) => Command<TimerTick>(_core.OnTimer, tick => timers.Contains(tick.Timer));

    private void Always()
    {
        // A message meant for another role is not answered, but its term counts in every role (Raft paper, section 5.1).
        Command<PeerMessage>(OnPeerMessage);
        Command<ConnectionEnded>(_peers.OnConnectionEnded);
        OnTimer(RaftTimer.Reads);
        Command<TimerTick>(_ => { });
        Command<ISnapshotOutcome>(_snapshots.OnOutcome);
        Command<DeleteMessagesSuccess>(_ => _journal.Trimmer.OnTrimmed());
        Command<DeleteMessagesFailure>(_journal.Trimmer.OnNotTrimmed);
        Command<ClientMessage>(message => _clients.RefuseAsStopping(message, Sender), _ => _stop.IsStopping);
        Command<ProposeRequests>(requests => _clients.OnProposals(requests, Sender));
        Command<QueryRequests>(requests => _clients.OnQueries(requests, Sender));
        Command<SubmitRequests>(_ => _clients.Submit());
        Command<TransferRequest>(request => _clients.OnTransfer(request, Sender));
        Command<EntriesApplied>(OnApplied);
        Command<DecideRequest>(request => _clients.OnDecision(request, Sender));
        Command<IMonitorMessage>(_clients.StateMachines.OnMessage);
        Command<TimeEntryDue>(_ => _clients.Time.OnDue());
        Command<GetStatus>(getStatus => _status.OnGetStatus(getStatus, Sender));
        Command<ChangeMembersRequest>(request => _clients.OnMemberChange(request, Sender));
        Command<MemberProbe>(probe => _status.OnProbe(probe, Sender));
        Command<DescribeServer>(asked => Sender.Tell(_core.Describe(asked)));
        Command<DiskMeasured>(_disk.OnMeasured);
        Command<MeasureDisk>(_ => _disk.Measure());
        Command<PrepareToStop>(_ => _stop.Begin());
        Command<TransferEnded>(_ => _stop.FinishWrites());
        Command<MemberProbeAnswer>(_clients.Members.OnProbeAnswer);
        Command<ProbeAgain>(_clients.Members.OnProbeAgain);
        Command<ReviewMembers>(review => _clients.Members.OnReview(review, Sender));
        Command<AskedLongEnough>(_ => _start.AskAgain());
        Command<Terminated>(_ => throw new InvalidOperationException("The state machine's actor has stopped."));
    }

    private void OnPeerMessage(PeerMessage peerMessage) => _peers.OnMessage(peerMessage, Sender);

    private void OnApplied(EntriesApplied applied)
    {
        _stateMachine.Applied(applied.UpTo);
        _core.Step(new Applied(_core.Now, applied.UpTo));
        _clients.NoteApplied(applied);
        _leadership.OnApplied();
        _clients.Time.Update();
        _stop.ReportIfFinished();
    }

    private void BecomeReady()
    {
        Become(Follower);
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
        _start.Start();
        _clients.StateMachines.Start();
        _disk.Measure();
        _journal.Trimmer.Resume(_journal.Replay.FirstRecord);
        Stash.UnstashAll();
    }

    private void ChangeRole(RoleChanged changed)
    {
        _leadership.OnRoleChanged(changed);
        _clients.OnRoleChanged();
        if (_stop.IsFinishing)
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

    private ServerJournal OpenJournal(RaftSettings settings, FailureReporter failures, RaftServerLogger log)
    {
        var port = new JournalPort(
            () => LastSequenceNr,
            (events, written) => PersistAllAsync(events, written),
            (record, written) => PersistAsync(record, written),
            DeleteMessages);
        var identity = new JournalIdentity(settings);
        var extent = new JournalExtent();
        var writer = new JournalWriter(port, extent, _core, () => _stop.ReportIfFinished());
        return new ServerJournal(
            identity,
            new JournalReplay(settings, port, identity, extent, failures),
            writer,
            new JournalTrimmer(port, writer, identity, extent, _core, log));
    }
}

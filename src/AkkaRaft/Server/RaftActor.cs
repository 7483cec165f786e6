using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Rules;
using AkkaRaft.Server.Applying;
using AkkaRaft.Server.Health;
using AkkaRaft.Server.Host;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Persistence;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Requests;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Server;

/// <summary>
/// A Raft server. It turns messages into inputs for the protocol, <see cref="RaftServer"/>, and carries out the resulting effects. No other
/// class steps the protocol: the parts below return inputs. The actor never blocks, so it keeps processing messages during disk writes.
/// </summary>
internal sealed class RaftActor : ReceivePersistentActor, IWithTimers
{
    private readonly ServerContext _server;             // What all parts share: a view of the protocol, the clock and the logger.
    private readonly ProtocolTimers _protocolTimers;    // Schedules election timeouts and heartbeats.
    private readonly ServerJournal _journal;            // Tracks what is being written, and what can be trimmed.
    private readonly DiskMonitor _disk;                 // Notices a full disk before the journal does.
    private readonly PeerTransport _peers;              // Sends messages to other servers, and checks theirs.
    private readonly ReportTransport _reports;          // Carries the members' reports on their state machines.
    private readonly ClientRequestHandler _requests;    // Batches client requests, and holds them until the protocol decides.
    private readonly StateMachineDriver _stateMachine;  // Passes committed entries and queries to the user's code.
    private readonly SnapshotCoordinator _snapshots;    // Takes, sends and stores snapshots.
    private readonly ProblemMonitor _problems;          // Lists lasting problems, and sends clients away from an unhealthy server.
    private readonly StatusReporter _status;            // Reports the server's status.
    private readonly LogReader _logReader;              // Shows the log to operators.
    private readonly LeadershipAnnouncer _leadership;   // Tells the application when this server gains or loses leadership.
    private readonly IReplica? _replica;                // In a region, takes turns with the node's other servers. Otherwise null.
    private readonly ServerStart _start;                // Prepares the protocol after the replay.

    private readonly RaftOptions _options;
    private readonly ServerSetup _setup;
    private RaftRole _behavior = RaftRole.Follower;
    private bool _isFinishing;
    private bool _isReadyToStop;

    public RaftActor(
        ServerSetup setup, StateMachineFactory stateMachines, LeadershipFeed leadership, ServerAvailability availability,
        ServerFailed? lastFailure)
    {
        var settings = setup.Settings;
        PersistenceId = settings.PersistenceId;
        JournalPluginId = settings.JournalPluginId;
        SnapshotPluginId = settings.SnapshotPluginId;
        _options = settings.Protocol;
        _setup = setup;
        _server = new ServerContext(Context, settings.ServerId, Timers)
        {
            Scheduler = setup.Hooks.SchedulerOf(Context.System),
            Logger = new RaftServerLogger(BoundedLog.For(Context), settings, setup.RoutineLogLevel),
            Commands = setup.CommandsAt(Context.System, Context.Parent),
            Diagnostics = new ServerDiagnostics(setup.Metrics, _options.MaxWriteStall) { Certificates = setup.Certificates },
        };
        _protocolTimers = new ProtocolTimers(_server, _options);
        _journal = new ServerJournal(settings, _server, stateMachines.StateFormat, setup.Data)
        {
            Incarnation = setup.Incarnation ?? setup.Hooks.NewId(),
        };
        _journal.OnRestarted(lastFailure);
        _disk = new DiskMonitor(Context.System, settings, setup.Data, _server);
        _leadership = new LeadershipAnnouncer(_server, leadership);

        // In a region, the node's links carry the messages to peers.
        _replica = setup.Replica;
        var directory = _replica?.Attach(_server)
            ?? new PeerDirectory(Context, settings, _server, setup.Discovery, setup.Hooks.Interceptor);
        _peers = new PeerTransport(settings, _server, directory, _journal);

        _reports = new ReportTransport(settings, _server, _peers, stateMachines);
        _requests = new ClientRequestHandler(Context, setup, _server, _peers, stateMachines);

        var props = StateMachineActor.PropsOf(setup, stateMachines, _server.Diagnostics, availability, _server.Commands);
        var machine = Context.ActorOf(props, "state-machine");
        Context.Watch(machine);
        _stateMachine = new StateMachineDriver(machine, settings, _server, directory, stateMachines, _reports, _requests);
        _snapshots = new SnapshotCoordinator(Context, setup, _server, _peers, machine);
        _problems = new ProblemMonitor(setup, _server, directory, _peers.FrameSizes, _stateMachine, availability, Context.System);
        _status = new StatusReporter(
            Context.System, setup, _server, _journal, _disk, _peers, _stateMachine, _snapshots, _problems, lastFailure?.Why);
        _logReader = new LogReader(settings, _server, stateMachines);
        setup.Hooks.Status?.Server = () => _server.IsOpen ? _status.Current() : null;

        var replay = new JournalReplay(settings, _journal, _server);
        _start = new ServerStart(
            Context, settings, setup, _server, _journal, replay, _peers, stateMachines, machine, _snapshots.StoreActor);

        Recover<JournalOwner>(owner => replay.Replay(LastSequenceNr, owner));
        Recover<RaftEvent>(record => replay.Replay(LastSequenceNr, record));
        Recover<RecoveryCompleted>(_ => Enter(_start.OnReplayed(LastSequenceNr)));
        Opening();
    }

    public override string PersistenceId { get; }

    /// <summary>Turns off Akka's snapshot store for the replay. A Raft snapshot is a file that can be sent to a peer in chunks.</summary>
    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    public ITimerScheduler Timers { get; set; } = null!;

    // The roles, as in figure 2 of the Raft paper.

    private void Follower()
    {
        Command<PeerMessage<AppendEntries>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshot>>(OnPeerMessage);
        Command<PeerMessage<PreVote>>(OnPeerMessage);
        Command<PeerMessage<RequestVote>>(OnPeerMessage);
        Command<PeerMessage<TimeoutNow>>(OnPeerMessage);
        Command<PeerMessage<ReadIndexReply>>(OnPeerMessage);
        Command<ElectionTimeout>(OnTimer);
        CommandAny(InEveryRole);
    }

    /// <summary>
    /// The role in which the server asks whether it could win an election, without raising its term (dissertation, section 9.6).
    /// </summary>
    private void PreCandidate()
    {
        Command<PeerMessage<PreVoteReply>>(OnPeerMessage);
        Command<PeerMessage<AppendEntries>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshot>>(OnPeerMessage);
        Command<PeerMessage<PreVote>>(OnPeerMessage);
        Command<PeerMessage<RequestVote>>(OnPeerMessage);
        Command<ElectionTimeout>(OnTimer);
        CommandAny(InEveryRole);
    }

    private void Candidate()
    {
        Command<PeerMessage<RequestVoteReply>>(OnPeerMessage);
        Command<PeerMessage<AppendEntries>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshot>>(OnPeerMessage);
        Command<PeerMessage<PreVote>>(OnPeerMessage);
        Command<PeerMessage<RequestVote>>(OnPeerMessage);
        Command<ElectionTimeout>(OnTimer);
        CommandAny(InEveryRole);
    }

    private void Leader()
    {
        Command<PeerMessage<AppendEntriesReply>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshotReply>>(OnPeerMessage);
        Command<PeerMessage<ReadIndexRequest>>(OnPeerMessage);
        Command<PeerMessage<PreVote>>(OnPeerMessage);
        Command<PeerMessage<RequestVote>>(OnPeerMessage);
        Command<HeartbeatDue>(OnTimer);
        Command<CommitNoticeDue>(OnTimer);

        // A leader uses this timeout to check that it still hears from a quorum.
        Command<ElectionTimeout>(OnTimer);

        // In this term, these would mean that there are two leaders. The protocol then stops the server.
        Command<PeerMessage<AppendEntries>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshot>>(OnPeerMessage);
        CommandAny(InEveryRole);
    }

    /// <summary>Handles the messages for which the current role has no handler of its own.</summary>
    /// <remarks>This is a switch, because <c>Become</c> builds each <c>Command</c> again. A node may hold hundreds of elections.</remarks>
    private void InEveryRole(object message)
    {
        switch (message)
        {
            // From clients.
            case ClientMessage requests:
                OnClientMessage(requests);
                break;
            case AdmissionDue:
                _requests.Admission.OnTick();
                SubmitWaiting();
                break;
            case GetStatus request:
                _status.OnGetStatus(request, Sender);
                break;
            case TakeSnapshotRequest request:
                OnTakeSnapshot(request);
                break;
            case FormClusterRequest request:
                OnFormCluster(request);
                break;
            case ReadLogRequest request:
                OnReadLog(request);
                break;
            case SaltRequest request:
                Sender.Tell(new StatusAnswer(request.Id, _status.Current()) { Salt = _requests.Access.SaltOf(request.User) });
                break;

            // From the state machine, the snapshot store and the journal.
            case Applied applied:
                OnApplied(applied);
                break;
            case QueriesServed served:
                _requests.Admission.OnServed(served.Queries, _server.Now);
                SubmitWaiting();
                break;
            case ApplyThrew or RebuildRequested:
                OnStuck((RaftInput)message);
                break;
            case IMonitorMessage monitored:
                OnMonitorMessage(monitored);
                break;
            case Terminated:
                throw new InvalidOperationException("The state machine's actor has stopped.");
            case ISnapshotOutcome outcome:
                Step(_snapshots.OnOutcome(outcome));
                break;
            case DeleteMessagesSuccess:
                _journal.OnDeleted();
                break;
            case DeleteMessagesFailure failure:
                _journal.OnNotDeleted(failure);
                break;
            case DeletionDue due:
                _journal.OnDeleting();
                DeleteMessages(due.UpTo);
                break;
            case DiskMeasured disk:
                Step(_disk.OnMeasured(disk));
                break;
            case MeasureDisk:
                _disk.Measure();
                break;

            // From peers, and from servers that are about to become peers.
            case PeerMessage received:
                OnOtherPeerMessage(received);
                break;
            case ConnectionEnded ended:
                Step(_peers.OnConnectionEnded(ended));
                break;
            case StatusAnswer answer:
                Step(_requests.Members.OnStatus(answer));
                break;
            case ProbeAgain:
                Step(_requests.Members.Probe());
                break;
            case ReviewMembers review:
                Step(_requests.Members.OnReview(review, Sender));
                break;
            case StartCheckTimeout:
                _start.AskAgain();
                break;

            // From a host that watches the links and the disk.
            case IRegionNews news:
                OnRegionNews(news);
                break;

            // Any other tick belongs to a former role.
            case ReadsTimeout or DeadlineDue:
                OnTimer((TimerTick)message);
                break;
            case TimerTick:
                break;

            // From the supervisor and the dashboard.
            case HostIsStopping:
                Step(new Draining(_server.Now));
                HandOverIfLeader();
                break;
            case PrepareToStop:
                BeginStop();
                break;
            case ReadCore request:
                Sender.Tell(request.Read(_server.Protocol));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // From messages to inputs.

    private void OnPeerMessage(PeerMessage received)
    {
        if (_peers.AcceptsFrom(received, Sender))
        {
            Deliver(received);
        }
    }

    /// <summary>
    /// Handles a peer's message that the current role has no use for. Such a message still counts as contact, and may reveal a newer term.
    /// </summary>
    private void OnOtherPeerMessage(PeerMessage received)
    {
        if (_peers.AcceptsFrom(received, Sender) && _peers.ConcernsEveryRole(received))
        {
            Deliver(received);
        }

        _start.AskIfStarted(received);
    }

    private void Deliver(PeerMessage received)
    {
        _server.Diagnostics.Traces.Begin(received.TraceParent);
        Step(_peers.InputFor(received));
        _server.Diagnostics.Traces.End();
    }

    private void OnTimer(TimerTick tick)
    {
        SubmitGathered();
        if (_protocolTimers.Accept(tick) && _replica?.MustAwaitTurn(tick) != true)
        {
            Step(new TimerElapsed(_server.Now, tick.Timer));
        }
    }

    private void OnRegionNews(IRegionNews message)
    {
        Step(_replica!.Handle(message));
        _start.AskAgain();
    }

    private void OnClientMessage(ClientMessage message)
    {
        Step(_requests.Receive(message, Sender));
        if (_requests.IsBatchComplete && _replica?.Gathers(_requests.CanWait) != true)
        {
            SubmitBatch();
        }

        _requests.Pending.Flush();
        _stateMachine.EndRestIfNeeded();
    }

    private void SubmitGathered()
    {
        if (_replica?.EndGathering() == true)
        {
            SubmitBatch();
        }
    }

    /// <summary>Submits the requests that wait for their admission, if there is room for them now.</summary>
    private void SubmitWaiting()
    {
        if (_requests.Admission.HasWaiting)
        {
            SubmitBatch();
        }

        _requests.Pending.Flush();
    }

    private void SubmitBatch()
    {
        if (_requests.TakeProposals() is { } batch)
        {
            _server.Diagnostics.Traces.Begin(batch.Traces, first: _server.Protocol.LastLogIndex.Next);
            Step(batch.Input);
            _server.Diagnostics.Traces.End(last: _server.Protocol.LastLogIndex);
        }

        ServeQueries();
        Step(_requests.TakeReads());
    }

    private void ServeQueries()
    {
        if (_requests.TakeQueries() is { } queries)
        {
            _stateMachine.Queue.Tell(queries);
        }
    }

    private void OnTakeSnapshot(TakeSnapshotRequest request)
    {
        var rejection = _requests.Access.WhyDenied(request with { Client = Sender });
        if (rejection is null && _snapshots.Lacks(request.Covering))
        {
            Step(new SnapshotRequested(_server.Now));
        }

        // A rejection without a detail is temporary, and the client asks again.
        _status.Answer(request, Sender, rejection?.Detail);
    }

    private void OnReadLog(ReadLogRequest request)
    {
        var rejection = _requests.Access.WhyDenied(request with { Client = Sender });
        _status.Answer(request, Sender, rejection?.Detail, rejection is null ? _logReader.Read(request) : null);
    }

    private void OnFormCluster(FormClusterRequest request)
    {
        var rejection = _requests.Access.WhyDenied(request with { Client = Sender });
        var refusal = rejection?.Detail ?? _start.WhyNotForm(request.Absent);
        if (refusal is null && _server.Protocol.Formation is not null)
        {
            Step(new FormCluster(_server.Now, request.Absent));
        }

        _status.Answer(request, Sender, refusal);
    }

    private void OnStuck(RaftInput input)
    {
        Step(input with { Now = _server.Now });
        _stateMachine.OnStuck();
    }

    private void OnApplied(Applied applied)
    {
        // The batches that were held back come first, so that a snapshot from this step includes them.
        _stateMachine.BeforeApplied(applied);
        Step(applied with { Now = _server.Now });
        Step(_stateMachine.AfterApplied());
        _leadership.AnnounceIfReady();
        _requests.Admission.OnApplied(applied.UpTo, _server.Now);
        SubmitGathered();
        SubmitWaiting();
    }

    /// <summary>Passes a report or a tick to the state machine's driver, and logs the problems that have changed.</summary>
    /// <remarks>A tick arrives each second, so problems need no timer of their own.</remarks>
    private void OnMonitorMessage(IMonitorMessage message)
    {
        Step(_stateMachine.OnMessage(message));
        if (!_isFinishing)
        {
            Step(_snapshots.OnTick());
        }

        var problems = _problems.LogChanges();
        _replica?.ReportProblems(problems);
        _stateMachine.EndRestIfNeeded();
    }

    // From inputs to effects.

    private void Step(IReadOnlyList<RaftInput> inputs)
    {
        for (var i = 0; i < inputs.Count; i++)
        {
            Step(inputs[i]);
        }
    }

    private void Step(RaftInput input)
    {
        IReadOnlyList<RaftEffect> effects;
        try
        {
            effects = _start.Protocol.Step(input, _server.UtcNow);
        }
        catch (InvariantViolationException cause) when (cause.IsLostWrite && _setup.Data is { } directory)
        {
            _server.Refuse(DirectoryBan.Impose(directory, DirectoryBan.HasLostWrites(cause.Message)));
            throw;
        }
        catch (InvariantViolationException cause)
        {
            _server.ReportFailure(cause.Message, cause);
            throw;
        }

        _setup.Hooks.OnStep?.Invoke(input, effects);
        _replica?.ReportIfChanged();
        _start.WriteHistoryOnce();
        _server.Logger.MembersIfChanged(_server.CurrentTerm, _server.Protocol.Configuration);
        for (var i = 0; i < effects.Count; i++)
        {
            CarryOut(effects[i]);
        }

        // The effects only collect their replies, so that each client gets one message.
        _requests.Pending.Flush();
        _problems.UpdateAvailability();
        _stateMachine.EndRestIfNeeded();
        _status.PublishMetricsIfDue();
        ContinueStop();
    }

    private void CarryOut(RaftEffect effect)
    {
        switch (effect)
        {
            case Persist persist:
                Write(persist);
                break;
            case Send send:
                _peers.Send(send.Message);
                break;
            case Apply apply:
                _stateMachine.Apply(apply.Entries, _requests.Pending.Commit(apply));
                break;
            case ApplySkip or RetryEntry or RestoreSnapshot or RebuildState:
                _stateMachine.Queue.Tell(effect);
                break;
            case SendReport send:
                _reports.Send(send.Report);
                break;
            case CommandSkipped skipped:
                _stateMachine.OnSkipped(skipped.Failure);
                break;
            case StateMachineHalted halt:
                _stateMachine.OnHalted(halt);
                break;
            case Serve serve:
                _requests.OnReadAllowed(serve);
                ServeQueries();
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
            case SetTimer timer:
                _protocolTimers.Set(timer.Timer, timer.After);
                break;
            case RoleChanged changed:
                ChangeRole(changed);
                break;
            case TakeSnapshot take:
                _snapshots.Capture(take);
                break;
            case SendSnapshotChunk chunk:
                _snapshots.ReadChunk(chunk);
                break;
            case StoreSnapshotChunk store:
                _snapshots.Store(store);
                break;
            case Compact compact:
                _snapshots.Free(compact);
                Trim(compact);
                break;
            case Joined joined:
                _start.OnJoined(joined);
                break;
            case FormationChanged formation:
                _server.Logger.Waits(_server.CurrentTerm, FormationText.Of(_server.Id, formation.Status, _setup.Settings.Members));
                break;
            case OtherHistoryFound found:
                _server.Logger.OtherHistory(_server.CurrentTerm, found.Other, _server.Protocol.History);
                break;
            default:
                throw new InvariantViolationException($"RaftActor has no handler for the effect {effect.GetType().Name}.");
        }
    }

    private void ChangeRole(RoleChanged changed)
    {
        _server.OnRoleChanged(changed);
        _protocolTimers.OnRoleChanged();
        _leadership.OnRoleChanged(changed);
        _reports.AskForLeaderToken();

        // Become builds all handlers again. A follower that only learns of a new leader can keep its own.
        if (_isFinishing || changed.Role == _behavior)
        {
            return;
        }

        _behavior = changed.Role;
        Become(changed.Role switch
        {
            RaftRole.Follower => Follower,
            RaftRole.PreCandidate => PreCandidate,
            RaftRole.Candidate => Candidate,
            RaftRole.Leader => Leader,
            _ => throw new InvariantViolationException($"There is no role {changed.Role}."),
        });
    }

    // The journal.

    private void Write(Persist persist)
    {
        var write = _journal.BeginWrite(persist);
        PersistAllAsync<object>(persist.Events, record =>
        {
            _journal.OnWritten(write, LastSequenceNr, record);
            if (write.IsComplete)
            {
                Step(new Persisted(_server.Now, persist.Sequence));
            }
        });
    }

    /// <summary>Deletes old records. Persists the trim point first, so that a replay does not mistake the gap for data loss.</summary>
    private void Trim(Compact compact)
    {
        if (_journal.BeginTrim(compact) is not { } trimPoint)
        {
            return;
        }

        PersistAsync(trimPoint, record =>
        {
            _journal.OnTrimPointWritten(LastSequenceNr, record);
            ContinueStop();
        });
    }

    // Starting.

    private void Enter(StartPhase phase)
    {
        switch (phase)
        {
            case StartPhase.OpeningSnapshots:
                Become(Opening);
                break;
            case StartPhase.WritingOwner:
                Become(Opening);
                PersistAsync(_journal.BeginOwnerWrite(trimmedUpTo: 0), OnOwnerWritten);
                break;
            case StartPhase.Asking:
                Become(Asking);
                break;
            case StartPhase.Ready:
                StartProtocol();
                break;
        }
    }

    /// <summary>Stashes messages until the snapshots are open and the journal names its owner.</summary>
    private void Opening()
    {
        Command<SnapshotsOpened>(opened => Enter(_start.OnSnapshotsOpened(opened)));
        Command<GetStatus>(request => _status.OnGetStatus(request, Sender), _ => _server.IsOpen);
        CommandAny(_ => Stash.Stash());
    }

    private void OnOwnerWritten(JournalOwner owner)
    {
        _journal.OnOwnerWritten(LastSequenceNr, owner);
        Enter(_start.AskForPromises());
    }

    /// <summary>Asks the peers which term and index this server last acknowledged, to detect an outdated data directory.</summary>
    private void Asking()
    {
        Command<PeerMessage>(received => Enter(_start.OnPeerMessage(received, Sender)));
        Command<StartCheckTimeout>(_ => StartWithoutAllAnswers());
        Command<GetStatus>(request => _status.OnGetStatus(request, Sender));
        CommandAny(_ => Stash.Stash());
    }

    private void StartWithoutAllAnswers()
    {
        StartProtocol();
        _start.AskAgain();
    }

    private void StartProtocol()
    {
        Become(Follower);
        Step(new Started(_server.Now));
        Step(_replica?.OnStarted() ?? []);
        _peers.Directory.WatchConnections();
        _start.OnStarted();
        _disk.Measure();
        if (_start.HasUnfinishedTrim)
        {
            _journal.BeginDeleting();
        }

        _stateMachine.Start();
        Stash.UnstashAll();
    }

    // Stopping.

    /// <summary>Begins a transfer of leadership if this server leads.</summary>
    /// <remarks>
    /// The server tries only once, or hosts that stop together would pass the leadership around. The stop itself tries again.
    /// </remarks>
    private void HandOverIfLeader()
    {
        if (_server.Protocol.Role == RaftRole.Leader)
        {
            SubmitBatch();
            Step(new TransferLeadership(_server.Now, Request: null, Target: null, Forwarded: true));
        }
    }

    private void BeginStop()
    {
        if (_requests.IsClosed)
        {
            return;
        }

        _server.Logger.StopsOnPurpose(_server.CurrentTerm);
        SubmitBatch();
        _requests.Close();
        Step(new Stopping(_server.Now));
    }

    /// <summary>Waits for pending writes before stopping. Stopping a persistent actor at once would discard its queued writes.</summary>
    private void ContinueStop()
    {
        var phase = _server.Protocol.StopPhase;
        if (phase >= StopPhase.Finishing && !_isFinishing)
        {
            _isFinishing = true;
            Become(Finishing);
        }

        var isOver = phase == StopPhase.TimedOut || (phase == StopPhase.Finished && _journal.PendingWrites == 0);
        if (!isOver || _isReadyToStop)
        {
            return;
        }

        if (phase == StopPhase.TimedOut && _journal.PendingWrites > 0)
        {
            _server.Logger.StopsUnwritten(_server.CurrentTerm, _journal.PendingWrites, _options.MaxWriteStall);
        }
        else if (phase == StopPhase.TimedOut)
        {
            _server.Logger.StopsUnapplied(_server.CurrentTerm, _server.Protocol.LastApplied.Next, _options.MaxWriteStall);
        }

        _isReadyToStop = true;
        Context.Parent.Tell(new ReadyToStop());
    }

    /// <summary>Completes pending work before stopping. Write confirmations need no handler: Akka.Persistence processes them.</summary>
    private void Finishing()
    {
        Command<Applied>(OnApplied);
        Command<RaftInput>(OnStuck, input => input is ApplyThrew or RebuildRequested);
        Command<PeerMessage>(OnPeerMessage);
        Command<ReportMessage>(OnMonitorMessage);
        Command<DeadlineDue>(OnTimer);
        Command<GetStatus>(request => _status.OnGetStatus(request, Sender));
        Command<ServerRequest>(request => _status.Answer(request, Sender, "it is stopping"));
        Command<ClientMessage>(OnClientMessage);
        CommandAny(_ => { });
    }

    protected override void PostStop()
    {
        // The state machine's actor has stopped by now, so its mark is final.
        foreach (var report in _isFinishing ? _server.Protocol.LastReports(_setup.Mark.Current) : [])
        {
            _reports.Send(report);
        }

        _replica?.Detach();
        _setup.Hooks.Status?.Server = null;
        _protocolTimers.CancelAll();
        _leadership.End();
        _server.Diagnostics.Dispose();
        base.PostStop();
    }

    // Failures. The supervisor restarts the server from its journal.

    /// <summary>The logger to which Akka.Persistence reports the journal's failures.</summary>
    protected override ILoggingAdapter Log => BoundedLog.For(Context);

    /// <summary>Reports the failure of a child and escalates it, so that the server stops too.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        _server.ReportFailure($"{cause.GetType().Name}: {FailureText.Of(cause)}", cause);
        return Directive.Escalate;
    });

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _server.ReportFailure($"a write to the journal failed: {FailureText.Of(cause)}", cause, ofJournal: true);
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        _server.ReportFailure($"the journal rejected a write: {FailureText.Of(cause)}", cause, ofJournal: true);
        base.OnPersistRejected(cause, @event, sequenceNr);

        // Akka does not stop the actor after a rejected write. Stop it here, because its state no longer matches the journal.
        Context.Stop(Self);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _start.OnReplayFailed(reason);
        base.OnRecoveryFailure(reason, message);
    }
}

/// <summary>Tells the server to hand over its leadership, finish its writes, and then send <see cref="ReadyToStop"/>.</summary>
internal sealed record PrepareToStop;

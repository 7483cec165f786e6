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
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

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
    private readonly RequestBatch _batch;               // Checks and collects the requests of clients.
    private readonly AccessControl _access;             // Checks what a client may do.
    private readonly LeaderWrites _writes;              // On a leader, admits and validates writes.
    private readonly MemberChanges _members;            // On a leader, probes new members.
    private readonly RequestForwarder _forwarder;       // In the other roles, forwards or rejects writes.
    private readonly ClientReads _reads;                // Takes queries through the protocol and the admission.
    private readonly PendingRequests _pending;          // Follows each request from its arrival to its answer.
    private readonly StateMachineDriver _stateMachine;  // Passes committed entries and queries to the user's code.
    private readonly SnapshotCoordinator _snapshots;    // Takes, sends and stores snapshots.
    private readonly ProblemMonitor _problems;          // Lists lasting problems, and sends clients away from an unhealthy server.
    private readonly StatusReporter _status;            // Reports the server's status.
    private readonly OperatorRequests _operator;        // Answers the requests for this particular server.
    private readonly LeadershipAnnouncer _leadership;   // Tells the application when this server gains or loses leadership.
    private readonly IReplica? _replica;                // Null, unless this is one of the many servers on a region's node.
    private readonly ServerStart _start;                // Prepares the protocol after the replay.

    private readonly ProtocolOptions _options;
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
        _peers = new PeerTransport(settings, _server, directory, _journal, setup.Data);

        _reports = new ReportTransport(settings, _server, _peers, stateMachines);
        _pending = new PendingRequests(setup, _server, directory);
        var gate = new RequestGate(Context.System, setup, stateMachines);
        _access = new AccessControl(
            _server, stateMachines, _pending, gate, Exposure.Of(Context.System), ClientPermissions.Of(Context.System), _replica);
        _reads = new ClientReads(settings, _server, _pending, _access);
        _batch = new RequestBatch(Context, settings, _server, _peers.Filter, _pending, _access, _reads);
        _members = new MemberChanges(Context, setup, _server, directory, _pending);
        _writes = new LeaderWrites(setup, _server, stateMachines, _pending, _access, _members, _reads);
        _forwarder = new RequestForwarder(settings, _server, directory, _pending);

        var props = StateMachineActor.PropsOf(setup, stateMachines, _server.Diagnostics, availability, _server.Commands);
        var machine = Context.ActorOf(props, "state-machine");
        Context.Watch(machine);
        _stateMachine = new StateMachineDriver(machine, settings, _server, stateMachines, _reports);
        _snapshots = new SnapshotCoordinator(Context, setup, _server, _peers, machine);
        _problems = new ProblemMonitor(setup, _server, _peers, _stateMachine, availability, Context.System);
        _status = new StatusReporter(
            Context.System, setup, _server, _journal, _disk, _peers, _stateMachine, _snapshots, _problems, lastFailure?.Why);
        _operator = new OperatorRequests(_server, _access, _status, new LogReader(settings, _server, stateMachines), _snapshots);
        setup.Hooks.Status?.Server = () => _server.IsOpen ? _status.Current() : null;
        setup.Hooks.Status?.DurableIndex = () => _server.IsOpen ? _server.Protocol.DurableIndex : LogIndex.Zero;

        var replay = new JournalReplay(settings, _journal, _server);
        _start = new ServerStart(
            Context, settings, setup, _server, _journal, replay, _peers, stateMachines, machine, _snapshots.StoreActor);

        Recover<JournalOwner>(owner => replay.Replay(LastSequenceNr, owner));
        Recover<RaftEvent>(record => replay.Replay(LastSequenceNr, record));
        Recover<FormerRecord>(_ => replay.RefuseUnmigrated(LastSequenceNr));
        Recover<RecoveryCompleted>(_ => Enter(_start.OnReplayed(LastSequenceNr)));
        Opening();
    }

    public override string PersistenceId { get; }

    /// <summary>Turns off Akka's snapshot store for the replay. A Raft snapshot is a file that can be sent to a peer in chunks.</summary>
    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    public ITimerScheduler Timers { get; set; } = null!;

    // The roles. Each lists the messages that it handles. The rules for them, from the Raft paper's figure 2, are in AkkaRaft.Core/Roles.

    private void Follower()
    {
        Command<PeerMessage<AppendEntries>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshot>>(OnPeerMessage);
        Command<PeerMessage<PreVote>>(OnPeerMessage);
        Command<PeerMessage<RequestVote>>(OnPeerMessage);
        Command<PeerMessage<TimeoutNow>>(OnPeerMessage);
        Command<PeerMessage<ReadIndexReply>>(OnPeerMessage);
        Command<ElectionTimeout>(OnTimer);
        Command<ClientMessage>(ForwardWrites);
        Command<PrepareToStop>(_ => ForwardAndStop());
        InEveryRole();
    }

    /// <summary>
    /// A pre-candidate has this behavior too. It asks whether it could win, without raising its term (dissertation, section 9.6).
    /// </summary>
    private void Candidate()
    {
        Command<PeerMessage<PreVoteReply>>(OnPeerMessage);
        Command<PeerMessage<RequestVoteReply>>(OnPeerMessage);
        Command<PeerMessage<AppendEntries>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshot>>(OnPeerMessage);
        Command<PeerMessage<PreVote>>(OnPeerMessage);
        Command<PeerMessage<RequestVote>>(OnPeerMessage);
        Command<ElectionTimeout>(OnTimer);
        Command<ClientMessage>(RejectWrites);
        InEveryRole();
    }

    private void Leader()
    {
        Command<PeerMessage<AppendEntriesReply>>(OnPeerMessage);
        Command<PeerMessage<InstallSnapshotReply>>(OnPeerMessage);
        Command<PeerMessage<ReadIndexRequest>>(OnPeerMessage);
        Command<PeerMessage<PreVote>>(OnPeerMessage);
        Command<PeerMessage<RequestVote>>(OnPeerMessage);
        Command<PeerMessage<AppendEntries>>(OnPeerMessage);     // In this term, these two would mean that there are two leaders.
        Command<PeerMessage<InstallSnapshot>>(OnPeerMessage);   // The protocol then stops the server.
        Command<HeartbeatDue>(OnTimer);
        Command<CommitNoticeDue>(OnTimer);
        Command<ElectionTimeout>(OnTimer);                      // A leader checks that it still hears from a quorum.
        Command<ClientMessage>(AdmitWrites);
        Command<IMembershipMessage>(message => Step(_members.Handle(message, Sender)));
        Command<HostIsStopping>(_ => HandOver());
        Command<PrepareToStop>(_ => SubmitAndStop());
        InEveryRole();
    }

    /// <summary>Handles the messages for which the current role has no handler of its own.</summary>
    private void InEveryRole()
    {
        Command<PeerMessage<StartAcknowledged>>(OnStartAcknowledged);
        Command<PeerMessage>(OnOtherPeerMessage);
        Command<TimerTick>(OnOtherTimer);
        Command<RaftInput>(OnStateMachineInput, IsFromStateMachine);
        Command<IMonitorMessage>(OnMonitorMessage);
        Command<IProblemReport>(OnProblemReport);
        Command<BackupRefused>(refused => _snapshots.Refused.OnFound(refused.Refusal));
        Command<CommandCausedRebuild>(_writes.FailingCallers.OnRebuilt);
        Command<IAdmissionMessage>(OnAdmissionMessage);
        Command<ServerRequest>(request => Step(_operator.Handle(request, Sender)));
        Command<ISnapshotOutcome>(outcome => Step(_snapshots.Handle(outcome)));
        Command<IDiskMessage>(message => Step(_disk.Handle(message)));
        Command<object>(OnDeletionMessage, message => message is DeletionDue or DeleteMessagesSuccess or DeleteMessagesFailure);
        Command<ConnectionEnded>(ended => Step(_peers.OnConnectionEnded(ended)));
        Command<IRegionNews>(OnRegionNews);
        Command<IMembershipMessage>(_ => { });                  // Only a leader changes the members.
        Command<StartCheckTimeout>(_ => _start.AskAgain());
        Command<HostIsStopping>(_ => Step(new Draining(_server.Now)));
        Command<PrepareToStop>(_ => BeginStop());
        Command<ReadCore>(request => Sender.Tell(request.Read(_server.Protocol)));
        Command<Terminated>(_ => ThrowStateMachineStopped());
    }

    // What each role does with clients. Only writes differ: the protocol decides which reads need the leader. A batch stays open while
    // more requests are in the mailbox, even if the role changes meanwhile.

    private void ForwardWrites(ClientMessage message)
    {
        _batch.Add(message, Sender);
        if (_batch.IsComplete)
        {
            _forwarder.Forward(_batch.TakeWrites());
            SubmitReads();
        }

        AfterRequests();
    }

    private void RejectWrites(ClientMessage message)
    {
        _batch.Add(message, Sender);
        if (_batch.IsComplete)
        {
            _forwarder.Reject(_batch.TakeWrites());
            SubmitReads();
        }

        AfterRequests();
    }

    private void AdmitWrites(ClientMessage message)
    {
        _batch.Add(message, Sender);

        // In a region, a leader may wait for more commands.
        if (_batch.IsComplete && _replica?.Gathers(_batch.CanWait) != true)
        {
            SubmitBatch();
        }

        AfterRequests();
    }

    private void SubmitBatch()
    {
        Step(_writes.Add(_batch.TakeWrites()));
        SubmitAdmitted();
        SubmitReads();
    }

    /// <summary>Submits the batch for which a region's leader has awaited more commands.</summary>
    private void SubmitGathered()
    {
        if (_replica?.EndGathering() == true)
        {
            SubmitBatch();
            Flush();
        }
    }

    /// <summary>Submits the requests that the admission now has room for. Only on a leader are there commands among them.</summary>
    private void SubmitAdmitted()
    {
        if (_writes.TakeProposals() is { } batch)
        {
            _server.Diagnostics.Traces.Begin(batch.Traces, first: _server.Protocol.LastLogIndex.Next);
            Step(batch.Input);
            _server.Diagnostics.Traces.End(last: _server.Protocol.LastLogIndex);
        }

        ServeQueries();
    }

    private void SubmitWaiting()
    {
        Step(_pending.ReportOverdue());
        if (_pending.HasQueued)
        {
            SubmitAdmitted();
            SubmitReads();
        }

        Flush();
    }

    private void SubmitReads() => Step(_reads.TakeReads());

    private void ServeQueries()
    {
        if (_reads.TakeQueries() is { } queries)
        {
            _stateMachine.Tell(queries);
        }
    }

    private void AfterRequests()
    {
        Flush();
        _stateMachine.EndRestIfNeeded();
    }

    private void Flush()
    {
        _pending.Flush();
        _forwarder.Flush();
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

    private void OnStartAcknowledged(PeerMessage received)
    {
        _peers.AcceptsFrom(received, Sender);
        Step(_peers.StartCheck.TakeAnswers(_server.Now));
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

        // In a region, the groups of a node take turns to campaign.
        if (_protocolTimers.Accept(tick) && _replica?.MustAwaitTurn(tick) != true)
        {
            Step(new TimerElapsed(_server.Now, tick.Timer));
        }
    }

    /// <summary>Handles the timers that all roles have. Any other tick belongs to a former role.</summary>
    private void OnOtherTimer(TimerTick tick)
    {
        if (tick is ReadsTimeout or DeadlineDue)
        {
            OnTimer(tick);
        }
    }

    /// <summary>Only these inputs arrive as messages. Any other would bypass the checks of the part that creates it.</summary>
    private static bool IsFromStateMachine(RaftInput input) => input is Applied or ApplyThrew or RebuildRequested or StateDigested;

    private void OnStateMachineInput(RaftInput input)
    {
        if (input is Applied applied)
        {
            OnApplied(applied);
            return;
        }

        if (input is StateDigested digested)
        {
            _stateMachine.OnDigested(digested);
        }

        Step(input with { Now = _server.Now });
        _stateMachine.PublishGauges();
    }

    private void OnApplied(Applied applied)
    {
        _stateMachine.BeforeApplied(applied);
        Step(applied with { Now = _server.Now });
        _stateMachine.PublishGauges();
        Step(_access.CatchUp());
        _leadership.AnnounceIfReady();
        SubmitGathered();
        SubmitWaiting();
    }

    /// <summary>Passes a report or a tick to the state machine's driver, and logs the problems that have changed.</summary>
    /// <remarks>A tick arrives each second, so problems need no timer of their own.</remarks>
    private void OnMonitorMessage(IMonitorMessage message)
    {
        Step(_stateMachine.Handle(message));
        if (!_isFinishing)
        {
            Step(_access.CatchUp());
            Step(_snapshots.OnTick());
        }

        ReportProblems();
        _setup.Data?.Promises.SaveInBackground();
        _stateMachine.EndRestIfNeeded();
    }

    private void OnProblemReport(IProblemReport report)
    {
        _problems.Handle(report);
        ReportProblems();
    }

    private void ReportProblems()
    {
        var problems = _problems.LogChanges();
        _replica?.ReportProblems(problems);  // A region judges its node by all its replicas.
    }

    private void OnAdmissionMessage(IAdmissionMessage message)
    {
        _pending.Handle(message);
        SubmitWaiting();
    }

    /// <summary>Passes on what a region's node knows. A new link may lead to a peer that the start check still needs.</summary>
    private void OnRegionNews(IRegionNews message)
    {
        Step(_replica!.Handle(message));
        _start.AskUnanswered();
    }

    private static void ThrowStateMachineStopped() => throw new InvalidOperationException("The state machine's actor has stopped.");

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
        var effects = StepProtocol(input);

        // A region's node must know of a change before the peers do.
        _replica?.ReportIfChanged();
        for (var i = 0; i < effects.Count; i++)
        {
            CarryOut(effects[i]);
        }

        AfterStep();
    }

    private IReadOnlyList<RaftEffect> StepProtocol(RaftInput input)
    {
        try
        {
            var effects = _start.Protocol.Step(input, _server.UtcNow, _protocolTimers.PauseBefore(input));
            _setup.Hooks.OnStep?.Invoke(input, effects);
            return effects;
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
    }

    /// <summary>Lets the parts catch up with the protocol's state.</summary>
    private void AfterStep()
    {
        // The effects only collect their replies, so that each client gets one message.
        Flush();
        _start.UpdateDirectory();
        _server.Logger.MembersIfChanged(_server.CurrentTerm, _server.Protocol.Configuration);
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
                _pending.OnCommitted(apply);
                _stateMachine.Apply(apply);
                break;
            case ApplySkip or RetryEntry:
                _stateMachine.Tell(effect);
                break;
            case RestoreSnapshot restore:
                _stateMachine.Restore(restore);
                break;
            case RebuildState rebuild:
                _stateMachine.Rebuild(rebuild);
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
                _reads.OnReadAllowed(serve);
                ServeQueries();
                break;
            case Reply reply:
                _pending.OnFailed(reply);
                break;
            case Done done:
                _pending.OnDone(done);
                break;
            case Forward forward:
                _forwarder.Forward(forward);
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
                _server.Logger.Waits(_server.CurrentTerm, _setup.WithPaths(formation.Status));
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
        var behavior = changed.Role == RaftRole.PreCandidate ? RaftRole.Candidate : changed.Role;
        if (_isFinishing || behavior == _behavior)
        {
            return;
        }

        // This runs among the effects of a step, and must not step the protocol again. So a former leader's queued writes go into the
        // next batch, which the new behavior handles.
        if (_behavior == RaftRole.Leader)
        {
            _batch.PutBack(_writes.StepDown());
        }

        _behavior = behavior;
        Become(behavior switch
        {
            RaftRole.Follower => Follower,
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

    /// <summary>Deletes the trimmed records, a few at a time. Akka's answers to a deletion have no marker interface.</summary>
    private void OnDeletionMessage(object message)
    {
        switch (message)
        {
            case DeletionDue due:
                _journal.OnDeleting();
                DeleteMessages(due.UpTo);
                break;
            case DeleteMessagesSuccess:
                _journal.OnDeleted();
                break;
            case DeleteMessagesFailure failure:
                _journal.OnNotDeleted(failure);
                break;
        }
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
        Command<SnapshotsOpened>(opened =>
        {
            Enter(_start.OnSnapshotsOpened(opened));
            _snapshots.Refused.OnFound(opened.RefusedSnapshot);
        });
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
        Command<StartCheckTimeout>(_ => StartProtocol());
        Command<GetStatus>(request => _status.OnGetStatus(request, Sender));
        CommandAny(_ => Stash.Stash());
    }

    private void StartProtocol()
    {
        Become(Follower);
        Step(_start.FirstInputs());
        Step(_replica?.OnStarted() ?? []);  // A region chooses the first members itself.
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

    /// <summary>Transfers the leadership, because the host has begun to stop.</summary>
    /// <remarks>
    /// The server tries only once, or hosts that stop together would pass the leadership around. The stop itself tries again.
    /// </remarks>
    private void HandOver()
    {
        SubmitBatch();
        Step(new Draining(_server.Now));
        Step(new TransferLeadership(_server.Now, Request: null, Target: null, Forwarded: true));
    }

    private void SubmitAndStop()
    {
        SubmitBatch();
        BeginStop();
    }

    private void ForwardAndStop()
    {
        _forwarder.Forward(_batch.TakeWrites());
        BeginStop();
    }

    private void BeginStop()
    {
        if (_server.Protocol.StopPhase != StopPhase.None)
        {
            return;
        }

        _server.Logger.StopsOnPurpose(_server.CurrentTerm);
        SubmitReads();
        Step(new Stopping(_server.Now));
    }

    /// <summary>Waits for pending writes before stopping. Stopping a persistent actor at once would discard its queued writes.</summary>
    private void ContinueStop()
    {
        var phase = _server.Protocol.StopPhase;

        // A leader serves while it records its digest, so that writes wait only for the transfer. The only voter has no successor.
        var mayServe = phase == StopPhase.Recording && _server.Protocol.Configuration.Voters.Length > 1
            && _server.Protocol.Leader == _server.Id;
        var isClosing = phase != StopPhase.None && !mayServe;
        if (isClosing && !_batch.IsClosed)
        {
            _batch.Close();
            Flush();
        }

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
        else if (_server.Protocol.StopsWithoutSnapshot)
        {
            _server.Logger.StopsWithoutSnapshot(_server.CurrentTerm, _server.SnapshotIndex);
        }

        _isReadyToStop = true;
        Context.Parent.Tell(new ReadyToStop());
    }

    /// <summary>Completes pending work before stopping. Write confirmations need no handler: Akka.Persistence processes them.</summary>
    private void Finishing()
    {
        Command<RaftInput>(OnStateMachineInput, IsFromStateMachine);
        Command<PeerMessage>(OnPeerMessage);
        Command<ReportMessage>(OnMonitorMessage);
        Command<RequestsServed>(OnAdmissionMessage);
        Command<ISnapshotOutcome>(outcome => Step(_snapshots.Handle(outcome)));
        Command<DeadlineDue>(OnTimer);
        Command<GetStatus>(request => _status.OnGetStatus(request, Sender));
        Command<ServerRequest>(request => _status.Answer(request, Sender, "it is stopping"));
        Command<ClientMessage>(RejectWrites);
        CommandAny(_ => { });
    }

    protected override void PostStop()
    {
        // The state machine's actor has stopped by now, so its mark is final.
        foreach (var report in _isFinishing ? _server.Protocol.LastReports(_setup.Mark.Current) : [])
        {
            _reports.Send(report);
        }

        _replica?.Detach();  // A region's node stops sending to this actor.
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

/// <summary>Tells the server to hand over its leadership, finish its writes, take a snapshot, and then send <see cref="ReadyToStop"/>.</summary>
internal sealed record PrepareToStop;

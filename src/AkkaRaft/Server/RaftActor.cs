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
/// A Raft server. It turns messages into inputs for the protocol, <see cref="RaftServer"/>, and carries out the resulting effects with its
/// <see cref="ServerParts"/>. No other class steps the protocol. The actor never blocks, so it handles messages during disk writes.
/// </summary>
internal sealed class RaftActor : ReceivePersistentActor, IWithTimers, IProtocolStepper
{
    private readonly ServerSetup _setup;
    private readonly ServerContext _server;     // What all parts share: a view of the protocol, the clock and the logger.
    private readonly ServerParts _parts;
    private readonly ServerAvailability _availability;
    private readonly IReplica? _replica;        // Null, unless this is one of the many servers on a region's node.
    private RaftRole _behavior = RaftRole.Follower;
    private bool _isFinishing;

    public RaftActor(
        ServerSetup setup, StateMachineFactory stateMachines, LeadershipFeed leadership, ServerAvailability availability,
        ServerFailed? lastFailure)
    {
        var settings = setup.Settings;
        PersistenceId = settings.PersistenceId;
        JournalPluginId = settings.JournalPluginId;
        SnapshotPluginId = settings.SnapshotPluginId;
        _setup = setup;
        _availability = availability;
        _replica = setup.Replica;
        var logger = new RaftServerLogger(BoundedLog.For(Context), settings, setup.RoutineLogLevel);
        _server = new ServerContext(Context, settings.ServerId, Timers)
        {
            Scheduler = setup.Hooks.SchedulerOf(Context.System),
            Logger = logger,
            Decisions = logger.IsDebugEnabled ? new DecisionLog(logger, Context.System.Scheduler) : null,
            Commands = setup.CommandsAt(Context.System, Context.Parent),
            Diagnostics = new ServerDiagnostics(setup.Metrics, settings.Protocol.MaxWriteStall) { Certificates = setup.Certificates },
        };
        _parts = new ServerParts(Context, this, this, _server, setup, stateMachines, leadership, availability, lastFailure);
        setup.Hooks.Status?.Server = () => _server.IsOpen ? _parts.Status.Current() : null;
        setup.Hooks.Status?.DurableIndex = () => _server.IsOpen ? _server.Protocol.DurableIndex : LogIndex.Zero;

        Recover<JournalOwner>(owner => _parts.Replay.Replay(LastSequenceNr, owner));
        Recover<RaftEvent>(record => _parts.Replay.Replay(LastSequenceNr, record));
        Recover<FormerRecord>(_ => _parts.Replay.RefuseUnmigrated(LastSequenceNr));
        Recover<RecoveryCompleted>(_ => OnReplayed());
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
        Command<PrepareToStop>(_ => _parts.Stop.ForwardAndBegin());
        InEveryRole();
    }

    /// <summary>
    /// A pre-candidate has this behavior too. It asks whether it could win, without raising its term (dissertation, section 9.6).
    /// Both reject writes instead of holding them. They may be cut off, and a rejection lets the client try another server at once.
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
        Command<IMembershipMessage>(message => Step(_parts.Members.Handle(message, Sender)));
        Command<HostIsStopping>(_ => _parts.Stop.HandOver());
        Command<PrepareToStop>(_ => _parts.Stop.SubmitAndBegin());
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
        Command<ArchiveWritten>(OnArchiveWritten);
        Command<BackupRefused>(refused => _parts.Snapshots.Refused.OnFound(refused.Refusal));
        Command<CommandCausedRebuild>(_parts.Writes.FailingCallers.OnRebuilt);
        Command<IAdmissionMessage>(OnAdmissionMessage);
        Command<ServerRequest>(request => Step(_parts.Operator.Handle(request, Sender)));
        Command<ISnapshotOutcome>(outcome => Step(_parts.Snapshots.Handle(outcome)));
        Command<IDiskMessage>(message => Step(_parts.Disk.Handle(message)));
        Command<object>(_parts.Writer.OnDeletionMessage, JournalWriter.IsDeletionMessage);
        Command<ConnectionEnded>(ended => Step(_parts.Peers.OnConnectionEnded(ended)));
        Command<IRegionNews>(OnRegionNews);
        Command<IMembershipMessage>(_ => { });                  // Only a leader changes the members.
        Command<StartCheckTimeout>(_ => _parts.Start.AskAgain());
        Command<HostIsStopping>(_ => Step(new Draining(_server.Now)));
        Command<PrepareToStop>(_ => _parts.Stop.Begin());
        Command<ReadCore>(request => Sender.Tell(request.Read(_server.Protocol)));
        Command<Terminated>(_ => ThrowStateMachineStopped());
    }

    // What each role does with clients. Only writes differ: the protocol decides which reads need the leader.

    private void ForwardWrites(ClientMessage message) => _parts.Requests.Forward(message, Sender);

    private void RejectWrites(ClientMessage message) => _parts.Requests.Reject(message, Sender);

    private void AdmitWrites(ClientMessage message) => _parts.Requests.Admit(message, Sender);

    // From messages to inputs.

    private void OnPeerMessage(PeerMessage received)
    {
        if (_parts.Peers.AcceptsFrom(received, Sender))
        {
            Deliver(received);
        }
    }

    /// <summary>
    /// Handles a peer's message that the current role has no use for. Such a message still counts as contact, and may reveal a newer term.
    /// </summary>
    private void OnOtherPeerMessage(PeerMessage received)
    {
        if (_parts.Peers.AcceptsFrom(received, Sender) && _parts.Peers.ConcernsEveryRole(received))
        {
            Deliver(received);
        }

        _parts.Start.AskIfStarted(received);
    }

    private void OnStartAcknowledged(PeerMessage received)
    {
        _parts.Peers.AcceptsFrom(received, Sender);
        Step(_parts.Peers.StartCheck.TakeAnswers(_server.Now));
    }

    private void Deliver(PeerMessage received)
    {
        _server.Diagnostics.Traces.Begin(received.TraceParent);
        Step(_parts.Peers.InputFor(received));
        _server.Diagnostics.Traces.End();
    }

    private void OnTimer(TimerTick tick)
    {
        _parts.Requests.SubmitGathered();

        // In a region, the groups of a node take turns to campaign.
        if (_parts.Timers.Accept(tick) && _replica?.MustAwaitTurn(tick) != true)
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
            _parts.StateMachine.OnDigested(digested);
        }

        Step(input with { Now = _server.Now });
        _parts.StateMachine.PublishGauges();
    }

    private void OnApplied(Applied applied)
    {
        _parts.StateMachine.BeforeApplied(applied);
        Step(applied with { Now = _server.Now });
        _parts.StateMachine.PublishGauges();
        Step(_parts.Access.CatchUp());
        _parts.Leadership.AnnounceIfReady();
        _parts.Requests.SubmitGathered();
        _parts.Requests.SubmitWaiting();
    }

    /// <summary>Passes a report or a tick to the state machine's driver, and logs the problems that have changed.</summary>
    /// <remarks>A tick arrives each second, so problems need no timer of their own.</remarks>
    private void OnMonitorMessage(IMonitorMessage message)
    {
        Step(_parts.StateMachine.Handle(message));
        if (!_isFinishing)
        {
            Step(_parts.Access.CatchUp());
            Step(_parts.Snapshots.OnTick());
            _parts.Archive?.OnTick();
        }

        ReportProblems();
        _setup.Data?.Promises.SaveInBackground();
        _parts.StateMachine.EndRestIfNeeded();
    }

    private void OnProblemReport(IProblemReport report)
    {
        _parts.Problems.Handle(report);
        ReportProblems();
    }

    private void OnArchiveWritten(ArchiveWritten written)
    {
        _parts.Archive!.OnWritten(written);
        ContinueStop();
    }

    private void ReportProblems()
    {
        var problems = _parts.Problems.LogChanges();
        _replica?.ReportProblems(problems);  // A region judges its node by all its replicas.
    }

    private void OnAdmissionMessage(IAdmissionMessage message)
    {
        _parts.Pending.Handle(message);
        _parts.Requests.SubmitWaiting();
    }

    /// <summary>Passes on what a region's node knows. A new link may lead to a peer that the start check still needs.</summary>
    private void OnRegionNews(IRegionNews message)
    {
        Step(_replica!.Handle(message));
        _parts.Start.AskUnanswered();
    }

    private static void ThrowStateMachineStopped() => throw new InvalidOperationException("The state machine's actor has stopped.");

    // From inputs to effects.

    public void Step(IReadOnlyList<RaftInput> inputs)
    {
        for (var i = 0; i < inputs.Count; i++)
        {
            Step(inputs[i]);
        }
    }

    public void Step(RaftInput input)
    {
        var effects = StepProtocol(input);

        // A region's node must know of a change before the peers do.
        _replica?.ReportIfChanged();
        _availability.OnStep(_server.Protocol);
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
            var effects = _parts.Start.Protocol.Step(input, _server.UtcNow, _parts.Timers.PauseBefore(input));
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
        _parts.Requests.Flush();
        _parts.Start.UpdateDirectory();
        _parts.Archive?.Collect();
        _server.Logger.MembersIfChanged(_server.CurrentTerm, _server.Protocol.Configuration);
        _server.LogHeldCommit();
        _parts.Problems.UpdateAvailability();
        _parts.StateMachine.EndRestIfNeeded();
        _parts.Status.PublishMetricsIfDue();
        ContinueStop();
    }

    private void CarryOut(RaftEffect effect)
    {
        switch (effect)
        {
            case Persist persist:
                _parts.Writer.Write(persist);
                break;
            case Send send:
                _parts.Peers.Send(send.Message);
                break;
            case Apply apply:
                _parts.Pending.OnCommitted(apply);
                _parts.StateMachine.Apply(apply);
                break;
            case ApplySkip or RetryEntry:
                _parts.StateMachine.Tell(effect);
                break;
            case RestoreSnapshot restore:
                _parts.StateMachine.Restore(restore);
                break;
            case RebuildState rebuild:
                _parts.StateMachine.Rebuild(rebuild);
                break;
            case SendReport send:
                _parts.Reports.Send(send.Report);
                break;
            case CommandSkipped skipped:
                _parts.StateMachine.OnSkipped(skipped.Failure);
                break;
            case StateMachineHalted halt:
                _parts.StateMachine.OnHalted(halt);
                break;
            case Serve serve:
                _parts.Requests.OnReadAllowed(serve);
                break;
            case Reply reply:
                _parts.Pending.OnFailed(reply);
                break;
            case Done done:
                _parts.Pending.OnDone(done);
                break;
            case Forward forward:
                _parts.Requests.Forward(forward);
                break;
            case SetTimer timer:
                _parts.Timers.Set(timer.Timer, timer.After);
                break;
            case RoleChanged changed:
                ChangeRole(changed);
                break;
            case TakeSnapshot take:
                _parts.Snapshots.Capture(take);
                break;
            case SendSnapshotChunk chunk:
                _parts.Snapshots.ReadChunk(chunk);
                break;
            case StoreSnapshotChunk store:
                _parts.Snapshots.Store(store);
                break;
            case Compact compact:
                _parts.Snapshots.Free(compact);
                _parts.Writer.Trim(_parts.Archive?.Limit(compact) ?? compact, whenWritten: ContinueStop);
                break;
            case Joined joined:
                _parts.Start.OnJoined(joined);
                _parts.Archive?.OnJoined(joined);
                break;
            case FormationChanged formation:
                _server.Logger.Waits(_server.CurrentTerm, _setup.WithPaths(formation.Status));
                break;
            case OtherHistoryFound found:
                _server.Logger.OtherHistory(_server.CurrentTerm, found.Other, _server.Protocol.History);
                break;
            case Explanation explanation:
                _server.Decisions?.Add(explanation);
                break;
            case CommitAdvanced commit:
                _server.Decisions?.Add(commit);
                break;
            default:
                throw new InvariantViolationException($"RaftActor has no handler for the effect {effect.GetType().Name}.");
        }
    }

    private void ChangeRole(RoleChanged changed)
    {
        _server.OnRoleChanged(changed);
        _parts.Timers.OnRoleChanged();
        _parts.Leadership.OnRoleChanged(changed);
        _parts.Reports.AskForLeaderToken();

        // Become builds all handlers again. A follower that only learns of a new leader can keep its own.
        var behavior = changed.Role == RaftRole.PreCandidate ? RaftRole.Candidate : changed.Role;
        if (_isFinishing || behavior == _behavior)
        {
            return;
        }

        if (_behavior == RaftRole.Leader)
        {
            _parts.Requests.StepDown();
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

    // Starting.

    private void OnReplayed()
    {
        _parts.Archive?.OnReplayed(_parts.Replay.State);
        Enter(_parts.Start.OnReplayed(LastSequenceNr));
    }

    private void Enter(StartPhase phase)
    {
        switch (phase)
        {
            case StartPhase.OpeningSnapshots:
                Become(Opening);
                break;
            case StartPhase.WritingOwner:
                Become(Opening);
                _parts.Writer.WriteOwner(whenWritten: () => Enter(_parts.Start.AskForPromises()));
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
            Enter(_parts.Start.OnSnapshotsOpened(opened));
            _parts.Snapshots.Refused.OnFound(opened.RefusedSnapshot);
        });
        Command<GetStatus>(request => _parts.Status.OnGetStatus(request, Sender), _ => _server.IsOpen);
        CommandAny(_ => Stash.Stash());
    }

    /// <summary>Asks the peers which term and index this server last acknowledged, to detect an outdated data directory.</summary>
    private void Asking()
    {
        Command<PeerMessage>(received => Enter(_parts.Start.OnPeerMessage(received, Sender)));
        Command<StartCheckTimeout>(_ => StartProtocol());
        Command<GetStatus>(request => _parts.Status.OnGetStatus(request, Sender));
        CommandAny(_ => Stash.Stash());
    }

    private void StartProtocol()
    {
        Become(Follower);
        Step(_parts.Start.FirstInputs());
        Step(_replica?.OnStarted() ?? []);  // A region chooses the first members itself.
        _parts.Peers.Directory.WatchConnections();
        _parts.Start.OnStarted();
        _parts.Disk.Measure();
        if (_parts.Start.HasUnfinishedTrim)
        {
            _parts.Journal.BeginDeleting();
        }

        _parts.StateMachine.Start();
        Stash.UnstashAll();
    }

    // Stopping.

    private void ContinueStop()
    {
        _parts.Stop.Continue();
        if (_server.Protocol.StopPhase >= StopPhase.Finishing && !_isFinishing)
        {
            _isFinishing = true;
            Become(Finishing);
        }
    }

    /// <summary>Completes pending work before stopping. Write confirmations need no handler: Akka.Persistence processes them.</summary>
    private void Finishing()
    {
        Command<RaftInput>(OnStateMachineInput, IsFromStateMachine);
        Command<PeerMessage>(OnPeerMessage);
        Command<ReportMessage>(OnMonitorMessage);
        Command<RequestsServed>(OnAdmissionMessage);
        Command<ISnapshotOutcome>(outcome => Step(_parts.Snapshots.Handle(outcome)));
        Command<ArchiveWritten>(OnArchiveWritten);
        Command<DeadlineDue>(OnTimer);
        Command<GetStatus>(request => _parts.Status.OnGetStatus(request, Sender));
        Command<ServerRequest>(request => _parts.Status.Answer(request, Sender, "it is stopping"));
        Command<ClientMessage>(RejectWrites);
        CommandAny(_ => { });
    }

    protected override void PostStop()
    {
        // The state machine's actor has stopped by now, so its mark is final.
        foreach (var report in _isFinishing ? _server.Protocol.LastReports(_setup.Mark.Current) : [])
        {
            _parts.Reports.Send(report);
        }

        _replica?.Detach();  // A region's node stops sending to this actor.
        _setup.Hooks.Status?.Server = null;
        _parts.Timers.CancelAll();
        _parts.Leadership.End();
        _server.Decisions?.WriteHeldCommit();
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
        _parts.Start.OnReplayFailed(reason);
        base.OnRecoveryFailure(reason, message);
    }
}

/// <summary>
/// Tells the server to hand over its leadership, finish its writes, take a snapshot, and then send <see cref="ReadyToStop"/>.
/// </summary>
internal sealed record PrepareToStop;

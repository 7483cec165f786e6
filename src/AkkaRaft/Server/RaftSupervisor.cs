using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// The entry point for clients, which runs the server's life cycle. If the server fails, this actor backs off and then recreates it from
/// its journal, without an Akka restart. <see cref="ServerStandIn"/> answers meanwhile.
/// </summary>
/// <remarks>
/// <code>
/// Starting ──▶ Running ──▶ (Failing) ──▶ BackingOff ──▶ (WaitingForDisk) ──▶ Starting
/// Starting ──▶ Closing ──▶ Repairing ──▶ Starting
/// any phase ──▶ Refused, or Stopping
/// </code>
/// </remarks>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class RaftSupervisor : UntypedActor, IWithTimers
#pragma warning restore CA1001
{
    private readonly ServerSetup _setup;
    private readonly IActorRef? _backups;
    private readonly IActorRef? _archiveMonitor;
    private readonly StateMachineFactory _stateMachines;
    private readonly RaftServerLogger _logger;
    private readonly LeadershipFeed _leadership;
    private readonly AskService _asks;
    private readonly ServerStandIn _standIn;
    private readonly ServerAvailability _availability = new();
    private readonly StartOutcome _outcome = new();
    private readonly CancellationTokenSource _repairing = new();
    private readonly RaftSettings _settings;

    /// <summary>
    /// The repair for damaged data. It becomes null once the repair has begun, so that a failing disk cannot cause a loop of repairs.
    /// </summary>
    private DataRepair? _repair;

    /// <summary>
    /// Whether the next start may repair damage. A journal that has been read once is not expected to be damaged, so that is left to the
    /// next process. But rows on disk are checked only when they are read, so the engine finds their damage at any time.
    /// </summary>
    private bool _expectsDamage = true;

    /// <summary>What the current server has reported as the reason for its end.</summary>
    private ServerFailed? _failure;
    private TimeSpan _startedAt;
    private TimeSpan _backoff;

    public RaftSupervisor(ServerSetup setup, StateMachineFactory stateMachines, Props? eventHandlers)
    {
        var settings = setup.Settings;
        _setup = setup;
        _settings = settings;
        _stateMachines = stateMachines;
        _repair = setup.Repair;
        _logger = new RaftServerLogger(BoundedLog.For(Context), settings, setup.RoutineLogLevel);
        _leadership = new LeadershipFeed(Context.System.EventStream, settings.ClusterId, settings.ServerId);
        var asks = new PendingAsks(settings, stateMachines.Codec, Context, Timers, setup.Hooks.InterceptReply);
        _asks = new AskService(asks, new BareMessages(settings.ServerId, _logger));
        _standIn = new ServerStandIn(Context, settings, _availability);
        setup.Hooks.Status?.Supervisor = () => _standIn.Status;
        if (settings.KeepBackgroundGcAlive)
        {
            BackgroundGcKeeper.Start();
        }

        if (setup.Discovery?.Finder is { } finder)
        {
            Context.ActorOf(finder, "discovery");
        }

        if (eventHandlers is not null)
        {
            _leadership.EventHandlers = Context.ActorOf(eventHandlers, "event-handlers");
        }

        if (settings.BackupDirectory.Length > 0)
        {
            var source = new ServerBackups(setup, Context.System, Self, stateMachines.MemberTokens);
            _backups = Context.ActorOf(BackupScheduler.PropsOf(settings, source), "backups");
        }

        if (settings.ArchivesLog)
        {
            _archiveMonitor = Context.ActorOf(ArchiveMonitor.PropsOf(settings), "archive");
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    public static Props PropsOf(ServerSetup setup, StateMachineFactory stateMachines)
    {
        // Check the handlers here, so that a mistake reaches the caller of Raft.Start.
        var eventHandlers = EventHandlerManager.PropsOf(setup, stateMachines);
        return Props.Create(() => new RaftSupervisor(setup, stateMachines, eventHandlers))
            .WithDispatcher(setup.Settings.Dispatcher).WithMailbox(GuardedMailbox.Id);
    }

    protected override SupervisorStrategy SupervisorStrategy() => BoundedLog.StopAndReport(_logger.Crashed);

    protected override void PreStart()
    {
        if (_repair?.KnownDamage is { } damage)
        {
            BecomeRepairing(damage);
        }
        else
        {
            BecomeStarting();
        }
    }

    // PreStart chooses the first phase, so no message arrives here.
    protected override void OnReceive(object message) => Unhandled(message);

    protected override void PostStop()
    {
        _setup.Hooks.Status?.Supervisor = null;
        _repairing.Cancel();
        _repairing.Dispose();
        _leadership.EventHandlers = null;
        _leadership.End();
        _asks.End();
        _setup.CloseMarks();
        base.PostStop();
    }

    // The phases.

    /// <summary>The phase in which the server replays its journal. The server stashes requests, and answers nothing.</summary>
    private void Starting(IActorRef server, object message)
    {
        switch (message)
        {
            case ServerStarted:
                _expectsDamage = false;
                _outcome.Announce(message);
                Become(next => Running(server, next));
                break;
            case ServerRefused { Cause: DataDamagedException damage } when _repair is not null && _expectsDamage:
                Context.Stop(server);
                _standIn.SetDown(DataRepair.WaitReason(damage));
                Become(next => Closing(damage, next));
                break;
            case StopGracefully:
                BecomeStopping(server, hasStarted: false);
                break;
            case GetHealth:
                // The server's silence would look like a hang.
                _standIn.AnswerStatus(requestId: 0, Sender);
                break;
            case GetStatus request when _standIn.Status.DownReason != HealthProbes.Starting:
                // After a failure, the replay waits for as long as the disk does. Operators need the cause meanwhile.
                _standIn.AnswerStatus(request.Id, Sender);
                break;
            default:
                WithServer(server, message);
                break;
        }
    }

    private void Running(IActorRef server, object message)
    {
        switch (message)
        {
            case StopGracefully:
                BecomeStopping(server, hasStarted: true);
                break;
            case GetHealth:
                server.Forward(new GetStatus());
                break;
            case GetStatus request:
                ReconnectIfUnheard(request);
                server.Forward(request);
                break;
            case ReviewMembers or HostIsStopping:
                server.Forward(message);
                break;
            case ServerFailed { OfJournal: true } failed:
                BecomeFailing(failed);
                break;
            default:
                WithServer(server, message);
                break;
        }
    }

    /// <summary>
    /// The phase in which a server stops because its journal has failed. It answers nothing, and cannot end while its state machine or its
    /// snapshots wait for the same disk.
    /// </summary>
    private void Failing(object message)
    {
        switch (message)
        {
            case Terminated:
                Timers.Cancel(nameof(StopOverdue));
                BecomeBackingOff();
                break;
            case StopOverdue when _setup.Mark.WaitsForDisk:
                // A new process would wait for the same disk.
                break;
            case StopOverdue:
                _standIn.SetDown(
                    $"it has failed and does not stop: {_failure?.Why}. Check its disk, take a stack dump, and restart the process");
                _standIn.CallForRestart();
                break;
            default:
                WithoutServer(message);
                break;
        }
    }

    private void BackingOff(object message)
    {
        switch (message)
        {
            // After a failed write, the journal or the engine would fail again if the disk is still full.
            case StartServer when _failure is { OfJournal: true } or { OfEngine: true } && MeasureDiskAsync() is { } measuring:
                measuring.PipeTo(Self);
                break;
            case StartServer or DiskMeasured { IsFull: false }:
                BecomeStarting();
                break;
            case DiskMeasured full:
                _logger.DiskStaysFull(full.Details);
                BecomeWaitingForDisk(full);
                break;
            default:
                WithoutServer(message);
                break;
        }
    }

    private void WaitingForDisk(object message)
    {
        switch (message)
        {
            case MeasureDisk:
                MeasureDiskAsync()!.PipeTo(Self);
                break;
            case DiskMeasured { IsFull: false }:
                BecomeStarting();
                break;
            case DiskMeasured full:
                BecomeWaitingForDisk(full);
                break;
            default:
                WithoutServer(message);
                break;
        }
    }

    /// <summary>
    /// The phase in which a server with damaged data stops. The repair must wait until the server has closed its snapshots.
    /// </summary>
    private void Closing(DataDamagedException damage, object message)
    {
        switch (message)
        {
            case Terminated:
                BecomeRepairing(damage);
                break;
            case ServerRefused { Cause: DataDamagedException }:
                // The server may report the same damage once more as it stops.
                break;
            default:
                WithoutServer(message);
                break;
        }
    }

    private void Repairing(object message)
    {
        switch (message)
        {
            case Repaired:
                _standIn.SetBrieflyDown(HealthProbes.Starting);
                BecomeStarting();
                break;
            case RepairFailed failed:
                BecomeRefused(failed.Cause);
                break;
            default:
                WithoutServer(message);
                break;
        }
    }

    /// <summary>The phase in which the server stays down until an operator acts.</summary>
    private void Refused(object message)
    {
        switch (message)
        {
            case ServerRefused or ServerStarted or Terminated or StartServer or StopOverdue:
            case MeasureDisk or DiskMeasured or Repaired or RepairFailed:
                // These are left over from the phase before. The first refusal names the cause.
                break;
            default:
                WithoutServer(message);
                break;
        }
    }

    /// <summary>The phase in which the server hands over its leadership and finishes its writes.</summary>
    private void Stopping(IActorRef server, bool hasStarted, object message)
    {
        switch (message)
        {
            case ReadyToStop or Terminated:
                Context.Stop(Self);
                break;
            case ServerStarted:
                _outcome.Announce(message);
                break;
            case ServerRefused:
                _outcome.Announce(message);
                Context.Stop(Self);
                break;
            case GetHealth when hasStarted:
                server.Forward(new GetStatus());
                break;
            case GetHealth:
                _standIn.AnswerStatus(requestId: 0, Sender);
                break;
            case StopGracefully:
                break;
            default:
                WithServer(server, message);
                break;
        }
    }

    // What the phases share.

    private void WithServer(IActorRef server, object message)
    {
        switch (message)
        {
            case ClientMessage or ServerRequest:
                server.Forward(message);
                break;
            case BackupEnded or ArchiveReviewed or HandlerFailed:
                server.Tell(message);
                break;
            case ReviewArchive:
                _backups?.Tell(message);
                _archiveMonitor?.Tell(message);
                break;
            case ServerRefused refused:
                Context.Stop(server);
                BecomeRefused(refused.Cause);
                break;
            case Terminated:
                BecomeBackingOff();
                break;
            default:
                InEveryPhase(message);
                break;
        }
    }

    private void WithoutServer(object message)
    {
        switch (message)
        {
            case ClientMessage requests:
                _standIn.Reject(requests, Sender);
                break;
            case ServerRequest request:
                ReconnectIfUnheard(request);
                _standIn.AnswerStatus(request.Id, Sender);
                break;
            case GetHealth:
                _standIn.AnswerStatus(requestId: 0, Sender);
                break;
            case ServerRefused refused:
                BecomeRefused(refused.Cause);
                break;
            case StopGracefully:
                Context.Stop(Self);
                break;
            default:
                InEveryPhase(message);
                break;
        }
    }

    private void InEveryPhase(object message)
    {
        switch (message)
        {
            // From clients and the host.
            case ListStateMachines:
                Sender.Tell(_setup.StateMachines);
                break;
            case AwaitStarted:
                _outcome.AwaitStart(Sender);
                break;
            case AwaitRefusal:
                _outcome.AwaitRefusal(Sender);
                break;
            case GetLeadershipFeed:
                Sender.Tell(_leadership);
                break;
            case HostIsStopping:
                // Only a running server can have a leadership to hand over.
                break;

            // From the children.
            case ServerFailed failed:
                _failure = failed;
                _expectsDamage |= failed.OfEngine;
                break;
            case ReviewMembers or ReviewArchive or ArchiveReviewed or BackupEnded or HandlerFailed:
                // There is no server that could use them, and each of them is sent again.
                break;

            // From actors that ask without a client.
            default:
                if (!_asks.TryServe(message, Sender))
                {
                    Unhandled(message);
                }

                break;
        }
    }

    private Task<DiskMeasured>? MeasureDiskAsync() => DiskMonitor.MeasureAsync(Context.System, _settings, _setup.Data, wasFull: true);

    // The transitions.

    private void BecomeStarting()
    {
        var props = Props.Create(() => new RaftActor(_setup, _stateMachines, _leadership, _availability, _failure));
        var server = Context.ActorOf(props.WithDispatcher(_settings.Dispatcher).WithMailbox(GuardedMailbox.Id), "server");
        Context.Watch(server);
        _startedAt = Now;
        _failure = null;
        Become(message => Starting(server, message));
    }

    private void BecomeFailing(ServerFailed failure)
    {
        _failure = failure;
        _standIn.SetBrieflyDown(WhyRestarting());
        Timers.StartPeriodicTimer(nameof(StopOverdue), new StopOverdue(), _settings.Protocol.HangTimeout);
        Become(Failing);
    }

    private void BecomeBackingOff()
    {
        var why = WhyRestarting();
        var max = _settings.RestartBackoffMax;
        var isRepeated = _backoff > TimeSpan.Zero && Now - _startedAt <= max;
        if (isRepeated)
        {
            _backoff = ExponentialBackoff.Double(_backoff, max);
            _standIn.SetDown(why);
        }
        else
        {
            // Clients wait through a single restart, which is quicker than moving to another server.
            _backoff = _settings.RestartBackoffMin;
            _standIn.SetBrieflyDown(why);
        }

        _logger.RestartsIn(_backoff, _failure?.Why ?? "it stopped");
        Timers.StartSingleTimer(nameof(StartServer), new StartServer(), _backoff);
        Become(BackingOff);
    }

    private void BecomeWaitingForDisk(DiskMeasured full)
    {
        var details = string.Join("; ", full.Problems.Select(problem => problem.Description).Prepend(full.Details));
        _standIn.SetDown($"its disk is full; it will restart when space is available: {_failure?.Why}; {details}");
        Timers.StartSingleTimer(nameof(MeasureDisk), new MeasureDisk(), DiskMonitor.Interval);
        Become(WaitingForDisk);
    }

    private void BecomeRepairing(DataDamagedException damage)
    {
        var repair = _repair!;
        var system = Context.System;
        var cancellation = _repairing.Token;
        _repair = null;
        _standIn.SetDown(DataRepair.WaitReason(damage));
        Task.Run(() => repair.RunAsync(system, damage, cancellation))
            .PipeTo(Self, success: () => new Repaired(), failure: cause => new RepairFailed(cause));
        Become(Repairing);
    }

    private void BecomeRefused(Exception cause)
    {
        _standIn.SetDown(cause is DataDamagedException ? $"{cause.Message} {DataDamagedException.Advice}" : cause.Message);

        // A new process replays the journal, or repairs it. It would meet wrong settings, older code or damage at startup again.
        if (cause is InvariantViolationException or FileGoneException || (cause is DataDamagedException && _outcome.HasStarted))
        {
            _standIn.CallForRestart();
        }

        _repairing.Cancel();
        _logger.Refused(cause);
        _outcome.AnnounceRefusal(new ServerRefused(cause));
        _setup.WhenRefused?.Invoke(_standIn.Status, cause);
        Become(Refused);
    }

    private void BecomeStopping(IActorRef server, bool hasStarted)
    {
        server.Tell(new PrepareToStop());

        // This timeout is for a server that is still replaying and cannot respond. A running server has its own, shorter timeouts.
        var protocol = _settings.Protocol;
        var timeout = (2 * protocol.ElectionTimeoutMax) + (hasStarted ? 2 * protocol.MaxWriteStall : TimeSpan.Zero);
        Timers.StartSingleTimer(nameof(ReadyToStop), new ReadyToStop(), timeout);
        Become(message => Stopping(server, hasStarted, message));
    }

    private string WhyRestarting() => _failure switch
    {
        null => "it failed and will be restarted from its journal",
        { OfJournal: true } => $"it failed and will be restarted from its journal: {_failure.Why}. Check its disk or database",
        _ => $"it failed and will be restarted from its journal: {_failure.Why}",
    };

    /// <summary>
    /// Replaces the connection to a client that reports that it gets no replies. This is not done during the replay, when the server
    /// answers nothing even on a healthy connection.
    /// </summary>
    private void ReconnectIfUnheard(ServerRequest request)
    {
        if (request is GetStatus { IsUnheard: true } && !Sender.IsNobody())
        {
            Associations.Of(Context.System).RenewUnanswered(Sender.Path.Address, _settings.ReconnectAfter);
        }
    }

    private sealed record StartServer;

    private sealed record StopOverdue;

    private sealed record Repaired : IDeadLetterSuppression;

    private sealed record RepairFailed(Exception Cause) : IDeadLetterSuppression;
}

internal sealed record GetLeadershipFeed;

internal sealed record StopGracefully;

/// <summary>
/// Tells a server that its host has begun to stop. The host's open requests may take long to end, and the host may be killed meanwhile. So
/// a leader hands over now, and keeps serving those requests as a follower.
/// </summary>
internal sealed record HostIsStopping : IDeadLetterSuppression;

internal sealed record ReadyToStop;

internal sealed record ServerStarted;

using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Server.Backups;
using AkkaRaft.Server.Monitoring;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Persistence;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Requests;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server;

/// <summary>
/// The entry point for clients. If the server fails, this actor backs off and then recreates it from its journal, without an Akka restart.
/// While the server is down, this actor rejects requests. That is safe because none of them has entered a log.
/// </summary>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class RaftSupervisor : ReceiveActor, IWithTimers
#pragma warning restore CA1001
{
    private readonly Func<RaftSettings, string?, Props> _propsOfServer;
    private readonly RaftServerLogger _logger;
    private readonly List<IActorRef> _awaitingStart = [];
    private readonly LeadershipFeed _leadership;
    private readonly PendingAsks _asks;
    private readonly ServerAvailability _availability = new();
    private RaftSettings _settings;
    private IActorRef? _server;
    private ServerFailed? _failure;
    private TimeSpan _startedAt;
    private TimeSpan _backoff;

    /// <summary>Whether the current server has finished its replay.</summary>
    private bool _hasStarted;

    /// <summary><see cref="ServerStarted"/> or <see cref="ServerRefused"/>; null until the first start has ended.</summary>
    private object? _startOutcome;
    private string _whyDown = ServerHealth.Starting;
    private bool _hasRun;
    private bool _isHalted;

    /// <summary>The damage that ended the first start. It is repaired only once, so that a failing disk cannot cause a loop.</summary>
    private DataDamagedException? _damage;
    private bool _isRepairDue;
    private CancellationTokenSource? _repairing;

    public RaftSupervisor(RaftSettings settings, StateMachineFactory stateMachines, ClusterDiscovery? discovery, Props? eventHandlers)
    {
        _settings = settings;
        _logger = new RaftServerLogger(Context.GetLogger(), settings);
        _leadership = new LeadershipFeed(Context.System.EventStream, settings.ClusterId, settings.ServerId);
        _propsOfServer = (current, lastFailure) => Props
            .Create(() => new RaftActor(current, stateMachines, discovery, _leadership, _availability, lastFailure))
            .WithDispatcher(settings.Dispatcher).WithMailbox(GuardedMailbox.Id);
        _asks = new PendingAsks(settings, stateMachines.Codec, Context, Timers);

        // From actors that ask without a client.
        Receive<Raft.Request>(_asks.OnRequest);
        Receive<AskMessage>(_asks.OnRequest);
        Receive<Answers>(_asks.OnAnswers);
        Receive<StatusAnswer>(_asks.OnStatus);
        Receive<CheckAsks>(_ => _asks.OnCheck());

        // From clients and the host.
        Receive<ClientMessage>(OnClientMessage);
        Receive<ServerRequest>(OnServerRequest);
        Receive<ListStateMachines>(_ => Sender.Tell(settings.InHost));
        Receive<GetHealth>(_ => OnGetHealth());
        Receive<AwaitStarted>(_ => _startOutcome is null, _ => _awaitingStart.Add(Sender));
        Receive<AwaitStarted>(_ => Sender.Tell(_startOutcome!));
        Receive<GetLeadershipFeed>(_ => Sender.Tell(_leadership));

        // From the children, and for starting and stopping.
        Receive<ServerStarted>(OnStartOutcome);
        Receive<ServerRefused>(OnStartOutcome);
        Receive<ReviewMembers>(_ => _hasStarted, review => _server?.Forward(review));
        Receive<ReviewMembers>(_ => { });
        Receive<BackupEnded>(ended => _server?.Tell(ended));
        Receive<HandlerFailed>(failed => _server?.Tell(failed));
        Receive<ServerFailed>(failed => _failure = failed);
        Receive<Terminated>(_ => OnServerStopped());
        Receive<StartServer>(_ => StartAgain());
        Receive<RepairEnded>(OnRepairEnded);
        Receive<DiskMeasured>(OnDiskMeasured);
        Receive<StopGracefully>(_ => OnStopGracefully());
        Receive<ReadyToStop>(_ => Context.Stop(Self));

        var bareMessages = new BareMessages(settings.ServerId, _logger);
        Receive<object>(BareMessages.IsBare, message => bareMessages.Reject(message, Sender));
        if (settings.KeepBackgroundGcAlive)
        {
            BackgroundGcKeeper.Start();
        }

        if (discovery?.Finder is { } finder)
        {
            Context.ActorOf(finder, "discovery");
        }

        if (eventHandlers is not null)
        {
            _leadership.EventHandlers = Context.ActorOf(eventHandlers, "event-handlers");
        }

        if (settings.BackupDirectory.Length > 0)
        {
            var scheduler = Props.Create(() => new BackupScheduler(settings, stateMachines.MemberTokens));
            Context.ActorOf(scheduler.WithMailbox(GuardedMailbox.Id), "backups");
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsStopping => Timers.IsTimerActive(nameof(ReadyToStop));

    private TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    public static Props PropsOf(RaftSettings settings, StateMachineFactory stateMachines, ClusterDiscovery? discovery)
    {
        // Check the handlers here, so that a mistake reaches the caller of Raft.Start.
        var eventHandlers = EventHandlerHost.PropsOf(settings, stateMachines);
        return Props.Create(() => new RaftSupervisor(settings, stateMachines, discovery, eventHandlers))
            .WithDispatcher(settings.Dispatcher).WithMailbox(GuardedMailbox.Id);
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    protected override void PreStart()
    {
        _damage = _settings.Repair?.KnownDamage;
        if (_damage is null)
        {
            Start();
        }
        else
        {
            BeginRepair();
        }
    }

    protected override void PostStop()
    {
        _repairing?.Cancel();
        _repairing?.Dispose();
        _leadership.EventHandlers = null;
        _leadership.End();
        _asks.End();
        base.PostStop();
    }

    /// <summary>Restarts the server. After a failed write, it first waits for free disk space, or the journal would fail again.</summary>
    private void StartAgain()
    {
        if (_failure is { OfJournal: true } && DiskMonitor.MeasureAsync(_settings, wasFull: true) is { } measuring)
        {
            measuring.PipeTo(Self);
        }
        else
        {
            Start();
        }
    }

    private void OnDiskMeasured(DiskMeasured space)
    {
        if (!space.IsFull)
        {
            Start();
            return;
        }

        const string disk = "its disk is full; it will restart when space is available";
        if (!_whyDown.StartsWith(disk, StringComparison.Ordinal))
        {
            _logger.DiskStaysFull(space.Details);
        }

        _whyDown = $"{disk}: {_failure?.Why}; {space.Details}";
        _availability.Refuse($"{_settings.ServerId} is down: {_whyDown}");
        Timers.StartSingleTimer(nameof(StartServer), new StartServer(), DiskMonitor.Interval);
    }

    private void OnStopGracefully()
    {
        if (_server is { } server)
        {
            server.Tell(new PrepareToStop());

            // This timeout is for a server that is still replaying and cannot respond. A running server has its own, shorter timeouts.
            var protocol = _settings.Protocol;
            var patience = (2 * protocol.ElectionTimeoutMax) + (_hasStarted ? 2 * protocol.MaxWriteStall : TimeSpan.Zero);
            Timers.StartSingleTimer(nameof(ReadyToStop), new ReadyToStop(), patience);
        }
        else
        {
            Context.Stop(Self);
        }
    }

    private void Start()
    {
        _startedAt = Now;
        _hasStarted = false;
        _server = Context.ActorOf(_propsOfServer(_settings, _failure?.Why), "server");
        Context.Watch(_server);
        _failure = null;
    }

    private void OnStartOutcome(object outcome)
    {
        if (outcome is ServerRefused { Cause: DataDamagedException damage } && _settings.Repair is not null && !_hasRun && _damage is null)
        {
            // The repair begins once the server has stopped and closed its snapshots.
            _damage = damage;
            _isRepairDue = true;
            Context.Stop(_server);
            return;
        }

        _startOutcome = outcome;
        _hasStarted = outcome is ServerStarted;
        _hasRun |= outcome is ServerStarted;
        _awaitingStart.ForEach(waiting => waiting.Tell(outcome));
        _awaitingStart.Clear();
        if (outcome is ServerRefused && _server is { } server)
        {
            Context.Stop(server);
        }
    }

    private void OnServerStopped()
    {
        _server = null;
        if (IsStopping)
        {
            Context.Stop(Self);
            return;
        }

        if (_isRepairDue)
        {
            BeginRepair();
            return;
        }

        if (_startOutcome is ServerRefused refused)
        {
            _whyDown =
                refused.Cause is DataDamagedException damaged ? $"{damaged.Message} {DataDamagedException.Advice}" : refused.Cause.Message;

            // A new process replays the journal, or repairs it. It would meet wrong settings, older code or damage at startup again.
            _isHalted = refused.Cause is InvariantViolationException || (refused.Cause is DataDamagedException && _hasRun);
            _availability.Refuse($"{_settings.ServerId} is down: {_whyDown}");
            _logger.Refused(refused.Cause);
            _settings.OnFatalFailure?.Invoke();
            return;
        }

        _whyDown = $"it failed and will be restarted from its journal{(_failure is null ? "" : $": {_failure.Why}")}";
        var max = _settings.RestartBackoffMax;
        var isRepeated = _backoff > TimeSpan.Zero && Now - _startedAt <= max;
        _backoff = isRepeated ? TimeSpan.FromTicks(Math.Min(2 * _backoff.Ticks, max.Ticks)) : _settings.RestartBackoffMin;
        if (isRepeated)
        {
            // Clients wait through a single restart, which is quicker than moving to another server.
            _availability.Refuse($"{_settings.ServerId} is down: {_whyDown}");
        }

        _logger.RestartsIn(_backoff, _failure?.Why ?? "it stopped");
        Timers.StartSingleTimer(nameof(StartServer), new StartServer(), _backoff);
    }

    private void BeginRepair()
    {
        var damage = _damage!;
        _isRepairDue = false;
        _whyDown = $"it is waiting to repair itself: {damage.Message}";
        _availability.Refuse($"{_settings.ServerId} is down: {_whyDown}");
        _repairing = new CancellationTokenSource();
        var repair = _settings.Repair!;
        var cancellation = _repairing.Token;
        Task.Run(() => repair.RunAsync(damage, cancellation))
            .PipeTo(Self, success: () => new RepairEnded(Failure: null), failure: cause => new RepairEnded(cause));
    }

    private void OnRepairEnded(RepairEnded ended)
    {
        if (ended.Failure is { } failure)
        {
            OnStartOutcome(new ServerRefused(failure));
            OnServerStopped();
            return;
        }

        // A repaired server knows that its cluster exists, whatever its member list says.
        _settings = _settings with { Join = true };
        _whyDown = ServerHealth.Starting;
        Start();
    }

    private void OnClientMessage(ClientMessage message)
    {
        if (_server is { } server)
        {
            server.Forward(message);
            return;
        }

        var failure = new Rejection(Term.Zero, null, RejectionReason.ShuttingDown) { Detail = _whyDown };
        var replies = new ReplyBatcher(_settings, Self);
        foreach (var request in message.Requests)
        {
            replies.Add(request with { Client = Sender }, new FailureAnswer(request.Id, failure, null, []));
        }

        replies.Flush();
    }

    private void OnServerRequest(ServerRequest request)
    {
        // Do not reconnect during the journal replay. The server answers nothing while it replays, even on a healthy connection.
        if (request is GetStatus { IsUnheard: true } && (_hasStarted || _server is null) && !Sender.IsNobody())
        {
            Associations.Of(Context.System).RenewUnanswered(Sender.Path.Address, _settings.ReconnectAfter);
        }

        if (_server is { } server)
        {
            server.Forward(request);
            return;
        }

        Sender.Tell(new StatusAnswer(request.Id, StatusWhileDown()));
    }

    /// <summary>Answers for a server that is replaying its journal. Its silence would look like a hang.</summary>
    private void OnGetHealth()
    {
        if (_server is { } server && _hasStarted)
        {
            server.Forward(new GetStatus());
        }
        else
        {
            Sender.Tell(new StatusAnswer(0, StatusWhileDown()));
        }
    }

    private RaftStatus StatusWhileDown() => new()
    {
        ClusterId = _settings.ClusterId,
        Server = _settings.ServerId,
        Members = _settings.Members,
        Down = _whyDown,
        Problems = _isHalted ? [new ServerProblem(ProblemKind.Halted, $"{_settings.ServerId} is down: {_whyDown}")] : [],
    };

    private sealed record StartServer;

    private sealed record RepairEnded(Exception? Failure) : IDeadLetterSuppression;
}

internal sealed record AwaitStarted;

internal sealed record GetLeadershipFeed;

internal sealed record StopGracefully;

internal sealed record ReadyToStop;

internal sealed record ServerStarted;

using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Node;

/// <summary>
/// The entry point for clients. If the server fails, this actor backs off and then recreates it from its journal, without an Akka restart.
/// While the server is down, this actor rejects requests. That is safe because none of them has entered a log.
/// </summary>
internal sealed class RaftSupervisor : ReceiveActor, IWithTimers
{
    private readonly RaftSettings _settings;
    private readonly Func<string?, Props> _propsOfServer;
    private readonly RaftServerLogger _log;
    private readonly List<IActorRef> _awaitingStart = [];
    private readonly LeadershipFeed _leadership;
    private readonly PendingAsks _asks;
    private readonly ServerAvailability _availability = new();
    private IActorRef? _server;
    private ServerFailed? _failure;
    private (TimeSpan At, TimeSpan Backoff, bool IsComplete) _lastStart;
    private object? _startOutcome;
    private string _whyDown = ServerHealth.Starting;
    private bool _hasRun;
    private bool _isHalted;

    public RaftSupervisor(RaftSettings settings, StateMachineFactory stateMachines, ClusterDiscovery? discovery)
    {
        _settings = settings;
        _log = new RaftServerLogger(Context.GetLogger(), settings.ClusterId, settings.ServerId);
        _leadership = new LeadershipFeed(Context.System.EventStream, settings.ClusterId, settings.ServerId);
        _propsOfServer = lastFailure => Props
            .Create(() => new RaftActor(settings, stateMachines, discovery, _leadership, _availability, lastFailure))
            .WithDispatcher(settings.Dispatcher).WithMailbox("akka-raft.guarded-mailbox");
        _asks = new PendingAsks(settings, stateMachines.Codec, Context, this);
        Receive<Raft.Request>(_asks.OnRequest);
        Receive<AskMessage>(_asks.OnRequest);
        Receive<Answers>(_asks.OnAnswers);
        Receive<StatusAnswer>(_asks.OnStatus);
        Receive<CheckAsks>(_ => _asks.OnCheck());
        Receive<ClientMessage>(OnClientMessage);
        Receive<GetStatus>(OnGetStatus);
        Receive<GetHealth>(_ => OnGetHealth());
        Receive<AwaitStarted>(_ => _startOutcome is null, _ => _awaitingStart.Add(Sender));
        Receive<AwaitStarted>(_ => Sender.Tell(_startOutcome!));
        Receive<GetLeadershipFeed>(_ => Sender.Tell(_leadership));
        Receive<ServerStarted>(OnStartOutcome);
        Receive<ServerRefused>(OnStartOutcome);
        Receive<ReviewMembers>(_ => _lastStart.IsComplete, review => _server?.Forward(review));
        Receive<ReviewMembers>(_ => { });
        Receive<ServerFailed>(failed => _failure = failed);
        Receive<Terminated>(_ => OnServerStopped());
        Receive<StartServer>(_ => StartAgain());
        Receive<DiskMeasured>(OnDiskMeasured);
        Receive<StopGracefully>(_ => OnStopGracefully());
        Receive<ReadyToStop>(_ => Context.Stop(Self));
        var bareMessages = new BareMessages(settings.ServerId, _log);
        Receive<object>(BareMessages.IsBare, message => bareMessages.Reject(message, Sender));
        if (discovery?.Finder is { } finder)
        {
            Context.ActorOf(finder, "discovery");
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsStopping => Timers.IsTimerActive(nameof(ReadyToStop));

    private TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    public static Props PropsOf(RaftSettings settings, StateMachineFactory stateMachines, ClusterDiscovery? discovery) =>
        Props.Create(() => new RaftSupervisor(settings, stateMachines, discovery))
            .WithDispatcher(settings.Dispatcher).WithMailbox("akka-raft.guarded-mailbox");

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    protected override void PreStart() => Start();

    protected override void PostStop()
    {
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
            _log.DiskStaysFull(space.Details);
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
            var patience = (2 * protocol.ElectionTimeoutMax) + (_lastStart.IsComplete ? 2 * protocol.MaxWriteStall : TimeSpan.Zero);
            Timers.StartSingleTimer(nameof(ReadyToStop), new ReadyToStop(), patience);
        }
        else
        {
            Context.Stop(Self);
        }
    }

    private void Start()
    {
        _lastStart = (Now, _lastStart.Backoff, IsComplete: false);
        _server = Context.Watch(Context.ActorOf(_propsOfServer(_failure?.Why), "server"));
        _failure = null;
    }

    private void OnStartOutcome(object outcome)
    {
        _startOutcome = outcome;
        _lastStart.IsComplete = outcome is ServerStarted;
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

        if (_startOutcome is ServerRefused refused)
        {
            _whyDown =
                refused.Cause is DataDamagedException damaged ? $"{damaged.Message} {DataDamagedException.Advice}" : refused.Cause.Message;

            // A new process replays the journal, or repairs it. It would meet wrong settings, older code or damage at startup again.
            _isHalted = refused.Cause is InvariantViolationException || (refused.Cause is DataDamagedException && _hasRun);
            _availability.Refuse($"{_settings.ServerId} is down: {_whyDown}");
            _log.Refused(refused.Cause);
            _settings.OnFatalFailure?.Invoke();
            return;
        }

        _whyDown = $"it failed and will be restarted from its journal{(_failure is null ? "" : $": {_failure.Why}")}";
        var (min, max) = (_settings.RestartBackoffMin, _settings.RestartBackoffMax);
        var isRepeated = _lastStart.Backoff > TimeSpan.Zero && Now - _lastStart.At <= max;
        var backoff = _lastStart.Backoff = isRepeated ? TimeSpan.FromTicks(Math.Min(2 * _lastStart.Backoff.Ticks, max.Ticks)) : min;
        if (isRepeated)
        {
            // Clients wait through a single restart, which is quicker than moving to another server.
            _availability.Refuse($"{_settings.ServerId} is down: {_whyDown}");
        }

        _log.RestartsIn(backoff, _failure?.Why ?? "it stopped");
        Timers.StartSingleTimer(nameof(StartServer), new StartServer(), backoff);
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

    private void OnGetStatus(GetStatus getStatus)
    {
        // Do not reconnect during the journal replay. The server answers nothing while it replays, even on a healthy connection.
        if (getStatus.IsUnheard && (_lastStart.IsComplete || _server is null) && !Sender.IsNobody())
        {
            Associations.Of(Context.System).RenewUnanswered(Sender.Path.Address, _settings.ReconnectAfter);
        }

        if (_server is { } server)
        {
            server.Forward(getStatus);
            return;
        }

        Sender.Tell(new StatusAnswer(getStatus.Id, StatusWhileDown()));
    }

    /// <summary>Answers for a server that is replaying its journal. Its silence would look like a hang.</summary>
    private void OnGetHealth()
    {
        if (_server is { } server && _lastStart.IsComplete)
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
}

internal sealed record AwaitStarted;

/// <summary>Requests a <see cref="StatusAnswer"/>. Unlike <see cref="GetStatus"/>, it does not wait for a replay to end.</summary>
internal sealed record GetHealth;

internal sealed record GetLeadershipFeed;

internal sealed record StopGracefully;

internal sealed record ReadyToStop;

internal sealed record ServerStarted;

/// <summary>The server stays stopped until an operator acts: its settings or its data are wrong, or an invariant is violated.</summary>
internal sealed record ServerRefused(Exception Cause);

/// <summary>The server failed and can be restarted.</summary>
internal sealed record ServerFailed(string Why, bool OfJournal);

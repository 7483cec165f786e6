using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Node;

/// <summary>
/// The entry point for clients. After a failure it waits, then recreates the server from its journal instead of using an Akka restart.
/// Meanwhile it rejects requests, which is safe because none of them has entered a log.
/// </summary>
internal sealed class RaftSupervisor : ReceiveActor, IWithTimers
{
    private readonly RaftSettings _settings;
    private readonly Func<string?, Props> _propsOfServer;
    private readonly RaftServerLogger _log;
    private readonly StartOutcome _start = new();
    private readonly LeadershipFeed _leadership;
    private readonly PublicRequests _requests;
    private IActorRef? _server;
    private ServerFailed? _failure;
    private (TimeSpan At, TimeSpan Backoff) _lastStart;
    private bool _isStopping;
    private string _whyDown = ServerHealth.Starting;

    public RaftSupervisor(RaftSettings settings, StateMachineFactory stateMachines, ClusterDiscovery? discovery)
    {
        _settings = settings;
        _log = new RaftServerLogger(Context.GetLogger(), settings.ClusterId, settings.ServerId);
        _leadership = new LeadershipFeed(Context.System.EventStream, settings.ClusterId, settings.ServerId);
        _propsOfServer = lastFailure => Props.Create(() => new RaftActor(settings, stateMachines, discovery, _leadership, lastFailure))
            .WithDispatcher(settings.Dispatcher).WithMailbox("akka-raft.guarded-mailbox");
        var scheduler = Context.System.Scheduler;
        _requests = new PublicRequests(settings, stateMachines.Codec, Self, () => Timers, () => scheduler.HighResMonotonicClock);
        Receive<Raft.Request>(request => _requests.OnRequest(request, Sender));
        Receive<PublicRequest>(request => _requests.OnRequest(request, Sender));
        Receive<Answers>(_requests.OnAnswers);
        Receive<StatusAnswer>(_requests.OnStatus);
        Receive<RequestsTick>(_ => _requests.OnTick());
        Receive<ClientMessage>(OnClientMessage);
        Receive<GetStatus>(OnGetStatus);
        Receive<MemberProbe>(OnProbe);
        Receive<AwaitStarted>(_ => _start.Tell(Sender));
        Receive<GetLeadershipFeed>(_ => Sender.Tell(_leadership));
        Receive<ServerStarted>(_start.Note);
        Receive<ServerRefused>(OnRefusal);
        Receive<ReviewMembers>(OnReview);
        Receive<ServerFailed>(failed => _failure = failed);
        Receive<Terminated>(_ => OnServerStopped());
        Receive<StartServer>(_ => StartAgain());
        Receive<DiskMeasured>(OnDiskMeasured);
        Receive<StopGracefully>(_ => OnStopGracefully());
        Receive<ReadyToStop>(_ => Context.Stop(Self));
        if (discovery?.Finder is { } finder)
        {
            Context.ActorOf(finder, "discovery");
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    public static Props PropsOf(RaftSettings settings, StateMachineFactory stateMachines, ClusterDiscovery? discovery) =>
        Props.Create(() => new RaftSupervisor(settings, stateMachines, discovery))
            .WithDispatcher(settings.Dispatcher).WithMailbox("akka-raft.guarded-mailbox");

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    protected override void PreStart() => Start();

    protected override void PostStop()
    {
        _leadership.End();
        _requests.End();
        base.PostStop();
    }

    /// <summary>After a failed write, waits for free disk space; otherwise the journal would fail again.</summary>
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
        Timers.StartSingleTimer(nameof(StartServer), new StartServer(), DiskMonitor.Interval);
    }

    private void OnStopGracefully()
    {
        _isStopping = true;
        if (_server is { } server)
        {
            server.Tell(new PrepareToStop());

            // A replaying server cannot respond, but has written nothing. A started server has its own, shorter timeouts.
            var protocol = _settings.Protocol;
            var patience = (2 * protocol.ElectionTimeoutMax) + (_start.IsStarted ? 2 * protocol.MaxWriteStall : TimeSpan.Zero);
            Timers.StartSingleTimer(nameof(ReadyToStop), new ReadyToStop(), patience);
        }
        else
        {
            Context.Stop(Self);
        }
    }

    private void Start()
    {
        var before = _failure?.Why;
        _failure = null;
        _start.IsStarted = false;
        _lastStart.At = Now;
        _server = Context.Watch(Context.ActorOf(_propsOfServer(before), "server"));
    }

    private void OnRefusal(ServerRefused refusal)
    {
        _start.Note(refusal);
        if (_server is { } server)
        {
            Context.Stop(server);
        }
    }

    private void OnReview(ReviewMembers review)
    {
        if (_start.IsStarted)
        {
            _server?.Forward(review);
        }
    }

    private void OnServerStopped()
    {
        _server = null;
        if (_isStopping)
        {
            Context.Stop(Self);
            return;
        }

        if (_start.Refusal is { } refused)
        {
            _whyDown =
                refused.Cause is DataDamagedException damaged ? $"{damaged.Message} {DataDamagedException.Advice}" : refused.Cause.Message;
            _log.Refused(refused.Cause);
            _settings.OnFatalFailure?.Invoke();
            return;
        }

        _whyDown = $"it failed and will be restarted from its journal{(_failure is null ? "" : $": {_failure.Why}")}";
        var (min, max) = (_settings.RestartBackoffMin, _settings.RestartBackoffMax);
        var isRepeated = _lastStart.Backoff > TimeSpan.Zero && Now - _lastStart.At <= max;
        var backoff = _lastStart.Backoff = isRepeated ? TimeSpan.FromTicks(Math.Min(2 * _lastStart.Backoff.Ticks, max.Ticks)) : min;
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

        var failure = new Rejected(Term.Zero, null, RejectionReason.ShuttingDown) { Detail = _whyDown };
        Sender.Tell(new Answers(_settings.ServerId, Term.Zero, [.. message.Ids.Select(id => new FailureAnswer(id, failure, null, []))])
        {
            ClusterId = _settings.ClusterId,
        });
    }

    private void OnProbe(MemberProbe probe)
    {
        if (_server is { } server)
        {
            server.Forward(probe);
        }
        else
        {
            Sender.Tell(new MemberProbeAnswer(probe.Number, _settings.ClusterId, _settings.ServerId) { Down = _whyDown });
        }
    }

    private void OnGetStatus(GetStatus getStatus)
    {
        if (getStatus.IsUnheard && !Sender.IsNobody())
        {
            Associations.Of(Context.System).RenewUnanswered(Sender.Path.Address, _settings.ReconnectAfter);
        }

        if (_server is { } server)
        {
            server.Forward(getStatus);
            return;
        }

        Sender.Tell(new StatusAnswer(getStatus.Id, new RaftStatus
        {
            ClusterId = _settings.ClusterId,
            Server = _settings.ServerId,
            Role = RaftRole.Follower,
            Term = Term.Zero,
            LastLogIndex = LogIndex.Zero,
            CommitIndex = LogIndex.Zero,
            LastApplied = LogIndex.Zero,
            Leader = null,
            Members = _settings.Members,
            UnresponsiveMembers = [],
            PendingWrites = 0,
            DroppedMessages = 0,
            Down = _whyDown,
        }));
    }

    private sealed record StartServer;
}

internal sealed record AwaitStarted;

internal sealed record GetLeadershipFeed;

internal sealed record StopGracefully;

internal sealed record ReadyToStop;

internal sealed record ServerStarted;

/// <summary>The server stays stopped until an operator acts: its settings or its data are wrong, or an invariant is violated.</summary>
internal sealed record ServerRefused(Exception Cause);

/// <summary>The server failed and can be restarted.</summary>
internal sealed record ServerFailed(string Why, bool OfJournal);

internal sealed class StartOutcome
{
    private readonly List<IActorRef> _waiting = [];
    private object? _outcome;

    public bool IsStarted { get; set; }

    public ServerRefused? Refusal => _outcome as ServerRefused;

    public void Note(object outcome)
    {
        _outcome = outcome;
        IsStarted = outcome is ServerStarted;
        _waiting.ForEach(waiting => waiting.Tell(outcome));
        _waiting.Clear();
    }

    public void Tell(IActorRef waiting)
    {
        if (_outcome is { } outcome)
        {
            waiting.Tell(outcome);
        }
        else
        {
            _waiting.Add(waiting);
        }
    }
}

using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// The actor that stands for a region, like a shard region. Each message gets one <see cref="Raft.Reply"/>. It runs the user's extractor,
/// so it stays off the thread of the groups.
/// </summary>
/// <remarks>
/// Akka keeps the order of one sender's messages. A retry after a failover could change it, so a sender's next message for an entity waits
/// for the outcome of the previous one. It is rejected if that takes longer than a call may. Each group has its own limit.
/// </remarks>
internal sealed class RegionActor : ReceiveActor, IWithTimers
{
    /// <summary>The name of the child that is the actor of the node, or of the proxy.</summary>
    public const string NodeName = "node";

    /// <summary>
    /// How many requests of clients about the region run at once. Each takes the thread of the groups on all nodes, so a flood would delay
    /// their heartbeats. One command of <c>akkaraft</c> needs half as many.
    /// </summary>
    private const int MaxRequestsOfClients = 32;

    private readonly RaftRegion _region;
    private readonly EntityRequests _requests;
    private readonly TimeSpan _timeout;
    private readonly EntityShares[] _shares;
    private readonly BoundedLog _log = BoundedLog.For(Context);
    private readonly ClientPermissions _clientPermissions = ClientPermissions.Of(Context.System);
    private readonly ReplyBacklog _backlog;

    /// <summary>For each sender and entity, the request that is in progress, and then those that wait for it.</summary>
    private readonly Dictionary<Lane, Queue<EntityRequest>> _lanes = [];
    private IActorRef _node = ActorRefs.Nobody;
    private IActorRef? _downloads;
    private long _unheardFailures;
    private int _requestsOfClients;

    /// <summary>Gets <see cref="Akka.Done"/> when the last lane has ended. Null until the host stops.</summary>
    private IActorRef? _awaitsDrain;

    public RegionActor(RaftRegion region, EntityRequests requests, RaftClientSettings settings)
    {
        _region = region;
        _requests = requests;
        _timeout = settings.Timeout;
        _backlog = new ReplyBacklog(Context, Timers);
        _shares = [.. Enumerable.Range(0, region.Groups).Select(group => new EntityShares(group, settings.MaxPendingRequests))];

        // A spec's region has no node to wait for.
        Become(region.HasStarted ? Running : Starting);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props PropsOf(
        RaftRegion region, IMessageExtractor extractor, Type entity, PayloadCodec codec, RaftClientSettings settings)
    {
        var requests = new EntityRequests(region, extractor, EntityTypes.Of(entity), codec);
        return Props.Create(() => new RegionActor(region, requests, settings)).WithMailbox(GuardedMailbox.Id);
    }

    // A node that does not take part in its groups must not look healthy, so its failure stops the host.
    protected override SupervisorStrategy SupervisorStrategy() => BoundedLog.StopAndReport(cause =>
    {
        _log.Error(cause, "{Region}: the region has stopped on this node: {Why}", _region.Name, cause.Message);
        new HostFailures(Context.System).Fail(stopsHost: true);
    });

    /// <summary>Stops instead of restarting, because a new instance would wait forever for <see cref="StartNode"/>.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    /// <summary>Answers all that is left. The node has stopped first, so no outcome arrives here any longer.</summary>
    protected override void PostStop()
    {
        foreach (var (lane, requests) in _lanes)
        {
            foreach (var (position, request) in requests.Index())
            {
                var reply = EntityRequests.ReplyAtStop(request, wasSent: position == 0);
                Reply(lane.Sender, reply with { CorrelationId = request.CorrelationId });
            }
        }

        _backlog.End();
    }

    /// <summary>The node is opening its data, which may take as long as an outage of its database.</summary>
    private void Starting()
    {
        Receive<StartNode>(OnStartNode);
        Receive<CheckBacklog>(_backlog.OnCheck);
        Receive<Raft.Request>(request => RejectWhileStarting(request.CorrelationId));
        Receive<AskMessage>(request => RejectWhileStarting(request.CorrelationId));

        // The host's own dashboard has no other node to ask.
        Receive<RegionRequest>(_ => Sender.Path.Address.HasLocalScope, _ => Sender.Tell(new RegionAnswer(_region.StatusWhileStarting)));
        ReceiveAny(message =>
        {
            // Operators and other nodes get no answer, as from a node that is down. So they ask the next one.
            if (message is not (RegionRequest or ListStateMachines or BackupQuery or Raft.Reply))
            {
                RejectWhileStarting(correlationId: null);
            }
        });
    }

    private void Running()
    {
        Receive<RequestEnded>(OnEnded);
        Receive<ActorIdentity>(_backlog.OnProbeAnswered);
        Receive<CheckBacklog>(_backlog.OnCheck);
        Receive<Drain>(_ => OnDrain());
        Receive<BackupEnded>(ended => _node.Tell(ended));
        Receive<RegionRequest>(OnRegionRequest);
        Receive<ClientAnswered>(_ => _requestsOfClients--);
        Receive<ListStateMachines>(_ => Sender.Tell(HostedServers.Of(Context.System).Listed));
        Receive<BackupQuery>(OnBackupQuery);

        // Answering a reply would start an endless exchange.
        Receive<Raft.Reply>(Unhandled);
        Receive<Raft.Request>(request => OnMessage(request, request.ClusterId, request.CorrelationId));
        Receive<AskMessage>(OnAsk);
        ReceiveAny(message => OnMessage(message, clusterId: "", correlationId: null));
    }

    private void OnStartNode(StartNode start)
    {
        _node = Context.ActorOf(start.Node, NodeName);
        start.OnCreated(_node);
        if (start.Setup is NodeSetup setup)
        {
            _downloads = Context.ActorOf(Props.Create(() => new RegionDownloads(setup)).WithMailbox(GuardedMailbox.Id), "downloads");
            ScheduleBackups(setup);
        }

        Become(Running);
    }

    private void RejectWhileStarting(long? correlationId) =>
        Reject(RejectionReason.ShuttingDown, $"{_region.WhyNotStarted}.", correlationId);

    private void OnRegionRequest(RegionRequest request)
    {
        var isClient = ClientAddress.IsClient(Sender);
        var whyBusy = isClient && _requestsOfClients == MaxRequestsOfClients
            ? $"clients have {MaxRequestsOfClients} requests for this region's status in progress on this node. Try again"
            : null;
        if ((_clientPermissions.WhyDenied(request, Sender) ?? whyBusy) is { } why)
        {
            Sender.Tell(new RegionAnswer(new RegionStatus(_region.Name, "", [], []), why));
            return;
        }

        if (request.NodeToRemove.Length > 0 || request.LostNodes.Count > 0 || request.Forms)
        {
            LogAct(request);
        }

        var answering = GroupLookup.IsAsked(request) ? GroupLookup.AnswerAsync(_region, request) : AnswerAsync(request);
        answering.PipeTo(Sender);
        if (isClient)
        {
            _requestsOfClients++;
            answering.PipeTo(Self, success: _ => new ClientAnswered(), failure: _ => new ClientAnswered());
        }
    }

    private void OnBackupQuery(BackupQuery query)
    {
        if ((_clientPermissions.WhyDenied(query, Sender) ?? _region.WhyNoNode) is { } why)
        {
            Sender.Tell(new Raft.QueryFailed(RejectionReason.InvalidCommand, $"The backup was refused: {why}.", RequestDiagnostics.None));
            return;
        }

        if (query is TakeBackup)
        {
            LogAct(query);
        }

        _downloads!.Forward(query);
    }

    private void OnAsk(AskMessage request)
    {
        if (_clientPermissions.WhyDenied(request, Sender) is { } why)
        {
            Reject(RejectionReason.InvalidCommand, $"{why}.", request.CorrelationId);
            return;
        }

        OnMessage(request, request.ClusterId, request.CorrelationId);
    }

    private void LogAct(object request)
    {
        var log = AccessLog.OfRemoting(Context.System);
        var (act, details) = AuditEvent.Of(request);
        log.AdmittedPoll(log.CallerOf(Sender), act, $"for {_region.Name} {details}");
    }

    /// <summary>Starts the scheduler of backups, if they have a directory.</summary>
    /// <remarks>
    /// One file holds all regions of the host, so the first region that starts keeps the schedule. The files need the same name on all
    /// hosts, whichever region that is.
    /// </remarks>
    private static void ScheduleBackups(NodeSetup setup)
    {
        var folder = setup.Settings.BackupDirectory;
        if (folder.Length > 0 && HostedRegions.TryClaimBackups(Context.System, folder))
        {
            var regions = RaftRegion.AllOf(Context.System);
            var ofNode = setup.Settings with { ClusterId = regions[0].Name, ServerId = setup.Self.Name };
            Context.ActorOf(BackupScheduler.PropsOf(ofNode, new RegionBackup(regions)), "backups");
        }
    }

    private void OnMessage(object message, string clusterId, long? correlationId)
    {
        if (clusterId.Length > 0 && clusterId != _region.Name)
        {
            Reject(RejectionReason.WrongCluster, $"the region is '{_region.Name}', but the request is for '{clusterId}'.", correlationId);
            return;
        }

        if (_awaitsDrain is not null)
        {
            Reject(RejectionReason.ShuttingDown, EntityRequests.Stopping, correlationId);
            return;
        }

        if (_backlog.IsFull(Sender))
        {
            Reject(RejectionReason.Overloaded, $"{ReplyBacklog.WhyFull}.", correlationId);
            return;
        }

        EntityRequest request;
        try
        {
            request = _requests.Extract(message) with
            {
                CorrelationId = correlationId,
                ArrivedAt = Now,
                IsRemote = Sender is RemoteActorRef,
                IsFromHandler = GuardedMessageQueue.IsFromHandler(Context),
            };
        }
        catch (Exception cause)
        {
            // The extractor is the user's code. Its exception must fail only this request.
            Reject(RejectionReason.InvalidCommand, $"{cause.GetType().Name}: {cause.Message}", correlationId);
            return;
        }

        if (_shares[request.Group].Admit(request.Message.Id) is { } why)
        {
            Reject(RejectionReason.Overloaded, $"{why}.", correlationId);
            return;
        }

        var lane = new Lane(Sender, request.Group, request.Message.Id);
        if (_lanes.TryGetValue(lane, out var later))
        {
            later.Enqueue(request);
            return;
        }

        _lanes.Add(lane, new Queue<EntityRequest>([request]));
        Send(lane, request);
    }

    private void Send(Lane lane, EntityRequest request) => _requests.SendAsync(request).PipeTo(
        Self,
        success: reply => new RequestEnded(lane, reply with { CorrelationId = request.CorrelationId }),
        failure: cause => new RequestEnded(lane, new Status.Failure(cause)));

    private void Reject(RejectionReason reason, string why, long? correlationId) =>
        Reply(Sender, EntityRequests.Reject(reason, why) with { CorrelationId = correlationId });

    /// <summary>Answers a request, and sends the next one in its lane. Rejects those that have waited too long.</summary>
    /// <remarks>Deadlines need no timer: the request in progress arrived before those that wait, and it has a timeout of its own.</remarks>
    private void OnEnded(RequestEnded ended)
    {
        var lane = ended.Lane;
        End(lane, ended.Reply);
        while (_lanes[lane].TryPeek(out var next))
        {
            if (Now - next.ArrivedAt < _timeout)
            {
                Send(lane, next);
                return;
            }

            var why = $"it has waited for {SettingsReader.ToText(_timeout)} (akka-raft.client.timeout) for the sender's earlier"
                + $" messages to the entity. Send fewer at once, and check that group {lane.Group} has a leader.";
            End(lane, EntityRequests.Reject(RejectionReason.Overloaded, why) with { CorrelationId = next.CorrelationId });
        }

        _lanes.Remove(lane);
        ReportIfDrained();
    }

    private void OnDrain()
    {
        _awaitsDrain = Sender;
        ReportIfDrained();
    }

    private void ReportIfDrained()
    {
        if (_lanes.Count == 0)
        {
            _awaitsDrain?.Tell(Akka.Done.Instance);
        }
    }

    /// <summary>Ends the first request of a lane.</summary>
    private void End(Lane lane, object reply)
    {
        _lanes[lane].Dequeue();
        _shares[lane.Group].Release(lane.Entity);
        Reply(lane.Sender, reply);
    }

    private void Reply(IActorRef sender, object reply)
    {
        if (!sender.IsNobody() && !sender.Equals(Context.System.DeadLetters))
        {
            if (reply is Raft.Reply known)
            {
                _backlog.Send(known, sender, ReplyBacklog.MaxWait);
            }
            else
            {
                sender.Tell(reply);
            }

            return;
        }

        if (reply is Raft.Committed or Raft.Answered)
        {
            return;
        }

        // Powers of two keep a flood of failures out of the log.
        _unheardFailures++;
        if (long.IsPow2(_unheardFailures))
        {
            _log.Warning("{Region}: a message without a sender failed ({Count} so far): {Reply}", _region.Name, _unheardFailures, reply);
        }
    }

    private async Task<RegionAnswer> AnswerAsync(RegionRequest request)
    {
        string? refusal = null;
        var hasOrder = false;
        RegionRecoverySummary recovery = new([], []);
        try
        {
            if (request.NodeToRemove.Length > 0)
            {
                await _region.RemoveNodeAsync(request.NodeToRemove).ConfigureAwait(false);
            }
            else if (request.LostNodes.Count > 0)
            {
                recovery = await _region.RecoverAsync(request.LostNodes).ConfigureAwait(false);
            }
            else if (request.Forms)
            {
                hasOrder = await _region.OrderFormationAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception cause) when (cause is InvalidOperationException or RaftRequestException or TimeoutException)
        {
            refusal = cause.Message;
        }

        var answers = await _region.CollectReportsAsync(new(), CancellationToken.None).ConfigureAwait(false);
        return new RegionAnswer(answers.Status, refusal)
        {
            Recovered = recovery.Recovered,
            StillDown = recovery.StillDown,
            HasOrder = hasOrder,
            OtherRegions = [.. HostedRegions.Of(_region.ActorSystem).Keys.Except([_region.Name])],
        };
    }

    private readonly record struct Lane(IActorRef Sender, int Group, string Entity);

    private sealed record ClientAnswered : IDeadLetterSuppression;

    private sealed record RequestEnded(Lane Lane, object Reply) : IDeadLetterSuppression;
}

/// <summary>Makes the region's actor create the actor of the proxy, or that of the node once its data is open.</summary>
internal sealed record StartNode(LinkSetup Setup, Props Node, Action<IActorRef> OnCreated) : INoSerializationVerificationNeeded;

/// <summary>Makes the region's actor reject new messages, and reply when it has answered the others.</summary>
internal sealed record Drain : INoSerializationVerificationNeeded, IDeadLetterSuppression;

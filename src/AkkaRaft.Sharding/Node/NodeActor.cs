using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Client;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Transport;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>
/// A region's part on one node, and the parent of its replicas. It passes what arrives on the links to the node's parts, and carries out
/// the core's effects. It shares a thread with the replicas and their journal, so its heartbeats stop if that thread does.
/// </summary>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class NodeActor : LinkActor
#pragma warning restore CA1001
{
    /// <summary>How many snapshots a node sends at the same time. They share its links with the entries of all groups.</summary>
    private const int MaxSnapshotTransfers = 2;

    private readonly NodeCore _core;                // Decides about the placement and the replicas.
    private readonly ProxyReplies _proxies;         // Answers the heartbeats of proxies.
    private readonly ReplicaActors _replicas;       // Runs the replicas' servers.
    private readonly ReplicaRouter _router;         // Passes the groups' messages on.
    private readonly PlacementKeeper _placement;    // Reads, changes and saves the placement.
    private readonly NodeAdmission _admission;      // Forms a new region, and notices an older one.
    private readonly NodeCondition _condition;      // Describes the node for the health checks.
    private readonly NodeReporter _reporter;        // Answers questions about the node.
    private readonly StorageMonitor _storage;       // Watches the journal and the disk.
    private readonly NodeShutdown _shutdown;        // Hands over, and stops the replicas.
    private readonly MarkFile _marks;               // Remembers how far each replica has applied.
    private readonly HandlerGate _handlers;         // Pauses the event handlers for backups.
    private readonly RegionMetrics _metrics;
    private readonly NodeSetup _setup;

    public NodeActor(NodeSetup setup, CallQueue calls, HandlerGate handlers)
        : base(setup, calls)
    {
        var self = Self;
        var system = Context.System;
        var protocol = setup.Settings.Protocol;
        _setup = setup;
        _handlers = handlers;
        _proxies = new ProxyReplies(Peers);

        var permits = new SnapshotPermits(MaxSnapshotTransfers, protocol.ElectionTimeoutMax);
        var series = new MetricSeries(setup.Name, setup.Self.Name);
        _marks = new MarkFile(setup.Directory, MarkFile.CurrentBoot());
        var services = new ReplicaServices(setup, self, Outbox, permits, series, system.Scheduler, _marks, Paths, ClientOf);
        var stored = setup.Stored.Select(NodeSetup.ReplicaOf).OfType<(int, int)>();
        _core = new NodeCore(new NodeContext(setup.Options, protocol, setup.StateMachineVersion, Peers), setup.Map, [.. stored]);
        _replicas = new ReplicaActors(Context, setup, _core.Replicas, services);
        _router = new ReplicaRouter(setup, _core, _replicas, Peers, Outbox, Client);
        var placementGroup = new PlacementClient(ClientOf(RegionGroup.Placement));
        _admission = new NodeAdmission(setup, Peers);
        _placement = new PlacementKeeper(Context, setup, _core, _admission, placementGroup, _replicas, Peers, Client, Log);
        _condition = new NodeCondition(setup, _core, Peers, new NodeProblems(system, setup, Log));
        _reporter = new NodeReporter(system, setup, _core, _placement, _admission, _condition, handlers, Peers, Paths);
        _storage = new StorageMonitor(Context, Timers, setup, _core, Peers, services, _condition.Problems, Log);
        _shutdown = new NodeShutdown(_core, _placement, _replicas, Peers);
        _metrics = new RegionMetrics(_core.Replicas, Peers, series);

        // From clients outside the region.
        Receive<ForReplica>(message => Context.Child(message.Name).Forward(message.Message));

        // From the replicas. PlacementReconciler needs no answers.
        Receive<ReplicaChanged>(_router.OnReplicaChanged);
        Receive<TurnWanted>(_router.OnTurnWanted);
        Receive<ReplicaRefused>(ReplicaRouter.OnReplicaRefused);
        Receive<ReplicaReleased>(released => _core.OnReleased(released.Replica));
        Receive<BanDirectory>(ban => throw DirectoryBan.Impose(_setup.Data, ban.Why));
        Receive<Answers>(_ => { });

        // From timers and background work.
        Receive<StartReplicas>(_ => _core.StartSome());
        Receive<JournalChecked>(_storage.OnJournalChecked);
        Receive<MeasureDisk>(_ => _storage.MeasureInBackground());
        Receive<DiskMeasured>(_storage.OnDiskMeasured);
        Receive<MapSaved>(_placement.OnMapSaved);
        Receive<MapCommitted>(committed => _placement.Offer(committed.Map, mustAnnounce: true));
        Receive<PlanEnded>(_placement.OnPlanEnded);

        // From the host.
        Receive<GetNodeView>(get => Sender.Tell(_reporter.View(get.Request)));
        Receive<FormRegion>(_ => Sender.Tell(_core.Maps.Latest is null && _admission.TryTakeOrder()));
        Receive<IsReady>(_ => Sender.Tell(_reporter.IsReady()));
        Receive<GetCondition>(_ => Sender.Tell(_reporter.Condition()));
        Receive<BackupEnded>(ended => _condition.Problems.Update(ProblemKind.BackupsFail, ended.Failure));
        Receive<HostIsStopping>(_ => _shutdown.BeginHandOver());
        Receive<HandOver>(_ => _shutdown.OnHandOver(Sender));
        Receive<StopReplicas>(_ => _shutdown.OnStopReplicas(Sender));

        RaftClient ClientOf(int group) => new(system, setup.ClientSettings, setup.Codec, new GroupRoute(self, calls, group));
    }

    protected override void PreStart()
    {
        base.PreStart();
        Self.Tell(new MeasureDisk());
        _placement.Start();
        _core.Start();
        CarryOutEffects();
    }

    protected override void PostStop()
    {
        _metrics.Dispose();
        base.PostStop();
        _marks.Dispose();
    }

    // A replica's supervisor handles the failures of its server. The supervisor's own failures are bugs, which stop the region.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void AfterMessage()
    {
        CarryOutEffects();
        base.AfterMessage();
    }

    protected override LocalReplica? ReplicaOf(int group) => _core.Replicas.Of(group);

    protected override string? WaitReason() => _reporter.WaitReason();

    protected override void OnEnvelope(Proto.Envelope envelope)
    {
        // A caller with a client's certificate is never more than a proxy.
        if (envelope.IsFromProxy || ClientAddress.IsClient(Sender))
        {
            OnProxyEnvelope(envelope);
            return;
        }

        if (_admission.OnEnvelope(envelope, Sender.Path.Address, _core.Maps.Latest))
        {
            _placement.StopSecondRegion();
        }

        if (!Peers.Accepts(envelope, Sender))
        {
            return;
        }

        switch (envelope)
        {
            case { Heartbeat: not null }:
                OnHeartbeat(envelope);
                break;
            case { Map: not null } when _setup.HasBackup && _core.Maps.Latest is null:
                Peers.Complain(Sender, RegionFormation.WhyNotJoin($"{Sender.Path.Address}"));
                break;
            case { Map: not null, HoldsData: false } when _core.Maps.Latest is null:
                // The sender may be left over from a region that is gone. This node must not join that one.
                break;
            case { Map: { } map }:
                _placement.Offer(MapFormat.Read(map), mustAnnounce: false);
                break;
            case { ReportRequest: { } request }:
                Sender.Tell(Peers.Stamp(new Proto.Envelope { Report = _reporter.Report(request) }, new(envelope.From)));
                break;
            case { Items: not null } when IsForHere(envelope, _core.Maps.Current):
                DeliverAll(envelope);
                break;
        }
    }

    private void OnProxyEnvelope(Proto.Envelope envelope)
    {
        // A region that has stopped is silent, so that its proxies turn to the older one.
        if (!Peers.CanRead(envelope, Sender) || _admission.OlderNode is not null)
        {
            return;
        }

        var proxy = new Recipient(new NodeId(envelope.From), Sender);
        switch (envelope)
        {
            case { Heartbeat: not null }:
                _admission.OnProxy(Sender.Path.Address, _core.Maps.Latest);
                _proxies.OnHeartbeat(proxy, envelope, _placement.Serving);
                break;
            case { ReportRequest: not null }:
                Peers.Send(proxy, new Proto.Envelope { Report = _reporter.ReportForProxies() });
                break;
            case { Items: { } items } when IsForHere(envelope, _placement.Serving):
                foreach (var item in items.All)
                {
                    _router.Serve(proxy, item.Group, ReadRequest(item));
                }

                break;
        }
    }

    /// <summary>Reads an item of a proxy, which can only be a request. The servers check what each request may do.</summary>
    /// <exception cref="SerializationException">It is something else.</exception>
    private object ReadRequest(Proto.Item item)
    {
        // Reading other messages could run further serializers.
        var isRequest = item.Manifest is RaftMessageSerializer.ClientMessageManifest or RaftMessageSerializer.ServerRequestManifest;
        var message = isRequest ? Read(item) : null;
        return message is ClientMessage or ServerRequest ? message : throw new SerializationException("a proxy can send only requests");
    }

    private void OnHeartbeat(Proto.Envelope envelope)
    {
        var from = new NodeId(envelope.From);
        var wasStarting = Peers.IsStarting(from);
        var inputs = Peers.OnHeartbeat(envelope, Sender);
        StopIfOutdated(Peers.StartCheck.Proof);
        UpdateLinks();
        _core.OnHeartbeat(inputs, hasStarted: wasStarting && !Peers.IsStarting(from));
    }

    /// <summary>Bans the data directory if there is proof that it is outdated.</summary>
    /// <remarks>All replicas share the disk, so none of them may vote again. The exception stops the host.</remarks>
    private void StopIfOutdated(string? proof)
    {
        if (proof is not null)
        {
            throw DirectoryBan.Impose(_setup.Data, DirectoryBan.Outdated(proof));
        }
    }

    protected override void AddNodeState(Proto.Heartbeat heartbeat)
    {
        _core.AddNodeState(heartbeat);
        heartbeat.OlderNode = _admission.OlderNode ?? "";
        if (_core.Maps.Latest is null)
        {
            heartbeat.View = _admission.View;
            heartbeat.HasOrder = _admission.HasOrder;
            heartbeat.HasBackup = _setup.HasBackup;
            heartbeat.SampleGroups.AddRange(_setup.SampleGroups);
        }
    }

    protected override void OnLinksChanged()
    {
        _core.OnLinksChanged();
        base.OnLinksChanged();
    }

    protected override void Deliver(NodeId from, int group, object message) => _router.Deliver(from, group, message);

    protected override void OnTick()
    {
        _reporter.OnTick();
        _placement.FormIfDue();
        Peers.OnTick();

        // A node with data greets the seed nodes too. If they are empty, they would otherwise form a second region.
        Peers.Greet(Peers.Cluster.Expected());
        UpdateLinks();
        _core.OnTick();
        _handlers.OnTick(Peers.Now);
        Client.OnTick();
        _condition.OnTick(_core.Maps.Current);
        _metrics.OnNodeProblems(_condition.Problems.All);
        _storage.OnTick();
        _shutdown.OnTick();
    }

    private void CarryOutEffects()
    {
        while (_core.Effects.TryDequeue(out var effect))
        {
            CarryOut(effect);
        }
    }

    private void CarryOut(NodeEffect effect)
    {
        switch (effect)
        {
            case SaveMap(var map):
                _placement.SaveInBackground(map);
                break;
            case SendMap(var to, var map) when Peers.Find(to) is { } peer:
                Peers.Send(peer, new Proto.Envelope { Map = MapFormat.Write(map) });
                break;
            case ReadMap(var known):
                _placement.Read(known);
                break;
            case ChangeMap(var known, var changed):
                _placement.Change(known, changed);
                break;
            case SeedReplica(var replica):
                _replicas.Seed(replica);
                break;
            case StartReplica(var replica):
                _replicas.Start(replica);
                break;
            case ContinueStarting:
                // The next batch lets the other actors go first, so a busy node starts its replicas slowly.
                EndOfTurn.Tell(Context, new StartReplicas());
                break;
            case StopReplica(var replica):
                _replicas.Stop(replica);
                break;
            case DeleteReplica(var group, var number):
                _replicas.Delete(NodeSetup.StreamOf(group, number));
                break;
            case NotifyReplica(var replica):
                _replicas.Tell(replica, new NodeNews());
                break;
            case WakeReplica(var replica, var input):
                _replicas.Tell(replica, new LeaderNews(input));
                break;
            case ReturnTimeout(var replica) when _replicas.Of(replica) is { HeldBack: { } timeout }:
                _replicas.Tell(replica, timeout);
                break;
            case ChangeGroup(var leader, var changes):
                _replicas.Tell(leader, new ClientMessage(new ChangeMembersRequest(changes)));
                break;
            case TransferGroup(var leader, var target, var isOptional):
                _replicas.Tell(leader, new ClientMessage(new TransferRequest(target) { IsOptional = isOptional }));
                break;
        }
    }

    private sealed record StartReplicas : IDeadLetterSuppression;
}

/// <summary>An operator's order to form the region. The node answers whether it has taken it.</summary>
internal sealed record FormRegion;

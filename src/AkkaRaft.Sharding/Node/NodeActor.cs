using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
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
/// A region's part on one node. It is the parent of the node's replicas, and passes messages between them, the links and the client. It
/// shares a thread with the replicas and their journal, so its heartbeats stop if that thread does.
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
    private readonly PlacementClient _placement;    // Reads and changes the placement.
    private readonly NodeAdmission _admission;      // Forms a new region, and notices an older one.
    private readonly NodeCondition _condition;      // Answers the health checks.
    private readonly MarkFile _marks;               // Remembers how far each replica has applied.
    private readonly HandlerGate _handlers;         // Pauses the event handlers for backups.
    private readonly RegionMetrics _metrics;

    private readonly NodeSetup _setup;
    private readonly ReplicaServices _services;
    private IActorRef? _awaitsHandOver;
    private bool _isClosed;

    /// <summary>It is kept until the next tick. A report reads all replicas, so a flood of requests would delay the heartbeats.</summary>
    private Proto.Report? _reportForProxies;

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
        _services = new ReplicaServices(setup, self, Outbox, permits, series, system.Scheduler, _marks, Paths, ClientOf);
        var stored = setup.Stored.Select(NodeSetup.ReplicaOf).OfType<(int, int)>();
        _core = new NodeCore(new NodeContext(setup.Options, protocol, setup.StateMachineVersion, Peers), setup.Map, [.. stored]);
        _replicas = new ReplicaActors(Context, setup, _core.Replicas, _services);
        _placement = new PlacementClient(ClientOf(RegionGroup.Placement));
        _admission = new NodeAdmission(setup, Peers);
        _condition = new NodeCondition(setup, _core, Peers, new NodeProblems(system, setup, Log));
        _metrics = new RegionMetrics(_core.Replicas, Peers, series);

        // From clients outside the region.
        Receive<ForReplica>(message => Context.Child(message.Name).Forward(message.Message));

        // From the replicas. PlacementReconciler needs no answers.
        Receive<ReplicaChanged>(OnReplicaChanged);
        Receive<TurnWanted>(OnTurnWanted);
        Receive<ReplicaRefused>(OnReplicaRefused);
        Receive<ReplicaReleased>(released => _core.OnReleased(released.Replica));
        Receive<BanDirectory>(ban => throw DirectoryBan.Impose(_setup.Data, ban.Why));
        Receive<Answers>(_ => { });

        // From timers and background work.
        Receive<StartReplicas>(_ => _core.StartSome());
        Receive<JournalChecked>(OnJournalChecked);
        Receive<MeasureDisk>(_ => DiskMonitor.MeasureAsync(system, setup.Settings, setup.Data, _services.IsDiskFull)?.PipeTo(self));
        Receive<DiskMeasured>(OnDiskMeasured);
        Receive<MapSaved>(OnMapSaved);
        Receive<MapCommitted>(committed => Offer(committed.Map, mustAnnounce: true));
        Receive<PlanEnded>(OnPlanEnded);

        // From the host.
        Receive<GetNodeView>(get => Sender.Tell(View(get.Request)));
        Receive<FormRegion>(_ => Sender.Tell(_core.Maps.Latest is null && _admission.TryTakeOrder()));
        Receive<IsReady>(_ => Sender.Tell(Serving is { } map && _condition.IsReady(map)));
        Receive<GetCondition>(_ => Sender.Tell(Serving is { } map ? _condition.Describe(map) : ConditionWhileWaiting()));
        Receive<BackupEnded>(ended => _condition.Problems.Update(ProblemKind.BackupsFail, ended.Failure));
        Receive<HostIsStopping>(_ => BeginHandOver());
        Receive<HandOver>(_ => OnHandOver());
        Receive<StopReplicas>(_ => OnStopReplicas());

        RaftClient ClientOf(int group) => new(system, setup.ClientSettings, setup.Codec, new GroupRoute(self, calls, group));
    }

    /// <summary>The placement that this node acts on; null if it has none, or if its region has stopped.</summary>
    private PlacementMap? Serving => _admission.OlderNode is null ? _core.Maps.Current : null;

    private bool IsUnformed => _core.Maps.Current is null && _admission.IsUnformed;

    protected override void PreStart()
    {
        base.PreStart();
        Self.Tell(new MeasureDisk());
        if (_core.Maps.Current is { } map)
        {
            Announce(map);
        }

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

    // The links.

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
            StopSecondRegion();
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
                Offer(MapFormat.Read(map), mustAnnounce: false);
                break;
            case { ReportRequest: { } request }:
                Sender.Tell(Peers.Stamp(new Proto.Envelope { Report = Report(request) }, new(envelope.From)));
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
                _proxies.OnHeartbeat(proxy, envelope, Serving);
                break;
            case { ReportRequest: not null }:
                // The proxy's own request could pause the event handlers.
                _reportForProxies ??= Report(new Proto.ReportRequest());
                Peers.Send(proxy, new Proto.Envelope { Report = _reportForProxies });
                break;
            case { Items: { } items } when IsForHere(envelope, Serving):
                foreach (var item in items.All)
                {
                    Serve(proxy, item.Group, ReadRequest(item));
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

    /// <summary>Stops this node's part in a region that has met an older one.</summary>
    /// <remarks>The node keeps running, so that its heartbeats stop the other nodes of its region, and its status says why.</remarks>
    private void StopSecondRegion()
    {
        Log.Error("{Region}: {Why}", _setup.Name, _admission.WaitReason);
        _isClosed = true;
        Client.OnMap(null);
        _core.Abandon();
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

    protected override void Deliver(NodeId from, int group, object message)
    {
        if (message is PeerMessage { LatestFormat: OlderNodes.Unnamed } unnamed)
        {
            Peers.Older.OnReplicaMessage(unnamed.Version);
        }

        var local = _core.Replicas.Of(group);
        switch (message)
        {
            case PeerMessage { Version: < ClusterFormat.Base }:
                // The node reports the sender once, for all its groups.
                break;
            case PeerMessage { Message: TimeoutNow } when _core.IsStopping:
                // The leader began this transfer before it knew of the stop. It gives up after an election timeout.
                break;
            case PeerMessage or ReportMessage when local is not null:
                _replicas.Tell(local, message);
                _core.OnHeard(local, from);
                break;
            case Answers or StatusAnswer:
                Client.OnAnswer(group, message);
                break;
            case ClientMessage or ServerRequest:
                Serve(new Recipient(from), group, message);
                break;
        }
    }

    /// <summary>Passes a client's message to the replica of a group, or rejects its requests if there is none.</summary>
    private void Serve(Recipient client, int group, object message)
    {
        var local = _core.Replicas.Of(group);
        if (_replicas.Of(local) is { } replica)
        {
            _core.OnRequest(local!);

            // The supervisor answers for a server that is waiting for its disk.
            var receiver = message is GetStatus ? replica.Supervisor : replica.Server ?? replica.Supervisor;
            receiver.Tell(message, replica.RefOf(client));
        }
        else if (message is ClientMessage requests)
        {
            var absent = FailureAnswer.Rejected(Term.Zero, RejectionReason.NotAMember);
            var answers = requests.Requests.Select(request => absent with { Id = request.Id });
            var reply = new Answers(_setup.Self.Name, Term.Zero, [.. answers, .. requests.Overdue.Select(id => new LostAnswer(id))]);
            Outbox.Add(client, group, reply with { MaxRequestBytes = _setup.Settings.MaxAnswerBytes });
        }
    }

    // The replicas.

    private void OnReplicaChanged(ReplicaChanged changed)
    {
        _core.OnReport(changed.Replica, changed.State);
        Client.OnReplicaChanged(changed.Replica);
    }

    private void OnTurnWanted(TurnWanted wanted)
    {
        if (_replicas.Of(wanted.Replica) is { } replica)
        {
            replica.HeldBack = wanted.Timeout;
            _core.OnTimeoutHeldBack(wanted.Replica);
        }
    }

    private static void OnReplicaRefused(ReplicaRefused refused)
    {
        refused.Replica.Refusal = refused.Status;
        refused.Replica.IsDamaged = refused.IsDamaged;
    }

    protected override void OnTick()
    {
        _reportForProxies = null;
        if (_core.Maps.Latest is null && _admission.TryForm(Context.System.Scheduler.Now) is { } first)
        {
            Offer(first.WithOrigin(_setup.BackupOrigin), mustAnnounce: true);
        }

        if (_core.Maps.Latest is null && _admission.TakeConfigurationError() is { } error)
        {
            Log.Error("{Region}: {Why}", _setup.Name, error);
        }

        if (_core.Maps.Latest is null && _admission.TakeWaitForOperator() is { } wait)
        {
            Log.Warning("{Region}: {Why}", _setup.Name, wait);
        }

        Peers.OnTick();

        // A node with data greets the seed nodes too. If they are empty, they would otherwise form a second region.
        Peers.Greet(Peers.Cluster.Expected());
        UpdateLinks();
        _core.OnTick();
        _handlers.OnTick(Peers.Now);
        Client.OnTick();
        _condition.OnTick(_core.Maps.Current);
        _metrics.OnNodeProblems(_condition.Problems.All);
        _setup.Journal.Tell(new CheckJournal());
        _setup.Data.Promises.SaveInBackground();
        if (_setup.Data.Cut.IsSet && _core.HasMadeUpForCut)
        {
            _setup.Data.Cut.Clear();
        }

        if (_awaitsHandOver is { } waiting && _core.HasHandedOver)
        {
            _awaitsHandOver = null;
            waiting.Tell(Akka.Done.Instance);
        }
    }

    private void OnJournalChecked(JournalChecked journal)
    {
        _core.Health.OnJournalChecked(journal.Waited, hasFailed: journal.Failure is not null);
        var isStalled = _core.Health.HasJournalStalled;
        if (isStalled && !Peers.IsSilent)
        {
            Log.Warning(
                "{Region}: the journal has stalled, so the other nodes take over all groups. Check its disk and the host's thread pool",
                _setup.Name);
        }

        Peers.IsSilent = isStalled;
        var stall = isStalled ? "the journal of this node has stalled" : null;
        _condition.Problems.Update(ProblemKind.JournalFails, journal.Failure ?? stall);
        _condition.Problems.Update(ProblemKind.JournalNotTrimmed, journal.TrimFailure);
    }

    private void OnDiskMeasured(DiskMeasured disk)
    {
        Timers.StartSingleTimer(nameof(MeasureDisk), new MeasureDisk(), DiskMonitor.Interval);
        _condition.Problems.OfDisk = disk.Problems;
        if (disk.IsFull != _services.IsDiskFull)
        {
            _services.IsDiskFull = disk.IsFull;
            Log.Warning("{Region}: {Action} entries: {Details}", _setup.Name, disk.IsFull ? "refusing" : "accepting", disk.Details);
        }

        var isLow = disk.FreeBytes / 2 < _setup.Settings.MinFreeDiskBytes;
        _core.OnDiskMeasured(disk.IsFull ? DiskSpace.Full : isLow ? DiskSpace.Low : DiskSpace.Enough);
    }

    // The placement.

    /// <inheritdoc cref="PlacementStore.Offer" />
    private void Offer(PlacementMap map, bool mustAnnounce)
    {
        if (!_core.Maps.IsNewer(map))
        {
            return;
        }

        // Saving that map would delete the replicas here, which may have entries that no survivor had.
        if (map.Abandoned.Contains(_setup.Self))
        {
            throw DirectoryBan.Impose(_setup.Data, DirectoryBan.Abandoned());
        }

        _setup.RequireGroups(map);
        _core.Offer(map, mustAnnounce);
    }

    private void OnPlanEnded(PlanEnded ended)
    {
        _core.OnPlanEnded(ended.Failure?.Message);
        if (ended.Map is { } map)
        {
            Offer(map, mustAnnounce: true);
        }
        else
        {
            Log.Warning("{Region}: the placement cannot be changed at the moment. {Why}", _setup.Name, ended.Failure!.Message);
        }
    }

    private void OnMapSaved(MapSaved saved)
    {
        if (saved.Failure is { } failure)
        {
            // Each tick tries again, so only the first failure is logged.
            if (!_core.Maps.CannotSave)
            {
                Log.Error("{Region}: the placement cannot be saved, so no replica moves here. {Why}", _setup.Name, failure.Message);
            }

            _core.OnMapNotSaved();
            return;
        }

        if (!_isClosed)
        {
            Announce(saved.Map);
        }

        _core.OnMapSaved(saved.Map);
    }

    private void Announce(PlacementMap map)
    {
        if (Client.Map is null)
        {
            Log.Info("{Region}: this is the node {Node} of a region with {Groups} groups", _setup.Name, _setup.Self, map.GroupCount);

            // The core deletes only what has the name of a replica.
            foreach (var stray in _setup.Stored.Where(stream => NodeSetup.ReplicaOf(stream) is null))
            {
                _replicas.Delete(stray);
            }
        }

        foreach (var node in map.Nodes.Where(node => Client.Map is { } former && former.Find(node.Id)?.State != node.State))
        {
            Log.Info("{Region}: the node {Node} at {Address} is now {State}", _setup.Name, node.Id, node.Address, node.State);
        }

        Client.OnMap(map);
        Peers.OnMap(map);
    }

    // The effects.

    private void CarryOutEffects()
    {
        while (_core.Effects.TryDequeue(out var effect))
        {
            CarryOut(effect);
        }
    }

    private void CarryOut(NodeEffect effect)
    {
        var self = Self;
        switch (effect)
        {
            case SaveMap(var map):
                // All groups run on this thread, so it must not wait for the disk.
                Task.Run(() => Save(map))
                    .PipeTo(self, success: () => new MapSaved(map, Failure: null), failure: cause => new MapSaved(map, cause));
                break;
            case SendMap(var to, var map) when Peers.Find(to) is { } peer:
                Peers.Send(peer, new Proto.Envelope { Map = MapFormat.Write(map) });
                break;
            case ReadMap(var known):
                AskPlacementGroup(() => _placement.ReadAsync(known));
                break;
            case ChangeMap(var known, var changed):
                AskPlacementGroup(() => _placement.ChangeAsync(known, changed));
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

    private void Save(PlacementMap map)
    {
        _setup.Data.WhileLocked(() => MapFormat.Save(map, _setup.Directory));
        _setup.Data.UpdateIdentity(map.History, map.Format);
    }

    private void AskPlacementGroup(Func<Task<PlacementMap>> request) => Task.Run(request).PipeTo(
        Self, success: map => new PlanEnded(map, Failure: null), failure: cause => new PlanEnded(Map: null, cause));

    // The host.

    protected override string? WaitReason() =>
        Serving is null ? Peers.WithCauses(_admission.WaitReason, Peers.Cluster.Seeds.Concat(Peers.Cluster.Others())) : null;

    private HealthFacts ConditionWhileWaiting() =>
        HealthFacts.Waiting(_admission.WaitReason) with { IsNew = IsUnformed, Warnings = [.. _condition.Problems.All] };

    private NodeView View(Proto.ReportRequest request)
    {
        var others = Peers.All.Where(peer => peer is { IsUp: true, Heartbeat.HasBackup: false } && peer.Heartbeat.Groups == _setup.Groups)
            .Where(peer => SampleIds.Difference(peer.Heartbeat.SampleGroups, _setup.SampleGroups) is null)
            .Select(peer => Placed(peer.Id, peer.Address));
        return new NodeView(_setup.Self, Serving, WaitReason(), Report(request), RequestsFor(request), Paths)
        {
            IsUnformed = IsUnformed,
            Dials = Peers.Dials,
            RefusesOlderNodes = Peers.Older.AnyIsRefused(Peers.NeededFormat),
            Reachable = [Placed(_setup.Self, Peers.Cluster.Self), .. others],
        };

        static PlacedNode Placed(NodeId id, Address address) => new(id, $"{address}", RegionNodeState.Active);
    }

    private Proto.Report Report(Proto.ReportRequest request)
    {
        if (request.Lost.Count > 0)
        {
            return new Proto.Report
            {
                Survivors =
                {
                    RegionStatusCollector.SurvivorsOf(_core.Replicas.All, request.Lost.Select(node => new NodeId(node)).ToHashSet()),
                },
                MapVersion = _core.Maps.Current?.Version ?? 0,
                Linked = { Peers.All.Where(peer => peer.IsUp).Select(peer => peer.Id.Value) },
            };
        }

        var report = RegionStatusCollector.ReportOf(_core, _condition.JournalFailure, _setup.BuildId);
        report.IsDowned = Peers.Cluster.IsDowned;
        report.Exposure = Exposure.Of(Context.System).Problem?.Description ?? "";
        report.Certificates = _condition.CertificateProblem ?? "";
        report.Notice = _condition.Notice ?? "";
        report.IsPaused = _handlers.OnRequest(request, Peers.Now);
        return report;
    }

    private void OnHandOver()
    {
        _awaitsHandOver = Sender;
        BeginHandOver();
    }

    private void BeginHandOver()
    {
        _core.BeginStop();

        // The others must know first. They would otherwise send each leadership back to this node, which the placement prefers.
        foreach (var peer in Peers.All)
        {
            Peers.SendHeartbeat(peer);
        }
    }

    private void OnStopReplicas()
    {
        _isClosed = true;
        _core.Replicas.Close();
        _replicas.StopAllAsync().PipeTo(Sender, success: () => Akka.Done.Instance);
    }

    private sealed record StartReplicas : IDeadLetterSuppression;

    private sealed record MapSaved(PlacementMap Map, Exception? Failure) : IDeadLetterSuppression;

    private sealed record PlanEnded(PlacementMap? Map, Exception? Failure) : IDeadLetterSuppression;
}

/// <summary>The placement group has returned this map.</summary>
internal sealed record MapCommitted(PlacementMap Map) : IDeadLetterSuppression;

/// <summary>An operator's order to form the region. The node answers whether it has taken it.</summary>
internal sealed record FormRegion;

/// <summary>Asks whether the node holds its share of the placement, and all its replicas are caught-up voters.</summary>
internal sealed record IsReady;

/// <summary>Tells the node to pass on all its leaderships, and to reply when it has.</summary>
internal sealed record HandOver;

internal sealed record StopReplicas;

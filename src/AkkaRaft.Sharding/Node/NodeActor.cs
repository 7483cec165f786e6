using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Links;
using AkkaRaft.Core.Messages;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Server.Backups;
using AkkaRaft.Server.Health;
using AkkaRaft.Server.Persistence;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Storage;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>
/// A region's part on one node. It is the parent of the node's replicas, and passes messages between them, the links and the client. It
/// shares a thread with the replicas and their journal, so its beats stop if that thread does.
/// </summary>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class NodeActor : ReceiveActor, IWithTimers
#pragma warning restore CA1001
{
    /// <summary>The same as the shortest backoff of a call.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    private readonly PeerNodes _peers;              // Exchanges beats with the other nodes.
    private readonly Outbox _outbox;                // Batches the messages of all groups.
    private readonly ReplicaTable _replicas;        // Starts and deletes replicas.
    private readonly ElectionTurns _turns;          // Limits the elections.
    private readonly LeaderDuties _duties;          // Moves replicas and leaderships.
    private readonly RegionClient _client;          // Sends this node's calls.
    private readonly NodeAdmission _admission;      // Forms a new region, and says when this node may take part.
    private readonly MapKeeper _maps;               // Saves the placement, and passes it on.
    private readonly PlacementLeader _planning;     // Changes the placement.
    private readonly NodeCondition _condition;      // Answers the health checks.
    private readonly MarkFile _marks;               // Remembers how far each replica has applied.
    private readonly ReplicaPaths _paths;           // Names the replicas for clients outside the region.
    private readonly HandlerGate _handlers;         // Pauses the event handlers for backups.
    private readonly RegionMetrics _metrics;

    private readonly NodeSetup _setup;
    private readonly CallQueue _calls;
    private readonly RaftMessageSerializer _serializer = new((ExtendedActorSystem)Context.System);
    private readonly BoundedLog _log = BoundedLog.For(Context);
    private IActorRef? _awaitsHandOver;
    private bool _isDiskFull;
    private bool _isRetrySet;
    private bool _isClosed;

    public NodeActor(NodeSetup setup, CallQueue calls, HandlerGate handlers)
    {
        var self = Self;
        var system = Context.System;
        var protocol = setup.Settings.Protocol;
        _setup = setup;
        _calls = calls;
        _handlers = handlers;
        _peers = new PeerNodes(Context, setup, AddNews);
        _outbox = new Outbox(self, setup, _serializer);

        var permits = new SnapshotPermits(setup.Options.MaxSnapshotTransfers, protocol.ElectionTimeoutMax);
        var series = new MetricSeries(setup.Name, setup.Self.Name);
        _marks = new MarkFile(setup.Directory, MarkFile.CurrentBoot());
        _paths = new ReplicaPaths(self, _peers);
        var services = new ReplicaServices(setup, self, _outbox, permits, series, system.Scheduler, _marks, _paths, ClientOf);
        _replicas = new ReplicaTable(Context, setup, _peers, services);
        _turns = new ElectionTurns(_peers.IsUp, protocol.ElectionTimeoutMin);
        _duties = new LeaderDuties(self, setup, _peers);
        _client = new RegionClient(setup, _peers, _outbox, _replicas, WhyWaiting);
        _admission = new NodeAdmission(setup, _peers);
        _maps = new MapKeeper(self, setup, _peers, _log);
        _planning = new PlacementLeader(self, setup, _peers, _duties, new PlacementClient(ClientOf(RegionGroup.Placement)), _log);
        _condition = new NodeCondition(setup, _replicas, _peers, [.. CertificateInUse.OfRemoting(system)], _log);
        _metrics = new RegionMetrics(_replicas, _peers, series);

        // From the other nodes, and from this node's callers.
        Receive<LinkMessage>(message => OnEnvelope(message.Envelope));
        Receive<Outbox>(_ => _outbox.Flush(_peers, (group, message) => Deliver(setup.Self, group, message)));
        Receive<CallQueue>(_ => _calls.MoveTo(_client.Add));
        Receive<ConnectionEnded>(OnConnectionEnded);

        // From the replicas. LeaderDuties needs no answers.
        Receive<ReplicaChanged>(OnReplicaChanged);
        Receive<TurnWanted>(wanted => _turns.OnWanted(wanted.Replica, wanted.Timeout, _peers.Now));
        Receive<Terminated>(stopped => _replicas.OnStopped(stopped.ActorRef));
        Receive<CopyIsOutdated>(outdated => StopIfOutdated(outdated.Proof));
        Receive<Answers>(_ => { });

        // From timers and background work.
        Receive<Tick>(_ => OnTick());
        Receive<RetryCalls>(_ => OnRetry());
        Receive<StartReplicas>(_ => _replicas.StartSome());
        Receive<ReplicaSeeded>(seeded => _replicas.OnSeeded(seeded.Replica));
        Receive<JournalChecked>(OnJournalChecked);
        Receive<MeasureDisk>(_ => DiskMonitor.MeasureAsync(Context.System, setup.Settings, setup.Data, _isDiskFull)?.PipeTo(self));
        Receive<DiskMeasured>(OnDiskMeasured);
        Receive<MapSaved>(OnMapSaved);
        Receive<MapCommitted>(committed => _maps.Offer(committed.Map, isNews: true));
        Receive<PlanEnded>(OnPlanEnded);

        // From the host.
        Receive<GetNodeView>(get => Sender.Tell(View(get.Request)));
        Receive<IsReady>(_ => Sender.Tell(Serving is { } map && _condition.IsReady(map)));
        Receive<GetCondition>(_ => Sender.Tell(Serving is { } map ? _condition.Describe(map) : HostCondition.Waiting(WhyWaiting()!)));
        Receive<BackupEnded>(ended => _condition.Problems.Update(ProblemKind.BackupsFail, ended.Failure));
        Receive<HandOver>(_ => OnHandOver());
        Receive<StopReplicas>(_ => OnStopReplicas());

        RaftClient ClientOf(int group) => new(system, setup.ClientSettings, setup.Codec, new GroupRoute(self, calls, group));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The placement that this node acts on; null if it has none, or if its region has stopped.</summary>
    private PlacementMap? Serving => _admission.OlderNode is null ? _maps.Current : null;

    protected override void PreStart()
    {
        // Late beats would take the links down, which wakes all groups and delays the next beats even more.
        GuardedMessageQueue.MakeUrgent(Context);
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
        Self.Tell(new Tick());
        Self.Tell(new MeasureDisk());
        if (_maps.Current is { } map)
        {
            Adopt(map);
        }
    }

    protected override void PostStop()
    {
        _metrics.Dispose();
        _calls.Close();
        _calls.MoveTo(_client.Add);
        _client.FailAll();
        _marks.Dispose();
    }

    /// <summary>A replica's supervisor handles the failures of its server. Its own are bugs, which stop the region.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    /// <summary>Many kinds of messages let calls go on, so they are sent in one place.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        var isHandled = base.AroundReceive(receive, message);
        _client.SendDue();
        if (_client.NeedsRetry && !_isRetrySet)
        {
            _isRetrySet = true;
            Timers.StartSingleTimer(nameof(RetryCalls), new RetryCalls(), RetryInterval);
        }

        return isHandled;
    }

    // The links.

    private void OnEnvelope(Proto.Envelope envelope)
    {
        if (_admission.OnEnvelope(envelope, Sender.Path.Address, _maps.Latest))
        {
            StopSecondRegion();
        }

        if (!_peers.Accepts(envelope, Sender))
        {
            return;
        }

        try
        {
            switch (envelope)
            {
                case { Beat: not null }:
                    OnBeat(envelope);
                    break;
                case { Map: not null } when _setup.HasBackup && _maps.Latest is null:
                    _peers.Complain(Sender, RegionFormation.WhyNotJoin($"{Sender.Path.Address}"));
                    break;
                case { Map: { } map }:
                    _maps.Offer(MapFormat.Read(map), isNews: false);
                    break;
                case { ReportRequest: { } request }:
                    Sender.Tell(_peers.Stamp(new Proto.Envelope { Report = Report(request) }, new(envelope.From)));
                    break;
                case { Items: { } items } when envelope.To == _setup.Self.Value && envelope.History == _maps.Current?.History:
                    foreach (var item in items.All)
                    {
                        Deliver(new NodeId(envelope.From), item.Group, _serializer.FromBinary(item.Data.ToByteArray(), item.Manifest));
                    }

                    break;
            }
        }
        catch (SerializationException cause)
        {
            _peers.Complain(Sender, $"it is unreadable: {cause.Message}");
        }
    }

    private void OnBeat(Proto.Envelope envelope)
    {
        var from = new NodeId(envelope.From);
        var wasStarting = _peers.IsStarting(from);
        var inputs = _peers.OnBeat(envelope, Sender);
        StopIfOutdated(_peers.StartCheck.Proof);
        UpdateLinks();
        StartReplicasIfAllowed();
        if (wasStarting && !_peers.IsStarting(from))
        {
            _replicas.OnLinksChanged();
        }

        foreach (var (group, input) in inputs)
        {
            _replicas.Of(group)?.Server?.Tell(input);
        }
    }

    /// <summary>All replicas share the disk, so none of them may vote again. The exception stops the host.</summary>
    private void StopIfOutdated(string? proof)
    {
        if (proof is not null)
        {
            throw DirectoryBan.Impose(_setup.Data, DirectoryBan.Outdated(proof));
        }
    }

    /// <summary>The node keeps running, so that its beats stop the other nodes of its region, and its status says why.</summary>
    private void StopSecondRegion()
    {
        _log.Error("{Region}: {Why}", _setup.Name, _admission.WhyWaiting);
        _isClosed = true;
        _client.OnMap(null);
        foreach (var replica in _replicas.Close())
        {
            Review(replica);
        }
    }

    private void StartReplicasIfAllowed()
    {
        // The latest placement counts even if it is not on disk, because a node with a full disk must still start.
        if (!_replicas.IsOpen && _maps.Current is not null && _admission.MayStartReplicas(_maps.Latest!))
        {
            _replicas.Open();
        }
    }

    private void AddNews(Proto.Beat beat)
    {
        beat.MapVersion = _maps.Latest?.Version ?? 0;
        beat.Groups = _setup.Groups;
        beat.RulesVersion = _setup.RulesVersion;
        beat.IsStarting = _replicas.IsStarting;
        beat.IsStopping = _duties.IsStopping;
        beat.View = _maps.Latest is null ? _admission.View : 0;
        beat.HasBackup = _setup.HasBackup && _maps.Latest is null;
        beat.OlderNode = _admission.OlderNode ?? "";
        beat.Settled.AddRange(_duties.Settled.Select(move => new Proto.Settled { Group = move.Group, Newest = move.Newest }));
    }

    private void OnConnectionEnded(ConnectionEnded ended)
    {
        _peers.OnConnectionEnded(ended.Node);
        UpdateLinks();
    }

    private void UpdateLinks()
    {
        if (_peers.UpdateLinks())
        {
            _replicas.OnLinksChanged();
            _turns.OnLinksChanged(_peers.Now);
            _client.OnLinksChanged();
        }
    }

    private void Deliver(NodeId from, int group, object message)
    {
        var replica = _replicas.Of(group);
        switch (message)
        {
            case PeerMessage { Message: TimeoutNow } when _duties.IsStopping:
                // The leader began this transfer before it knew of the stop. It gives up after an election timeout.
                break;
            case PeerMessage or ReportMessage when replica is not null:
                _replicas.Deliver(replica, from, message);
                break;
            case Answers or StatusAnswer:
                _client.OnAnswer(group, message);
                break;
            case ClientMessage or ServerRequest when replica?.Supervisor is { } supervisor:
                _turns.Hurry(replica);
                (replica.Server ?? supervisor).Tell(message, replica.ClientOn(from));
                break;
            case ClientMessage requests:
                var absent = FailureAnswer.Refusal(Term.Zero, RejectionReason.NotAMember);
                var answers = requests.Requests.Select(request => absent with { Id = request.Id });
                _outbox.Add(from, group, new Answers(_setup.Self.Name, Term.Zero, [.. answers]));
                break;
        }
    }

    // The replicas.

    private void OnReplicaChanged(ReplicaChanged changed)
    {
        if (_replicas.Of(changed.Replica.Group) == changed.Replica)
        {
            changed.Replica.State = changed.State;
            changed.Replica.HasRun |= changed.State is not null;
            Review(changed.Replica);
        }
    }

    private void Review(Replica replica)
    {
        _peers.Links.Report(replica.Group, StandingOf(replica));
        _turns.OnChanged(replica, _peers.Now);
        _duties.Review(replica);
        _client.OnReplicaChanged(replica);
    }

    private static Standing? StandingOf(Replica replica) => replica.State switch
    {
        null => null,
        { Role: RaftRole.Leader } state => new Standing(
            state.Term, Follows: null, [.. state.Configuration.Members.Where(member => member != replica.Id.Name).Select(NodeOf)]),
        var state => new Standing(state.Term, state.Leader is { } leader ? NodeOf(leader) : null, Leads: []),
    };

    private static ServerId NodeOf(ServerId replica) => NodeId.In(replica.Value).Name;

    private void OnTick()
    {
        // A periodic timer would deliver all missed ticks at once after a pause.
        Timers.StartSingleTimer(nameof(Tick), new Tick(), _setup.Settings.Protocol.HeartbeatInterval);
        if (_maps.Latest is { } map)
        {
            _planning.OnTick(map, _replicas.Of(RegionGroup.Placement));
        }
        else if (_admission.TryForm(Context.System.Scheduler.Now) is { } first)
        {
            _maps.Offer(first, isNews: true);
        }

        _peers.OnTick();
        UpdateLinks();
        StartReplicasIfAllowed();
        if (_admission.OlderNode is null)
        {
            // An empty node must get the placement of the older region.
            _maps.OnTick();
        }

        _handlers.OnTick(_peers.Now);
        _turns.OnTick(_peers.Now);
        _duties.OnTick();
        _client.OnTick();
        _condition.OnTick(Context.System.Scheduler.Now, _maps.Current);
        _setup.Journal.Tell(new CheckJournal());
        if (_awaitsHandOver is { } waiting && _duties.HasHandedOver(_replicas.All))
        {
            _awaitsHandOver = null;
            waiting.Tell(Akka.Done.Instance);
        }
    }

    private void OnRetry()
    {
        _isRetrySet = false;
        _client.Retry();
    }

    private void OnJournalChecked(JournalChecked journal)
    {
        var isStalled = journal.Waited >= _setup.Settings.Protocol.MaxWriteStall;
        if (isStalled && !_peers.IsSilent)
        {
            _log.Warning(
                "{Region}: the journal has stalled, so the other nodes take over all groups. Check its disk and the host's thread pool",
                _setup.Name);
        }

        _peers.IsSilent = isStalled;
        var stall = isStalled ? "the journal of this node has stalled" : null;
        _condition.Problems.Update(ProblemKind.JournalFails, journal.Failure ?? stall);
        _condition.Problems.Update(ProblemKind.JournalNotTrimmed, journal.TrimFailure);
    }

    private void OnDiskMeasured(DiskMeasured disk)
    {
        Timers.StartSingleTimer(nameof(MeasureDisk), new MeasureDisk(), DiskMonitor.Interval);
        _condition.Problems.OfDisk = disk.Problems;
        if (disk.IsFull != _isDiskFull)
        {
            _isDiskFull = disk.IsFull;
            _replicas.SetDiskFull(disk.IsFull);
            _log.Warning("{Region}: {Action} entries: {Details}", _setup.Name, disk.IsFull ? "refusing" : "accepting", disk.Details);
        }
    }

    // The placement.

    private void OnPlanEnded(PlanEnded ended)
    {
        if (_planning.OnEnded(ended) is { } map)
        {
            _maps.Offer(map, isNews: true);
        }
    }

    private void OnMapSaved(MapSaved saved)
    {
        if (_maps.OnSaved(saved) && !_isClosed)
        {
            Adopt(saved.Map);
        }
    }

    private void Adopt(PlacementMap map)
    {
        if (_client.Map is null)
        {
            _log.Info("{Region}: this is the node {Node} of a region with {Groups} groups", _setup.Name, _setup.Self, map.GroupCount);
        }

        foreach (var node in map.Nodes.Where(node => _client.Map is { } former && former.Find(node.Id)?.State != node.State))
        {
            _log.Info("{Region}: the node {Node} at {Address} is now {State}", _setup.Name, node.Id, node.Address, node.State);
        }

        _client.OnMap(map);
        _peers.OnMap(map);
        foreach (var replica in _replicas.Adopt(map))
        {
            Review(replica);
        }

        StartReplicasIfAllowed();
    }

    // The host.

    private string? WhyWaiting() => Serving is null ? _admission.WhyWaiting : null;

    private NodeView View(Proto.ReportRequest request)
    {
        var linked = _peers.All.Where(peer => peer.IsUp).ToList();
        var requests = linked.Select(
            peer => new PeerRequest(peer.Speaker, _peers.Stamp(new Proto.Envelope { ReportRequest = request }, peer.Id)));

        var others = linked.Where(peer => !peer.Beat.HasBackup && peer.Beat.Groups == _setup.Groups)
            .Select(peer => Placed(peer.Id, peer.Address));
        return new NodeView(_setup.Self, Serving, WhyWaiting(), Report(request), [.. requests], _paths)
        {
            Reachable = [Placed(_setup.Self, _peers.Cluster.Self), .. others],
        };

        static PlacedNode Placed(NodeId id, Address address) => new(id, $"{address}", RegionNodeState.Active);
    }

    private Proto.Report Report(Proto.ReportRequest request)
    {
        if (request.Lost.Count > 0)
        {
            return new Proto.Report
            {
                Survivors = { RegionSurvey.SurvivorsOf(_replicas.All, request.Lost.Select(node => new NodeId(node)).ToHashSet()) },
                MapVersion = _maps.Current?.Version ?? 0,
                Linked = { _peers.All.Where(peer => peer.IsUp).Select(peer => peer.Id.Value) },
            };
        }

        var report = RegionSurvey.ReportOf(_replicas.All, _condition.JournalFailure, _setup.Build);
        report.IsPaused = _handlers.OnRequest(request, _peers.Now);
        return report;
    }

    private void OnHandOver()
    {
        _awaitsHandOver = Sender;
        _turns.IsClosed = true;
        _duties.BeginStop();

        // The others must know first. They would otherwise send each leadership back to this node, which the placement prefers.
        foreach (var peer in _peers.All)
        {
            _peers.SendBeat(peer);
        }

        foreach (var replica in _replicas.All)
        {
            _duties.Review(replica);
        }
    }

    private void OnStopReplicas()
    {
        _isClosed = true;
        _replicas.StopAllAsync().PipeTo(Sender, success: () => Akka.Done.Instance);
    }

    private sealed record Tick : IDeadLetterSuppression;

    private sealed record RetryCalls;
}

/// <summary>Asks whether the node holds its share of the placement, and all its replicas have a leader and their voters.</summary>
internal sealed record IsReady;

/// <summary>Tells the node to pass on all its leaderships, and to reply when it has.</summary>
internal sealed record HandOver;

internal sealed record StopReplicas;

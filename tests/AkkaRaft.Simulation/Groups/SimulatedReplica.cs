using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;

namespace AkkaRaft.Simulation;

/// <summary>One server of a region's node, with its state. Writes take time, and a crash loses those that are not durable.</summary>
internal sealed class SimulatedReplica(GroupWorld world, SimulatedNode node, LocalReplica local)
{
    private static readonly TimeSpan WriteTime = TimeSpan.FromMilliseconds(3);
    private static readonly TimeSpan ApplyTime = TimeSpan.FromMilliseconds(1);

    private readonly ReplicaData _data = node.Disk.DataOf(local.Group, local.Id.Number);
    private readonly Dictionary<RaftTimer, SetTimer> _timers = [];
    private readonly Dictionary<IRequest, Action<MapMessage?>> _calls = [];
    private GroupState _state = null!;
    private RaftServer? _server;
    private StartCheck _startCheck = null!;
    private GroupReporter _reporter = null!;
    private IReadOnlyList<ServerProblem> _problems = [];
    private (UnhealthyReasons Reasons, bool LacksVersion) _described;
    private IReadOnlySet<ServerId> _linked = new HashSet<ServerId>();
    private byte[] _incoming = [];
    private long _requests;
    private bool _lacksVersion;
    private bool _awaitsTurn;
    private bool _hasEnded;

    public LocalReplica Local => local;

    /// <summary>Null while it is not running.</summary>
    public ProtocolView? Server => _server?.View;

    private int Group => local.Group;

    private long Incarnation => MemberSteps.IncarnationOf(local.Id.Node);

    public void Start()
    {
        if (Server is not null || _hasEnded)
        {
            return;
        }

        if (_data.IsDamaged)
        {
            local.IsDamaged = world.Mutation != RegionMutation.HidesDamage;
            return;
        }

        var stored = _data.Replay();
        var rules = Group == RegionGroup.Placement ? 1 : node.StateMachineVersion;
        var profile = new StateMachineProfile
        {
            LatestVersion = rules,
            ActivatesVersions = true,
            MinVotersForActivation = PlacementMap.ReplicasPerGroup,
        };
        var options = GroupWorld.Protocol with { SuccessionSeed = Group + 2 };
        _state = new GroupState(Group == RegionGroup.Placement) { Configuration = stored.Bootstrap ?? ClusterConfiguration.Empty };
        _reporter = new GroupReporter();
        _lacksVersion = false;
        _awaitsTurn = false;
        var onDisk = new Promise(stored.CurrentTerm, stored.LastIndex);
        var isRestart = (!stored.IsEmpty || node.HasRestarted) && world.Mutation != RegionMutation.VotesAtColdStart;
        _server = new RaftServer(local.Id.Name, [], stored, options, world.Random.NextULong(), Incarnation, stateMachine: profile);
        _startCheck = new StartCheck(local.Id.Name, (long)(world.Random.NextULong() | 1), onDisk, isNew: false) { Protocol = Server };
        var hasCutWrite = node.Disk.HasCutMark && world.Mutation != RegionMutation.ForgetsCut;
        Step(new Started(world.Now) { IsRestart = isRestart, HasCutWrite = hasCutWrite });
        if (local.Initial is { } initial)
        {
            Step(new Bootstrap(world.Now, initial));
        }

        TakeNews();
        AskAgainLater(_server.View);
    }

    /// <summary>The server fails. Its supervisor may start it again.</summary>
    public void Stop()
    {
        _server = null;
        node.Report(local, report: null);
    }

    /// <summary>The node stops it permanently.</summary>
    public void End()
    {
        _server = null;
        _hasEnded = true;
    }

    public void Damage()
    {
        _data.IsDamaged = true;
        Stop();
        Start();
    }

    public RequestId NextRequest()
    {
        _requests++;
        return new RequestId(_requests);
    }

    public void Propose() => Propose(NextRequest(), new Command(1, "", new byte[1]));

    /// <summary>Sends the placement group a command, or else a query. The callback gets null if that has failed.</summary>
    public void Call(Command? command, Action<MapMessage?> onAnswer)
    {
        var request = NextRequest();
        _calls[request] = onAnswer;
        if (command is null)
        {
            Step(new Read(world.Now, request, Forwarded: true));
        }
        else
        {
            Propose(request, command);
        }
    }

    public void TakeNews()
    {
        _linked = world.Mutation == RegionMutation.IgnoresLinkDown ? local.Linked.Union(_linked).ToHashSet() : local.Linked;
        Step(new LinksChanged(world.Now, _linked));
        var isFull = node.Core.Health.Disk == DiskSpace.Full;
        if (Server?.UnhealthyReasons.HasFlag(UnhealthyReasons.DiskFull) == !isFull)
        {
            Step(new DiskSpaceChanged(world.Now, isFull));
        }

        if (local.MaxFormat > Server?.MaxFormat)
        {
            Step(new FormatAllowed(world.Now, local.MaxFormat));
        }

        if (Server is { } server)
        {
            SendAll(server, _startCheck.AnnouncementsTo(server.Witnesses));
        }
    }

    public void OnTurn()
    {
        if (_awaitsTurn)
        {
            _awaitsTurn = false;
            Step(new TimerElapsed(world.Now, RaftTimer.Election));
        }
    }

    public void Step(RaftInput input)
    {
        if (Server is not { } server)
        {
            return;
        }

        var effects = _server!.Step(input);
        Report(server);
        foreach (var effect in effects)
        {
            CarryOut(server, effect);
        }
    }

    private void Propose(IRequest request, Command command) =>
        Step(new Propose(world.Now, [new Proposal(request, command, Forwarded: true)]));

    private void Report(ProtocolView server)
    {
        if (_described != (server.UnhealthyReasons, _lacksVersion))
        {
            _described = (server.UnhealthyReasons, _lacksVersion);
            var reasons = server.UnhealthyReasons | (_lacksVersion ? UnhealthyReasons.StateMachineHalted : UnhealthyReasons.None);
            var kinds = Enum.GetValues<UnhealthyReasons>().Where(reason => (reasons & reason) != 0).Select(reason => $"{reason}");
            _problems = [.. kinds.Select(kind => new ServerProblem(Enum.Parse<ProblemKind>(kind), kind))];
        }

        if (_reporter.Next(server, _problems, world.Now) is { } report)
        {
            node.Report(local, report);
        }
    }

    private void CarryOut(ProtocolView server, RaftEffect effect)
    {
        switch (effect)
        {
            case Persist persist:
                Later(server, WriteTime, () => Write(persist));
                break;
            case Send send:
                Send(server, send.Message);
                break;
            case SendReport { Report: var report }:
                Send(report.To, replica => replica.Step(new ReportReceived(world.Now, report)));
                break;
            case Joined joined:
                _state.Configuration = joined.Configuration;
                break;
            case Apply apply:
                foreach (var entry in apply.Entries)
                {
                    world.Ledger.OnCommitted(Group, entry);
                }

                Later(server, ApplyTime, () => Apply(apply));
                break;
            case Serve serve:
                Later(server, ApplyTime, () => Answer(serve.Request, _state.Stored));
                break;
            case Reply reply:
                Answer(reply.Request, answer: null);
                break;
            case SetTimer timer:
                world.GroupActivity++;
                _timers[timer.Timer] = timer;
                Later(server, timer.After, () => Fire(server, timer));
                break;
            case RoleChanged { Role: RaftRole.Leader } changed:
                world.Ledger.OnLeader(Group, changed.Term, local.Id.Name);
                break;
            case TakeSnapshot:
                Later(server, ApplyTime, Capture);
                break;
            case SendSnapshotChunk chunk:
                Send(server, Read(chunk));
                break;
            case StoreSnapshotChunk chunk:
                Later(server, WriteTime, () => Store(chunk));
                break;
            case RestoreSnapshot { Snapshot: var snapshot }:
                Later(server, ApplyTime, () => Restore(snapshot));
                break;
        }
    }

    private void Write(Persist persist)
    {
        node.Disk.LastWrite = (_data, _data.Journal.Count);
        _data.Journal.AddRange(persist.Events);
        node.Disk.Written++;
        Step(new Persisted(world.Now, persist.Sequence));
    }

    private void Send(ProtocolView server, RaftMessage message)
    {
        var sent = new MessageReceived(world.Now, message)
        {
            History = server.History,
            Incarnation = Incarnation,
            LatestFormat = node.LatestFormat,
        };
        var start = _startCheck.Start;
        Send(message.To, replica => replica.Receive(sent with { Now = world.Now }, start));
    }

    private void SendAll(ProtocolView server, IEnumerable<RaftMessage> messages) =>
        messages.ToList().ForEach(message => Send(server, message));

    private void Receive(MessageReceived received, long senderStart)
    {
        if (Server is not { } server || received.Message.To != server.Id)
        {
            return;
        }

        var reception = _startCheck.Receive(received.Message, received.Incarnation, senderStart, received.History);
        if (reception.Proof is { } proof)
        {
            node.StopAsOutdated(proof);
            return;
        }

        if (reception.Reply is { } reply)
        {
            Send(server, reply);
        }

        if (received.Message is StartAnnounced { From: var started })
        {
            SendAll(server, _startCheck.AnnouncementsTo([started]));
        }

        foreach (var input in reception.IsInput ? [received] : _startCheck.TakeAnswers(world.Now))
        {
            Step(input);
        }
    }

    private void AskAgainLater(ProtocolView server)
    {
        if (_startCheck.NeedsTimer(server.Witnesses))
        {
            Later(server, server.Options.ElectionTimeoutMax, () =>
            {
                SendAll(server, _startCheck.RepeatedAnnouncementsTo(server.Witnesses));
                AskAgainLater(server);
            });
        }
    }

    private void Send(ServerId member, Action<SimulatedReplica> arrive)
    {
        world.GroupActivity++;
        node.After(TimeSpan.Zero, () => node.Peers.Send(NodeId.In(member.Value), other => other.Deliver(local.Id.Node, Group, arrive)));
    }

    private void Apply(Apply apply)
    {
        foreach (var (entry, request) in apply.Entries.Zip(apply.Requests))
        {
            _lacksVersion |= entry.Payload is ActivateVersion rules && rules.Version > node.StateMachineVersion;
            if (_lacksVersion)
            {
                break;
            }

            _state.Apply(entry);
            world.Ledger.OnApplied(Group, _state);
            if (Group == RegionGroup.Placement && _state.Stored.Map.Version > world.Ledger.Map.Version)
            {
                world.Ledger.OnMap(MapFormat.Read(_state.Stored.Map));
            }

            Answer(request, _state.Stored);
        }

        ReportApplied();
    }

    private void Answer(IRequest? request, MapMessage? answer)
    {
        if (request is { } id && _calls.Remove(id, out var onAnswer))
        {
            onAnswer(answer);
        }
    }

    private void Capture()
    {
        var (snapshot, file) = _state.Capture();
        _data.Snapshots[snapshot] = file;
        Step(_lacksVersion ? new SnapshotFailed(world.Now) : new SnapshotTaken(world.Now, snapshot));
    }

    private InstallSnapshot Read(SendSnapshotChunk chunk)
    {
        var data = _data.Snapshots[chunk.Snapshot].AsMemory((int)chunk.Offset, chunk.Length);
        return new InstallSnapshot(local.Id.Name, chunk.To, chunk.Term, chunk.Snapshot, chunk.Offset, data, chunk.HeartbeatSequence);
    }

    private void Store(StoreSnapshotChunk chunk)
    {
        _incoming = [.. _incoming.AsSpan(0, (int)chunk.Offset), .. chunk.Data.Span];
        if (!chunk.IsLast)
        {
            Step(new SnapshotChunkStored(world.Now, chunk.Snapshot, _incoming.Length));
            return;
        }

        _data.Snapshots[chunk.Snapshot] = _incoming;
        world.Ledger.Count("snapshots received");
        Step(new SnapshotReceived(world.Now, chunk.Snapshot));
    }

    private void Restore(SnapshotMetadata snapshot)
    {
        _state.Restore(snapshot, _data.Snapshots[snapshot]);
        _lacksVersion = _state.Rules > node.StateMachineVersion;
        world.Ledger.OnApplied(Group, _state);
        ReportApplied();
    }

    /// <summary>A state machine that lacks the active version has halted, and reports nothing further.</summary>
    private void ReportApplied()
    {
        if (_lacksVersion)
        {
            Report(Server!);
            return;
        }

        Step(new Applied(world.Now, _state.Index) { State = new StateSummary { StateMachineVersion = _state.Rules } });
    }

    private void Fire(ProtocolView server, SetTimer timer)
    {
        if (!ReferenceEquals(_timers[timer.Timer], timer))
        {
            return;
        }

        if (timer.Timer == RaftTimer.Election && GroupReporter.WouldCampaign(server, world.Now))
        {
            _awaitsTurn = true;
            node.After(TimeSpan.Zero, () => node.Core.OnTimeoutHeldBack(local));
            return;
        }

        Step(new TimerElapsed(world.Now, timer.Timer));
    }

    private void Later(ProtocolView server, TimeSpan delay, Action action) => node.After(delay, () =>
    {
        if (Server == server)
        {
            action();
        }
    });
}

using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using Google.Protobuf;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Simulation;

/// <summary>A machine that runs a region's node. It carries out the effects of the shipped <see cref="NodeCore"/>.</summary>
internal sealed class SimulatedNode(GroupWorld world, string address, NodeDisk disk)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Counts the starts, so that the timers and messages of a dead process are dropped.</summary>
    private int _life;
    private int _unreadReports;
    private TimeSpan _pausedUntil;

    public string Address => address;

    /// <summary>Change this and <see cref="StateMachineVersion"/> only while the node is not running.</summary>
    public NodeDisk Disk { get; set; } = disk;

    public int StateMachineVersion { get; set; } = 1;

    /// <summary>The latest format that its version of AkkaRaft reads.</summary>
    public int LatestFormat { get; set; } = AkkaRaft.Core.Membership.ClusterFormat.Base;

    /// <summary>Since when its disk is full, or null.</summary>
    public TimeSpan? FullSince { get; set; }

    /// <summary>Whether even the placement cannot be saved while the disk is full.</summary>
    public bool HasNoReserve { get; set; }

    /// <summary>Whether its replicas get no messages, although its links work.</summary>
    public bool StarvesReplicas { get; set; }

    /// <summary>Whether it misses all new placements.</summary>
    public bool MissesMaps { get; set; }

    public bool IsRunning { get; private set; }

    /// <summary>Whether it has started with a placement that an earlier run had saved.</summary>
    public bool HasRestarted { get; private set; }

    public TimeSpan StartedAt { get; private set; }

    public NodeCore Core { get; private set; } = null!;

    public SimulatedPeers Peers { get; private set; } = null!;

    public Dictionary<int, SimulatedReplica> Replicas { get; } = [];

    public void Start()
    {
        IsRunning = true;
        StartedAt = world.Now;
        HasRestarted = _life > 0 && Disk.Map is not null;
        _life++;
        _unreadReports = 0;
        _pausedUntil = TimeSpan.Zero;
        Replicas.Clear();
        Peers = new SimulatedPeers(world, this);
        Core = new NodeCore(
            new NodeContext(world.Options, GroupWorld.Protocol, StateMachineVersion, Peers), Disk.Map, [.. Disk.Replicas.Keys]);
        if (Disk.Map is { } map)
        {
            Peers.OnMap(map);
        }

        After(TimeSpan.Zero, Core.Start);
        After(world.Milliseconds(0, 50), Tick);
    }

    /// <param name="closesConnections">True for a killed process, and false for a power cut.</param>
    public void Crash(bool closesConnections)
    {
        // The promises are written late, and never synced.
        if (IsRunning && world.Random.Chance(closesConnections ? 0.9 : 0.3))
        {
            Disk.Promises = Peers.Promises.TakeRecords();
        }

        IsRunning = false;
        Replicas.Clear();
        var id = Disk.Id;
        foreach (var other in world.Nodes.Where(node => node != this && closesConnections))
        {
            world.Send(this, other, () => other.OnDisconnected(id));
        }
    }

    /// <summary>Stops gracefully: the node hands over its leaderships first.</summary>
    public void Stop()
    {
        After(TimeSpan.Zero, Core.BeginStop);
        After(world.Milliseconds(100, 1000), () => Crash(closesConnections: true));
    }

    /// <summary>A second pause never shortens the first, or later actions would overtake those that wait for its end.</summary>
    public void Pause(TimeSpan time) => _pausedUntil = TimeSpan.FromTicks(Math.Max(_pausedUntil.Ticks, (world.Now + time).Ticks));

    /// <summary>Runs an action in this process, unless it has ended by then. A pause delays all actions, and keeps their order.</summary>
    public void After(TimeSpan delay, Action action)
    {
        var life = _life;
        world.After(delay, () =>
        {
            if (world.Now < _pausedUntil)
            {
                world.After(_pausedUntil - world.Now, RunIfAlive);
            }
            else
            {
                RunIfAlive();
            }
        });

        void RunIfAlive()
        {
            if (IsRunning && life == _life)
            {
                action();
                while (IsRunning && Core.Effects.TryDequeue(out var effect))
                {
                    CarryOut(effect);
                }
            }
        }
    }

    /// <summary>Commits a change of the placement, as an operator's request does. It fails unless this node leads that group.</summary>
    public void Change(PlacementMap known, PlacementMap changed) => After(TimeSpan.Zero, () => Ask(known, changed, onEnded: _ => { }));

    public void Deliver(NodeId from, int group, Action<SimulatedReplica> arrive)
    {
        if (Replicas.GetValueOrDefault(group) is { } replica && !StarvesReplicas)
        {
            After(TimeSpan.Zero, () => arrive(replica));
            Core.OnHeard(replica.Local, from);
        }
    }

    public void Report(LocalReplica replica, GroupReport? report)
    {
        _unreadReports++;
        After(TimeSpan.Zero, () =>
        {
            _unreadReports--;
            Core.OnReport(replica, Falsify(replica, report));
        });
    }

    public void AddNodeState(Proto.Heartbeat heartbeat)
    {
        Core.AddNodeState(heartbeat);
        switch (world.Mutation)
        {
            case RegionMutation.HidesTrouble:
                heartbeat.Trouble = Proto.NodeTrouble.None;
                break;
            case RegionMutation.HidesStuck:
                heartbeat.Stuck.Clear();
                break;
            case RegionMutation.HidesVersion:
                heartbeat.StateMachineVersion = int.MaxValue;
                break;
            case RegionMutation.EndsMovesEarly:
                var led = Core.Replicas.All.Where(replica => replica.Leads);
                heartbeat.Settled.AddRange(
                    led.Select(replica => new Proto.Settled { Group = replica.Group, Newest = replica.Placement.Generation }));
                break;
        }
    }

    public void OnHeartbeat(SimulatedPeers.Sender from, NodeId to, Proto.Heartbeat heartbeat)
    {
        var wasStarting = Peers.IsStarting(from.Id);
        var inputs = Peers.OnHeartbeat(from, to, heartbeat);
        if (Peers.StartCheck.Proof is { } proof)
        {
            StopAsOutdated(proof);
            return;
        }

        UpdateLinks();
        Core.OnHeartbeat(inputs, hasStarted: wasStarting && !Peers.IsStarting(from.Id));
    }

    public void StopAsOutdated(string proof)
    {
        world.Note($"{Disk.Id} stops: {proof}");
        world.Require(Disk.IsCopy, nameof(InnocentServersRun), $"{Disk.Id} stops, and its disk never went back: {proof}");
        Crash(closesConnections: true);
    }

    private void Tick()
    {
        After(GroupWorld.Protocol.HeartbeatInterval, Tick);
        Core.OnDiskMeasured(FullSince is null ? DiskSpace.Enough : DiskSpace.Full);
        Peers.OnTick();
        UpdateLinks();
        Core.OnTick();
        Disk.HasCutMark = Disk.HasCutMark && !Core.HasMadeUpForCut;
        foreach (var replica in Replicas.Values.Where(replica => _unreadReports == 0 && replica.Local.IsCaughtUpVoter))
        {
            world.Ledger.OnClaimsToBeCaughtUp(replica.Local, replica.Server!.CommitIndex);
        }
    }

    private void OnDisconnected(NodeId node)
    {
        Peers.Links.OnDisconnected(node.Name);
        UpdateLinks();
    }

    private void UpdateLinks()
    {
        if (Peers.UpdateLinks())
        {
            Core.OnLinksChanged();
        }
    }

    private void CarryOut(NodeEffect effect)
    {
        switch (effect)
        {
            case SaveMap(var map):
                After(world.Random.Chance(0.1) ? world.Milliseconds(100, 3000) : world.Milliseconds(1, 20), () => Save(map));
                break;
            case SendMap(var to, var map):
                var sent = MapFormat.Write(map);
                Peers.Send(to, node => node.Offer(MapFormat.Read(sent), mustAnnounce: false));
                break;
            case ReadMap(var known):
                Ask(known, changed: null, Core.OnPlanEnded);
                break;
            case ChangeMap(var known, var changed):
                world.Ledger.OnPlanned(known, changed);
                Ask(known, world.Mutation == RegionMutation.ForgetsRemoval ? changed with { Retired = [] } : changed, Core.OnPlanEnded);
                break;
            case SeedReplica(var replica):
                After(world.Milliseconds(1, 100), () => Seed(replica));
                break;
            case StartReplica(var local):
                // The links come up while the replicas are still reading their journal.
                Replicas.Add(local.Group, new SimulatedReplica(world, this, local));
                After(world.Milliseconds(0, 400), Replicas[local.Group].Start);
                break;
            case ContinueStarting:
                After(world.Milliseconds(1, 10), Core.StartSome);
                break;
            case StopReplica(var local):
                Replicas[local.Group].End();
                Replicas.Remove(local.Group);
                After(world.Milliseconds(1, 200), () => Core.OnReleased(local));
                break;
            case DeleteReplica(var group, var number):
                world.Ledger.OnDeleted(Disk, group, number);
                After(world.Milliseconds(1, 200), () => Disk.Replicas.Remove((group, number)));
                break;
            case NotifyReplica(var local):
                Tell(local, replica => replica.TakeNews());
                break;
            case WakeReplica { Input: LeaderGone } when world.Mutation == RegionMutation.IgnoresLeaderGone:
            case WakeReplica { Input: LeaderMissed } when world.Mutation == RegionMutation.IgnoresLeaderMissed:
                break;
            case WakeReplica(var local, var input):
                Tell(local, replica => replica.Step(input));
                break;
            case ReturnTimeout(var local):
                Tell(local, replica => replica.OnTurn());
                break;
            case ChangeGroup(var leader, var changes):
                Tell(leader, replica => replica.Step(new ChangeMembers(world.Now, replica.NextRequest(), changes, Forwarded: true)));
                break;
            case TransferGroup(var leader, var target, _):
                Tell(leader, replica => replica.Step(new TransferLeadership(world.Now, Request: null, target, Forwarded: true)));
                break;
            default:
                throw new InvalidOperationException($"The simulated node does not know {effect}.");
        }
    }

    private void Tell(LocalReplica local, Action<SimulatedReplica> message)
    {
        if (Replicas.GetValueOrDefault(local.Group) is { } replica && replica.Local == local)
        {
            After(TimeSpan.Zero, () => message(replica));
        }
    }

    private void Save(PlacementMap map)
    {
        if (FullSince is not null && HasNoReserve)
        {
            Core.OnMapNotSaved();
            return;
        }

        Disk.Map = map;
        Peers.OnMap(map);
        Core.OnMapSaved(map);
    }

    private void Offer(PlacementMap map, bool mustAnnounce)
    {
        if (MissesMaps)
        {
            return;
        }

        Core.Offer(map, mustAnnounce);
        foreach (var replica in Core.Replicas.All.Where(_ => world.Mutation == RegionMutation.SkipsGeneration))
        {
            Core.OnReport(replica, Falsify(replica, replica.State));
        }
    }

    private void Seed(LocalReplica replica)
    {
        var data = Disk.DataOf(replica.Group, replica.Id.Number);
        data.Journal.AddRange(SeedRecords.For(data.Replay(), replica.Id.Name, MemberSteps.IncarnationOf(Disk.Id), replica.History));
        Disk.Written++;
        Disk.LastWrite = null;
        Core.OnReleased(replica);
    }

    /// <summary>Reads the placement, or changes it. The callback gets the reason of a failure, or null.</summary>
    private void Ask(PlacementMap known, PlacementMap? changed, Action<string?> onEnded)
    {
        var isOpen = true;
        After(CallTimeout, () => End(stored: null));
        var next = changed is null ? null : MapFormat.Write(changed with { Version = known.Version + 1 });
        var command = next is null ? null : new Command(1, "", next.ToByteArray());
        Replicas.GetValueOrDefault(RegionGroup.Placement)?.Call(command, stored => After(TimeSpan.Zero, () => End(stored)));

        void End(MapMessage? stored)
        {
            if (!isOpen)
            {
                return;
            }

            isOpen = false;
            onEnded(stored is null ? "there was no answer" : null);
            if (stored is not null)
            {
                Offer(PlacementClient.Newer(known, stored), mustAnnounce: true);
            }
        }
    }

    private GroupReport? Falsify(LocalReplica replica, GroupReport? report)
    {
        if (report is not null && world.Mutation == RegionMutation.SkipsGeneration)
        {
            var members = report.Configuration;
            var address = (replica.Id with { Number = replica.Placement.Generation }).Name.Value;
            var addresses = members.Members.Select(member => KeyValuePair.Create(member, address));
            return report with { Configuration = new(members.Voters, members.OutgoingVoters, members.Learners, addresses) };
        }

        return report is not null && world.Mutation == RegionMutation.HidesLag
            ? report with { IsCaughtUp = report.Leader is not null }
            : report;
    }
}

using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Simulation;

/// <summary>What happens to the nodes of a <see cref="PlacementRun"/>. It never destroys a majority of a group's copies.</summary>
internal sealed class PlacementFaults(GroupWorld world)
{
    /// <summary>Heartbeats grow with the square of the nodes, and so does the time of a run.</summary>
    private const int MaxNodes = 6;

    private readonly Dictionary<SimulatedNode, NodeDisk> _copies = [];
    private readonly HashSet<(int Group, ReplicaId Replica)> _damaged = [];
    private int _newestVersion = 1;

    /// <summary>How many nodes could hold a replica of any group.</summary>
    public int UsableNodes => world.Nodes.Count(node => node is { IsRunning: true, FullSince: null, StarvesReplicas: false }
        && node.StateMachineVersion == _newestVersion && !Map.IsRemoved(node.Disk.Id));

    private SimulationRandom Random => world.Random;

    private PlacementMap Map => world.Ledger.Map;

    private List<SimulatedNode> Active => world.Nodes.FindAll(node => Map.Find(node.Disk.Id)?.State == RegionNodeState.Active);

    public void RunWithLoad(double seconds)
    {
        for (var left = seconds; left > 0; left -= 0.1)
        {
            var group = Random.Below(GroupWorld.Groups);
            foreach (var node in world.Nodes.Where(node => node.Replicas.GetValueOrDefault(group) is { Local.Leads: true }))
            {
                node.After(TimeSpan.Zero, node.Replicas[group].Propose);
            }

            world.Run(Math.Min(left, 0.1));
        }
    }

    public void InjectOne()
    {
        var node = Random.Pick(world.Nodes);
        if (!node.IsRunning)
        {
            Do("start", node, node.Start);
            return;
        }

        var other = Random.Pick(world.Nodes);
        Action[] faults =
        [
            () => Do("crash", node, () => node.Crash(closesConnections: Random.Chance(0.5))),
            () => Do("stop", node, node.Stop),
            () => Do("pause", node, () => node.Pause(world.Milliseconds(10, 1500))),
            () => Do("cut", node, () => world.Cut.Add((node, other))),
            () => Do("loss", node, () => world.Loss = Random.Fraction() / 3),
            () => Do("heal the network", node, HealNetwork),
            () => Do("heal the network", node, HealNetwork),
            () => Do("fill or free the disk", node, () => SetFull(node, node.FullSince is null && Random.Chance(0.6))),
            () => Do("copy the disk", node, () => _copies[node] = node.Disk.Copy()),
            () => Do("upgrade", node, () => Upgrade(node, Math.Min(node.StateMachineVersion + 1, 3))),
            () => JoinIfRoom(),
            () => Remove(other),
            () => LoseDisk(node),
            () => ReturnWithOldCopy(node),
            () => DamageReplica(node),
            () => ColdStartWithOldCopy(node),
            () => DamageLastWrite(node),
            () => Do("tear a write", node, () => TearWrite(node)),
        ];
        Random.Pick(faults)();
    }

    /// <summary>Follows the advice of each node that has cut off a torn write, and waits for a replica that will never be back.</summary>
    public void AcceptCuts()
    {
        foreach (var node in world.Nodes.Where(node => node.Replicas.Values.Any(WaitsForLostVoter)))
        {
            Do("accept a cut", node, () => node.Crash(closesConnections: true));
            node.Disk.HasCutMark = false;
            node.Start();
        }

        bool WaitsForLostVoter(SimulatedReplica replica) => replica.Server is { HasCutWrite: true, Leader: null } server
            && server.AwaitedVoters.Any(voter => !world.Nodes.Exists(node => !node.StarvesReplicas
                && node.Replicas.GetValueOrDefault(replica.Local.Group)?.Server is { History: not 0 } other && other.Id == voter));
    }

    public void Heal()
    {
        world.Note("all faults end");
        HealNetwork();
        world.Run(seconds: 2);
        foreach (var node in world.Nodes)
        {
            SetFull(node, isFull: false);
            if (!node.IsRunning || node.StateMachineVersion < _newestVersion)
            {
                Upgrade(node, _newestVersion);
            }
        }
    }

    /// <summary>Each of these lasts, so only the planner can give the groups their voters back.</summary>
    public void InjectLasting()
    {
        var node = Random.Pick(Active);
        Action[] faults =
        [
            () => Do("death", node, () => node.Crash(closesConnections: false)),
            () => Do("a disk that stays full", node, () => SetFull(node, isFull: true)),
            () => Do("a death next to a new node with a full disk", node, () => DieNextTo(node, added => SetFull(added, isFull: true))),
            () => Do("a death next to a new node that stalls", node, () => DieNextTo(node, added => added.StarvesReplicas = true)),
            () => Do("a death next to a new node with old rules", node, () => DieNextTo(node, added => added.StateMachineVersion = 1)),
            () => Do("empty starts at new addresses", node, () => StartEmptyAgainAndAgain(node)),
            () => Do("an upgrade by replacement", node, ReplaceAll),
            () => Do("a removed node that returns late", node, () => RemoveAndReturn(node)),
            () => DamageReplica(node),
        ];
        Random.Pick(faults)();
    }

    public SimulatedNode Join(Action<SimulatedNode>? prepare = null)
    {
        var node = world.AddNode();
        node.StateMachineVersion = _newestVersion;
        prepare?.Invoke(node);
        Do("join", node, node.Start);
        return node;
    }

    private void Do(string what, SimulatedNode node, Action fault)
    {
        world.Note($"{what}: {node.Disk.Id}");
        world.Ledger.Count(what);
        fault();
    }

    private void HealNetwork()
    {
        world.Cut.Clear();
        world.Loss = 0;
    }

    private void SetFull(SimulatedNode node, bool isFull)
    {
        node.FullSince = isFull ? world.Now : null;
        node.HasNoReserve = isFull && Random.Chance(0.3);
    }

    private void Upgrade(SimulatedNode node, int rules)
    {
        node.Crash(closesConnections: true);
        node.StateMachineVersion = rules;
        _newestVersion = Math.Max(_newestVersion, rules);
        node.Start();
    }

    private void JoinIfRoom()
    {
        if (world.Nodes.Count < MaxNodes)
        {
            Join(node => node.StateMachineVersion = (int)Random.Between(1, _newestVersion));
        }
    }

    private void Remove(SimulatedNode node)
    {
        var planner = world.Nodes.Find(each => each.Replicas.GetValueOrDefault(RegionGroup.Placement) is { Local.Leads: true });
        if (planner?.Core.Maps.Latest is { } map && map.Find(node.Disk.Id) is { State: not RegionNodeState.Removed }
            && map.Nodes.Count(other => other.Id != node.Disk.Id && other.State == RegionNodeState.Active) >= PlacementMap.ReplicasPerGroup)
        {
            Do("remove", node, () => planner.Change(map, map.Remove(node.Disk.Id)));
        }
    }

    private void LoseDisk(SimulatedNode node)
    {
        if (MayLose(node.Disk))
        {
            Do("lose the disk", node, () => Restart(node, world.NewDisk()));
        }
    }

    private void Restart(SimulatedNode node, NodeDisk disk)
    {
        node.Crash(closesConnections: true);
        node.Disk = disk;
        node.Start();
    }

    /// <summary>An old copy is detected only if a node that has seen the newer state answers in time. So this heals the network.</summary>
    private void ReturnWithOldCopy(SimulatedNode node)
    {
        if (!_copies.Remove(node, out var copy) || copy.Id != node.Disk.Id)
        {
            return;
        }

        HealNetwork();
        world.Run(seconds: 2);

        // A machine that has had another disk sends heartbeats to itself, at the address of that former node.
        var hasWitness = world.Nodes.Exists(other => other != node && other.IsRunning && other.Peers.WrittenBy(copy.Id) > copy.Written);
        if (hasWitness && copy.Map is not null && MayLose(node.Disk))
        {
            Do("return with an old copy", node, () => Restart(node, copy));
            world.Run(seconds: 1);
            world.Require(!node.IsRunning, "OldCopiesStop", $"{copy.Id} runs from an old copy of its disk");
            Restart(node, world.NewDisk());
        }
    }

    /// <summary>A leader runs on while one node is away. Then all stop, and the only other node with its entries goes back.</summary>
    private void ColdStartWithOldCopy(SimulatedNode node)
    {
        var copy = node.Disk.Copy();
        if (copy.Map is not null && RunWithoutOne(node))
        {
            Do("cold start with an old copy", node, () => RestartAll(node, () => node.Disk = copy, lateBy: 1.5));
        }
    }

    /// <summary>The node knows that it has cut off a write, so it must do no harm however late the others come.</summary>
    private void DamageLastWrite(SimulatedNode node)
    {
        if (RunWithoutOne(node) && node.Disk.LastWrite is not null)
        {
            Do("damage the last write", node, () => RestartAll(node, node.Disk.CutLastWrite, lateBy: 5));
        }
    }

    private static void TearWrite(SimulatedNode node)
    {
        node.Crash(closesConnections: false);
        node.Disk.HasCutMark = true;
    }

    /// <summary>Lets the groups commit without another node, and returns whether the given one may then lose its data.</summary>
    private bool RunWithoutOne(SimulatedNode node)
    {
        if (!MayStopLate(node.Disk))
        {
            return false;
        }

        var version = Map.Version;
        Random.Pick(world.Nodes.FindAll(other => other != node)).Crash(closesConnections: true);
        RunWithLoad(seconds: 1);
        return node.IsRunning && Map.Version == version && MayStopLate(node.Disk);
    }

    /// <summary>All nodes lose power, and start again, some of them late. The node gets an empty disk if the others stop it.</summary>
    private void RestartAll(SimulatedNode node, Action changeDisk, double lateBy)
    {
        world.Nodes.ForEach(each => each.Crash(closesConnections: false));
        HealNetwork();
        changeDisk();
        world.Run(seconds: 0.1);
        var late = world.Nodes.FindAll(each => each != node && Random.Chance(0.5));
        world.Nodes.Except(late).ToList().ForEach(each => each.Start());
        RunWithLoad(lateBy);
        late.ForEach(each => each.Start());
        world.Run(seconds: 3);
        if (!node.IsRunning)
        {
            Restart(node, world.NewDisk());
        }
    }

    private void DamageReplica(SimulatedNode node)
    {
        var replicas = node.Replicas.Values.Where(each => each.Server is not null && MayLose(each.Local.Group, node.Disk.Id)).ToList();
        if (replicas.Count > 0)
        {
            var replica = Random.Pick(replicas);
            _damaged.Add((replica.Local.Group, replica.Local.Id));
            Do("damage a replica", node, replica.Damage);
        }
    }

    /// <summary>A learner without data is no loss. The first placement must have reached the others, or there would be no region.</summary>
    private bool MayLose(NodeDisk disk) => world.Nodes.Count(node => node.Disk.Map is not null) >= PlacementMap.ReplicasPerGroup
        && Map.Numbers.All(group => MayLose(group, disk.Id) || !IsCopy(disk, group));

    /// <summary>A late witness stops an old copy only after a while. A learner on it may have become a voter by then.</summary>
    private bool MayStopLate(NodeDisk disk) =>
        MayLose(disk) && Map.Numbers.All(group => Map[group].On(disk.Id) is null || MayLose(group, disk.Id));

    private bool IsCopy(NodeDisk disk, int group) => disk.Replicas.Any(pair => pair.Key.Group == group && pair.Value.Journal.Count > 0)
        || world.Ledger.MembersOf(group).Voters.Any(voter => NodeId.In(voter.Value) == disk.Id);

    private bool MayLose(int group, NodeId node)
    {
        // A group that is being restored, or that rebuilds a replica, may have fewer copies than usual.
        var configuration = world.Ledger.MembersOf(group);
        var hasAll = Map[group].Seed is null && configuration.Voters.Length >= PlacementMap.ReplicasPerGroup;
        var members = configuration.Members.Select(ReplicaId.Of).Concat(Map[group].All);
        return hasAll && members.All(member => member.Node == node || !IsLost(group, member));
    }

    /// <summary>A replica on a disk that has gone back counts as lost until it has the committed entries again.</summary>
    private bool IsLost(int group, ReplicaId replica)
    {
        if (_damaged.Contains((group, replica)) || world.Nodes.Find(node => node.Disk.Id == replica.Node) is not { Disk: var disk })
        {
            return true;
        }

        return disk.IsCopy && (disk.Replicas.GetValueOrDefault((group, replica.Number)) is not { } data
            || data.Replay().LastIndex < world.Ledger.CommitIndexOf(group));
    }

    private void DieNextTo(SimulatedNode node, Action<SimulatedNode> spoil)
    {
        // The old rules must have been replaced for a while, and the balancing must have begun.
        world.Run(seconds: 6);
        Join(spoil);
        world.Run(seconds: 2 * Random.Fraction());
        node.Crash(closesConnections: true);
    }

    /// <summary>Like a pod without a volume, which ends before it has received anything.</summary>
    private void StartEmptyAgainAndAgain(SimulatedNode node)
    {
        node.Crash(closesConnections: true);
        for (var start = 0; start < 3; start++)
        {
            var pod = Join(added => added.StarvesReplicas = true);
            world.Run(seconds: 1);
            pod.Crash(closesConnections: true);
        }

        Join();
    }

    private void ReplaceAll()
    {
        var former = Active;
        _newestVersion++;
        for (var added = 0; added < PlacementMap.ReplicasPerGroup; added++)
        {
            Join();
        }

        former.ForEach(RemoveInTheEnd);
    }

    private void RemoveAndReturn(SimulatedNode node)
    {
        Join();
        RemoveInTheEnd(node);
        node.Crash(closesConnections: true);
        RunWithLoad(seconds: 20);
        node.Start();
    }

    private void RemoveInTheEnd(SimulatedNode node)
    {
        for (var attempt = 0; attempt < 100 && !Map.IsRemoved(node.Disk.Id); attempt++)
        {
            Remove(node);
            world.Run(seconds: 0.5);
        }

        world.Require(Map.IsRemoved(node.Disk.Id), "Liveness", $"{node.Disk.Id} cannot be removed");
    }
}

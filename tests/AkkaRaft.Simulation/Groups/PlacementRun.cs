using AkkaRaft.Sharding;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Simulation;

/// <summary>
/// One seed of a region whose replicas move. Random faults come first, and then they all end. After that, one fault comes and stays. Both
/// times, every move must end, and every group must get three working voters.
/// </summary>
internal sealed class PlacementRun
{
    private const int RandomFaults = 60;

    /// <summary>Far longer than all timeouts of a repair together.</summary>
    private const int SecondsToRest = 120;

    private readonly GroupWorld _world;
    private readonly PlacementFaults _faults;

    public PlacementRun(ulong seed, RegionMutation mutation = RegionMutation.None, Action<string>? trace = null)
    {
        var random = new SimulationRandom(seed);
        var options = new RaftRegionOptions
        {
            Groups = GroupWorld.Groups,
            ReplaceAfter = TimeSpan.FromSeconds(random.Between(2, 8)),
            MoveTimeout = TimeSpan.FromSeconds(random.Between(1, 4)),
            BalanceLeadersAfter = TimeSpan.FromSeconds(1),
            MaxMoves = random.Pick([1, 2, 4]),
        };
        _world = new GroupWorld(random.NextULong(), random.Pick([3, 3, 4, 5]), mutation, options, isRestored: random.Chance(0.3))
        {
            Trace = trace,
        };
        _faults = new PlacementFaults(_world);
    }

    public IReadOnlyDictionary<string, int> Counts => _world.Ledger.Counts;

    private PlacementMap Map => _world.Ledger.Map;

    /// <summary>Returns the invariant that has broken, or null.</summary>
    public InvariantBrokenException? Execute()
    {
        try
        {
            for (var step = 0; step < RandomFaults; step++)
            {
                _faults.InjectOne();
                _faults.RunWithLoad(seconds: 2 * _world.Random.Fraction() * _world.Random.Fraction());
            }

            _faults.Heal();
            AwaitRest();
            _faults.InjectLasting();
            _faults.RunWithLoad(seconds: 8);
            AwaitRest();
            return null;
        }
        catch (InvariantBrokenException broken)
        {
            return broken;
        }
        catch (Core.InvariantViolationException violation)
        {
            return new InvariantBrokenException("CoreAssertion", violation.Message);
        }
    }

    private void AwaitRest()
    {
        var why = WhyNotAtRest();
        for (var second = 0; second < SecondsToRest && why is not null; second++)
        {
            // An operator starts another node only if the status asks for one, and is right.
            if (_faults.UsableNodes < PlacementMap.ReplicasPerGroup && BlockedMoves().Any(wait => wait.Contains("Start another node")))
            {
                _faults.Join();
            }

            _world.Run(seconds: 1);
            _faults.AcceptCuts();
            why = WhyNotAtRest();
        }

        _world.Require(why is null, "Liveness", $"{why}. The planner says: {string.Join(". ", BlockedMoves())}");
        _world.Note("at rest");
    }

    private IEnumerable<string> BlockedMoves() => _world.Nodes.Where(node => node.IsRunning).SelectMany(node => node.Core.BlockedMoves());

    private string? WhyNotAtRest()
    {
        var ofGroups = Map.Numbers.Select(group => WhyNotPlaced(group) is { } why ? $"group {group} {why}" : null);
        var ofNodes = _world.Nodes.Where(node => node is { IsRunning: true, FullSince: null }).Select(WhyNotTidy);
        return ofGroups.Concat(ofNodes).FirstOrDefault(why => why is not null);
    }

    private string? WhyNotPlaced(int group)
    {
        var placement = Map[group];
        var working = _world.RunningReplicasOf(group).Count(replica => replica.Local.Works);
        return placement switch
        {
            { IsMoving: true } => $"is still moving, with the {_world.Ledger.MembersOf(group)}",
            _ when placement.Replicas.Any(replica => Map.IsRemoved(replica.Node)) => "has a replica on a removed node",
            _ when working != PlacementMap.ReplicasPerGroup => $"has {working} working voters",
            _ when _world.Ledger.MembersOf(group).Members.Count() != PlacementMap.ReplicasPerGroup => "has too many members",
            _ => _world.WhyNotAtRest(group),
        };
    }

    private string? WhyNotTidy(SimulatedNode node)
    {
        if (node.Disk.Replicas.Keys.Any(stored => Map[stored.Group].On(node.Disk.Id)?.Number != stored.Number))
        {
            return $"{node.Disk.Id} keeps the data of a former replica";
        }

        return Map.Find(node.Disk.Id) is null ? $"{node.Disk.Id} is not in the placement" : null;
    }
}

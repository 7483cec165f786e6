using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Sharding;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Simulation;

/// <summary>
/// A region in virtual time: the real protocol, links and decisions of its nodes, on simulated disks and a simulated network. The main
/// simulation covers damaged files and clients. This one covers who wakes a sleeping group, and how replicas move.
/// </summary>
internal sealed class GroupWorld
{
    public const int Groups = 6;

    public static readonly ProtocolOptions Protocol = new()
    {
        Sleeps = true,
        ForwardToLeader = false,
        SnapshotEntries = 20,
        SnapshotCatchUpEntries = 5,
        SnapshotChunkBytes = 256,
    };

    /// <summary>Nothing moves within a test.</summary>
    private static readonly RaftRegionOptions Unmoving = new() { Groups = Groups, BalanceLeadersAfter = TimeSpan.MaxValue };

    private readonly PriorityQueue<Action, (TimeSpan At, long Number)> _events = new();
    private readonly Dictionary<(SimulatedNode From, SimulatedNode To), TimeSpan> _lastArrival = [];
    private readonly EventLimit _limit = new();
    private long _scheduled;
    private uint _disks;

    /// <summary>Starts a region whose first placement is on the disk of its founder.</summary>
    public GroupWorld(
        ulong seed, int nodes, RegionMutation mutation = RegionMutation.None, RaftRegionOptions? options = null, bool isRestored = false)
    {
        Random = new SimulationRandom(seed);
        Mutation = mutation;
        Options = options ?? Unmoving;
        var founders = Enumerable.Range(0, nodes).Select(_ => AddNode()).ToList();
        var disk = founders[0].Disk;
        var placed = founders.ConvertAll(node => new PlacedNode(node.Disk.Id, node.Address, RegionNodeState.Active));
        disk.Map = PlacementMap.First(history: 2, placed, Groups, isRestored ? disk.Id : null);
        Ledger = new GroupLedger(this, disk.Map);
        foreach (var group in Enumerable.Range(0, isRestored ? Groups : 0))
        {
            WriteBackup(disk.DataOf(group, PlacementMap.RestoredReplica));
        }

        founders.ForEach(node => node.Start());
    }

    public SimulationRandom Random { get; }

    public RegionMutation Mutation { get; }

    public RaftRegionOptions Options { get; }

    public GroupLedger Ledger { get; }

    public List<SimulatedNode> Nodes { get; } = [];

    public TimeSpan Now { get; private set; }

    /// <summary>The directions in which all messages are lost.</summary>
    public HashSet<(SimulatedNode From, SimulatedNode To)> Cut { get; } = [];

    /// <summary>The share of the other messages that is lost.</summary>
    public double Loss { get; set; }

    /// <summary>Counts the protocol's messages and timers, and not the heartbeats.</summary>
    public long GroupActivity { get; set; }

    /// <summary>Receives a line for each fault and each change of the placement.</summary>
    public Action<string>? Trace { get; init; }

    /// <summary>Adds a machine with an empty disk. It does not run yet.</summary>
    public SimulatedNode AddNode()
    {
        Nodes.Add(new SimulatedNode(this, $"akka.tcp://app@127.0.0.1:{5001 + Nodes.Count}", NewDisk()));
        return Nodes[^1];
    }

    public NodeDisk NewDisk()
    {
        _disks++;
        return new NodeDisk(new NodeId(_disks));
    }

    /// <summary>The machines that have the disks of a group's replicas.</summary>
    public IEnumerable<SimulatedNode> NodesOf(int group) =>
        Ledger.Map[group].Replicas.SelectMany(replica => Nodes.Where(node => node.Disk.Id == replica.Node));

    public IEnumerable<SimulatedReplica> RunningReplicasOf(int group) => NodesOf(group)
        .Select(node => node.Replicas.GetValueOrDefault(group))
        .OfType<SimulatedReplica>()
        .Where(each => each.Server is not null);

    public void After(TimeSpan delay, Action action)
    {
        _scheduled++;
        _events.Enqueue(action, (Now + delay, _scheduled));
    }

    public void Run(double seconds)
    {
        var end = Now + TimeSpan.FromSeconds(seconds);
        while (_events.TryPeek(out _, out var next) && next.At <= end)
        {
            Now = next.At;
            _limit.Count((long)Now.TotalSeconds);
            _events.Dequeue()();
        }

        Now = end;
    }

    public TimeSpan Milliseconds(int min, int max) => TimeSpan.FromMilliseconds(Random.Between(min, max));

    /// <summary>Like Akka.Remote, the network loses messages but keeps their order.</summary>
    public void Send(SimulatedNode from, SimulatedNode to, Action arrive)
    {
        if (!to.IsRunning || Cut.Contains((from, to)) || Random.Chance(Loss))
        {
            return;
        }

        var earliest = _lastArrival.GetValueOrDefault((from, to)) - Now;
        var delay = TimeSpan.FromTicks(Math.Max(Milliseconds(1, 8).Ticks, earliest.Ticks));
        _lastArrival[(from, to)] = Now + delay;
        to.After(delay, arrive);
    }

    public void Note(string what) => Trace?.Invoke(FormattableString.Invariant($"{Now.TotalSeconds,8:0.000}  {what}"));

    /// <summary>
    /// Checks the state that must be reached without any request: each group with a running majority has exactly one leader, nothing
    /// committed is lost, all its running replicas are up to date, and they sleep.
    /// </summary>
    public void RequireRest()
    {
        foreach (var group in Ledger.Map.Numbers)
        {
            var why = WhyNotAtRest(group);
            Require(why is null, "Liveness", $"group {group} {why}");
        }
    }

    public string? WhyNotAtRest(int group)
    {
        var servers = RunningReplicasOf(group).Select(replica => replica.Server!).ToList();
        var leaders = servers.FindAll(server => server.Role == RaftRole.Leader);
        return leaders switch
        {
            _ when leaders.Count != (servers.Count >= 2 ? 1 : 0) => $"has {leaders.Count} leaders among {servers.Count}",
            [var leader] when leader.LastLogIndex < Ledger.CommitIndexOf(group) => "has lost a committed entry",
            [var leader] when servers.Exists(server => server.LastApplied != leader.LastLogIndex) => "has a replica that lags",
            [var leader] when servers.Exists(server => server.Leader != leader.Id || !server.IsAsleep) => "does not sleep",
            _ => null,
        };
    }

    public void Require(bool condition, string invariant, string otherwise)
    {
        if (!condition)
        {
            throw new InvariantBrokenException(invariant, FormattableString.Invariant($"at {Now.TotalSeconds:0.000} s, {otherwise}"));
        }
    }

    /// <summary>A restore leaves a snapshot of another history, and no history of its own.</summary>
    private static void WriteBackup(ReplicaData data)
    {
        var term = Term.Zero.Next;
        var state = new GroupState(isPlacement: false) { Configuration = Core.Membership.ClusterConfiguration.Of(new ServerId("old.9")) };
        state.Apply(new LogEntry(new LogIndex(100), term, new NoOp()));
        var (snapshot, file) = state.Capture();
        data.Snapshots[snapshot] = file;
        data.Journal.AddRange([new TermAndVote(term, null, 0), new SnapshotRecorded(snapshot, Installed: true)]);
    }
}

using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>A part of the links that a run leaves out, to show that the checks would notice.</summary>
public enum LinkFault
{
    None,

    /// <summary>A follower is not told that a live node has stopped leading its group.</summary>
    IgnoresLeaderGone,

    /// <summary>A sleeping leader is not told that a member does not follow it.</summary>
    IgnoresLeaderMissed,

    /// <summary>Groups are not told that a link has gone down.</summary>
    IgnoresLinkDown,
}

/// <summary>
/// Nodes with many sleeping groups, on the real protocol and the real links, in virtual time. The main simulation covers disks, snapshots
/// and clients. This one covers what sleep adds: who wakes a group when nobody sends it a request.
/// </summary>
internal sealed class GroupWorld
{
    public const int Groups = 6;

    public static readonly RaftOptions Options = new() { Sleeps = true, ForwardToLeader = false };

    private readonly PriorityQueue<Action, (TimeSpan At, long Number)> _events = new();
    private readonly Dictionary<(SimulatedNode From, SimulatedNode To), TimeSpan> _lastArrival = [];
    private readonly Dictionary<(int Group, Term Term), ServerId> _leaders = [];
    private readonly Dictionary<(int Group, LogIndex Index), Term> _applied = [];
    private readonly EventLimit _limit = new();
    private long _scheduled;

    public GroupWorld(ulong seed, int nodes, LinkFault fault = LinkFault.None)
    {
        Random = new SimulationRandom(seed);
        Fault = fault;
        Nodes = [.. Enumerable.Range(0, nodes).Select(number => new SimulatedNode(this, new ServerId($"n{number}")))];
        Nodes.ForEach(node => node.Start());
    }

    public SimulationRandom Random { get; }

    public LinkFault Fault { get; }

    public List<SimulatedNode> Nodes { get; }

    public TimeSpan Now { get; private set; }

    /// <summary>The directions in which all messages are lost.</summary>
    public HashSet<(SimulatedNode From, SimulatedNode To)> Cut { get; } = [];

    /// <summary>The share of the other messages that is lost.</summary>
    public double Loss { get; set; }

    /// <summary>Counts the protocol's messages and timers, and not the beats.</summary>
    public long GroupActivity { get; set; }

    public IEnumerable<SimulatedNode> NodesOf(int group) => Enumerable.Range(group, 3).Select(at => Nodes[at % Nodes.Count]);

    public IEnumerable<SimulatedReplica> RunningReplicasOf(int group) =>
        NodesOf(group).Select(node => node.Replicas[group]).Where(replica => replica.Server is not null);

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

    /// <summary>Like Akka.Remote, the network loses messages but keeps their order.</summary>
    public void Send(SimulatedNode from, SimulatedNode to, Action arrive)
    {
        if (Cut.Contains((from, to)) || Random.Chance(Loss))
        {
            return;
        }

        var at = new[] { Now + TimeSpan.FromMilliseconds(Random.Between(1, 8)), _lastArrival.GetValueOrDefault((from, to)) }.Max();
        _lastArrival[(from, to)] = at;
        to.After(at - Now, arrive);
    }

    public void OnLeader(int group, Term term, ServerId leader) =>
        Require(_leaders.TryAdd((group, term), leader), $"group {group} has a second leader in term {term}");

    public void OnApplied(int group, LogIndex index, Term term) => Require(
        _applied.TryAdd((group, index), term) || _applied[(group, index)] == term, $"group {group} has two entries at index {index}");

    /// <summary>
    /// Checks the state that must be reached without any request: each group with a running majority has exactly one leader, nothing
    /// applied is lost, all its running replicas are up to date, and they sleep.
    /// </summary>
    public void RequireRest()
    {
        for (var group = 0; group < Groups; group++)
        {
            var servers = RunningReplicasOf(group).Select(replica => replica.Server!).ToList();
            var leaders = servers.FindAll(server => server.Role == RaftRole.Leader);
            Require(leaders.Count == (servers.Count >= 2 ? 1 : 0), $"group {group} has {leaders.Count} leaders among {servers.Count}");
            if (leaders is [var leader])
            {
                Require(!_applied.ContainsKey((group, leader.LastLogIndex.Next)), $"group {group} has lost an applied entry");
                Require(servers.All(server => server.LastApplied == leader.LastLogIndex), $"a replica of group {group} lags");
                Require(servers.All(server => server.Leader == leader.Id && server.IsAsleep), $"group {group} does not sleep");
            }
        }
    }

    public void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new InvalidOperationException($"At {Now.TotalSeconds:0.000} s: {otherwise}.");
        }
    }
}

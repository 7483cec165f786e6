using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>What a node's heartbeats say while it receives the groups of a restored backup.</summary>
public sealed class NodeHealthTests
{
    private const int Groups = 100;

    private static readonly RaftRegionOptions Options = new() { Groups = Groups };
    private static readonly GroupReport Empty = new(RaftRole.Follower, Term.Zero, null, ClusterConfiguration.Empty, IsSettled: true, []);

    private readonly NoPeers _peers = new();
    private readonly NodeCore _core;

    public NodeHealthTests()
    {
        var nodes = Enumerable.Range(1, 3).Select(node => new PlacedNode(new NodeId((uint)node), $"{node}", RegionNodeState.Active));
        var map = PlacementMap.First(history: 1, [.. nodes], Groups, restoredOn: new NodeId(1));
        _core = new NodeCore(new NodeContext(Options, new ProtocolOptions(), StateMachineVersion: 1, _peers), map, stored: []);
        _core.Start();
        _core.Replicas.All.ToList().ForEach(replica => _core.OnReport(replica, Empty));
    }

    [Fact]
    public void Replicas_that_wait_for_their_snapshot_are_not_stuck_while_another_one_arrives()
    {
        _peers.Time = Options.MoveTimeout;

        _core.OnReport(_core.Replicas.Of(0)!, Empty with { Progress = (LogIndex.Zero, 1) });

        Assert.Empty(NextHeartbeat().Stuck);
    }

    [Fact]
    public void A_pause_of_the_process_is_no_stall_of_the_journal_but_a_write_that_keeps_waiting_is()
    {
        var protocol = new ProtocolOptions();

        _core.Health.OnJournalChecked(waited: 2 * protocol.MaxWriteStall, hasFailed: false);
        Assert.Equal(NodeTrouble.None, _core.Health.Trouble);

        for (var since = TimeSpan.Zero; since < protocol.MaxWriteStall; since += protocol.HeartbeatInterval)
        {
            _core.Health.OnJournalChecked(waited: (2 * protocol.MaxWriteStall) + since, hasFailed: false);
        }

        Assert.Equal(NodeTrouble.JournalFails, _core.Health.Trouble);
    }

    [Fact]
    public void A_heartbeat_names_only_some_stuck_replicas_and_all_that_are_behind()
    {
        _peers.Time = Options.MoveTimeout;

        var heartbeat = NextHeartbeat();

        Assert.Equal(64, heartbeat.Stuck.Count);
        Assert.All(Enumerable.Range(0, Groups), group => Assert.True(new GroupSet(heartbeat.Behind).Contains(group)));
    }

    private Heartbeat NextHeartbeat()
    {
        var heartbeat = new Heartbeat();
        _core.OnTick();
        _core.AddNodeState(heartbeat);
        return heartbeat;
    }
}

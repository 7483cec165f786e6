using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>Sleeping groups recover from every fault without a request to wake them. Each test runs many seeds.</summary>
[Trait("Lane", "nightly-simulator")]
public class SleepingGroupsTests
{
    private const double RecoverySeconds = 6;

    [Fact]
    public void A_world_whose_time_stands_still_ends()
    {
        var world = new GroupWorld(seed: 1, nodes: 3);
        Spin();

        Assert.Equal("Liveness", Assert.Throws<InvariantBrokenException>(() => world.Run(seconds: 1)).Invariant);

        void Spin() => world.After(TimeSpan.Zero, Spin);
    }

    [Fact]
    public void Idle_groups_send_nothing_and_set_no_timer() => ForSeeds(20, world =>
    {
        var before = world.GroupActivity;

        world.Run(seconds: 20);

        Assert.Equal(before, world.GroupActivity);
    });

    [Fact]
    public void Groups_elect_new_leaders_after_a_power_cut_and_sleep_without_the_absent_member() => ForSeeds(50, PowerCut);

    [Fact]
    public void A_member_that_returns_catches_up_and_raises_no_term() => ForSeeds(50, AbsentMemberReturns);

    [Fact]
    public void A_leader_that_was_deposed_in_its_sleep_steps_down() => ForSeeds(50, world =>
    {
        var sleeper = LeaderOf(world, group: 0);
        var term = sleeper.Replicas[0].Server!.CurrentTerm;

        sleeper.Pause(TimeSpan.FromSeconds(3));
        world.Run(3 + RecoverySeconds);

        world.RequireRest();
        Assert.True(sleeper.Replicas[0].Server!.CurrentTerm > term);
    });

    [Fact]
    public void A_live_node_that_has_stopped_leading_one_group_is_noticed() => ForSeeds(50, LeaderRestartsAlone);

    [Fact]
    public void A_lost_wake_up_is_repeated() => ForSeeds(50, world =>
    {
        world.Loss = 0.3;
        LeaderRestartsAlone(world, thenEndsLoss: true);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_link_that_works_in_one_direction_deposes_no_leader(bool isToLeader) => ForSeeds(50, world =>
    {
        var leader = LeaderOf(world, group: 0);
        var follower = world.NodesOf(0).First(node => node != leader);
        var terms = TermsOf(world);

        world.Cut.Add(isToLeader ? (follower, leader) : (leader, follower));
        world.Run(seconds: 3);
        leader.Replicas[0].Propose();
        world.Run(seconds: 3);

        var server = leader.Replicas[0].Server!;
        Assert.True(server.IsAsleep && server.LastApplied == server.LastLogIndex);
        world.Cut.Clear();
        world.Run(RecoverySeconds);
        world.RequireRest();
        Assert.Equal(terms, TermsOf(world));
    });

    [Fact]
    public void A_leader_that_can_send_but_not_receive_is_replaced() => ForSeeds(50, world =>
    {
        var deaf = LeaderOf(world, group: 0);

        world.Cut.UnionWith(world.Nodes.Select(node => (node, deaf)));
        world.Run(RecoverySeconds);

        Assert.NotEqual(deaf, LeaderOf(world, group: 0));
    });

    [Fact]
    public void Random_faults_end_in_one_sleeping_leader_for_each_group() => ForSeeds(300, RandomFaults);

    [Theory]
    [InlineData(RegionMutation.IgnoresLeaderMissed)]
    [InlineData(RegionMutation.IgnoresLinkDown)]
    public void The_random_faults_find_a_missing_part_of_the_links(RegionMutation mutation) =>
        Assert.Throws<InvalidOperationException>(() => ForSeeds(300, RandomFaults, mutation));

    [Fact]
    public void A_leader_that_stays_down_on_a_live_node_is_replaced() => ForSeeds(50, LeaderStopsAlone);

    /// <summary>The random faults miss this one. They restart each stopped leader, whose pre-vote then wakes its followers.</summary>
    [Fact]
    public void Only_the_links_tell_followers_that_their_leader_stays_down() =>
        Assert.Throws<InvalidOperationException>(() => ForSeeds(1, LeaderStopsAlone, RegionMutation.IgnoresLeaderGone));

    private static void ForSeeds(int count, Action<GroupWorld> story, RegionMutation mutation = RegionMutation.None)
    {
        for (var seed = 1UL; seed <= (ulong)count; seed++)
        {
            try
            {
                var world = new GroupWorld(seed, nodes: seed % 2 == 0 ? 5 : 3, mutation);
                world.Run(RecoverySeconds);
                world.RequireRest();
                story(world);
            }
            catch (Exception failure) when (failure is InvariantBrokenException or InvalidOperationException or Xunit.Sdk.XunitException)
            {
                throw new InvalidOperationException($"Seed {seed}: {failure.Message}", failure);
            }
        }
    }

    private static SimulatedNode LeaderOf(GroupWorld world, int group) =>
        world.NodesOf(group).Single(node => node.Replicas.GetValueOrDefault(group)?.Server?.Role == RaftRole.Leader);

    private static List<Term> TermsOf(GroupWorld world) =>
    [
        .. Enumerable.Range(0, GroupWorld.Groups)
            .Select(group => world.RunningReplicasOf(group).Max(replica => replica.Server!.CurrentTerm)),
    ];

    private static void PowerCut(GroupWorld world)
    {
        LeaderOf(world, group: 0).Crash(closesConnections: false);
        world.Run(RecoverySeconds);
        world.RequireRest();
    }

    private static void AbsentMemberReturns(GroupWorld world)
    {
        PowerCut(world);
        LeaderOf(world, group: 0).Replicas[0].Propose();
        world.Run(seconds: 1);
        var terms = TermsOf(world);

        world.Nodes.Single(node => !node.IsRunning).Start();
        world.Run(RecoverySeconds);

        world.RequireRest();
        Assert.Equal(terms, TermsOf(world));
    }

    private static void LeaderStopsAlone(GroupWorld world)
    {
        var former = LeaderOf(world, group: 0);

        former.Replicas[0].Stop();
        world.Run(RecoverySeconds);

        Assert.NotEqual(former, LeaderOf(world, group: 0));
    }

    private static void LeaderRestartsAlone(GroupWorld world) => LeaderRestartsAlone(world, thenEndsLoss: false);

    private static void LeaderRestartsAlone(GroupWorld world, bool thenEndsLoss)
    {
        var replica = LeaderOf(world, group: 0).Replicas[0];
        replica.Stop();
        replica.Start();
        if (thenEndsLoss)
        {
            world.Run(seconds: 1);
            world.Loss = 0;
        }

        world.Run(RecoverySeconds);
        world.RequireRest();
    }

    private static void RandomFaults(GroupWorld world)
    {
        for (var step = 0; step < 40; step++)
        {
            InjectFault(world);
            world.Run(seconds: world.Random.Fraction() * world.Random.Fraction());
        }

        // One node may stay down. Nothing is proposed from now on.
        world.Cut.Clear();
        world.Loss = 0;
        foreach (var node in world.Nodes.Where(node => !node.IsRunning).Skip(world.Random.Below(2)).ToList())
        {
            node.Start();
        }

        world.Run(2 * RecoverySeconds);
        world.RequireRest();
    }

    private static void InjectFault(GroupWorld world)
    {
        var random = world.Random;
        var node = random.Pick(world.Nodes);
        var replica = node.Replicas.GetValueOrDefault(random.Below(GroupWorld.Groups));
        switch (random.Below(10))
        {
            case var _ when !node.IsRunning:
                node.Start();
                break;
            case 0:
                node.Crash(closesConnections: random.Chance(0.5));
                break;
            case 1:
                node.Pause(TimeSpan.FromMilliseconds(random.Between(10, 1500)));
                break;
            case 2:
                world.Cut.Add((node, random.Pick(world.Nodes)));
                break;
            case 3:
                world.Cut.Clear();
                break;
            case 4:
                world.Loss = random.Chance(0.5) ? 0 : random.Fraction() / 2;
                break;
            case var _ when replica is null:
                break;
            case 5:
                node.After(TimeSpan.Zero, replica.Stop);
                node.After(TimeSpan.FromMilliseconds(random.Between(1, 1000)), replica.Start);
                break;
            default:
                node.After(TimeSpan.Zero, replica.Propose);
                break;
        }
    }
}

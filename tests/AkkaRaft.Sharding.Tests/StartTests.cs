using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Persistence;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region is formed once, and a node refuses to start on data that it would harm.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class StartTests
{
    private const string PinnedDispatcher = "akka.persistence.dispatchers.default-plugin-dispatcher";

    [Fact]
    public async Task Entities_map_to_groups_as_Sharding_maps_them_to_shards()
    {
        await using var cluster = new RegionCluster(groups: 256);
        await cluster.LaunchAsync(1);
        string[] ids = ["a", "1", "42", "order-1", "order-2", "Order-1", "user/42", "3f2504e0-4f89-11d3-9a0c-0305e82c3301", "ü", "日本語"];

        Assert.Equal([225, 198, 103, 97, 27, 184, 242, 74, 13, 23], ids.Select(id => cluster[1].GroupOf(id)));
    }

    [Fact]
    public async Task Two_nodes_form_no_region_and_say_why()
    {
        await using var cluster = new RegionCluster { Hocon = "akka-raft.client.timeout = 2s" };
        await cluster.LaunchAsync(1);
        await cluster.LaunchAsync(2);
        await cluster.AwaitAsync(1, "the second node", status => status.WaitReason!.EndsWith("and has 2", StringComparison.Ordinal));

        var failure = await Assert.ThrowsAsync<ProposalRejectedException>(() => cluster[1].ProposeAsync("ann", new Deposit(1m)));

        Assert.Contains("the region 'wallets' is not formed yet", failure.Message);
    }

    [Fact]
    public async Task Seed_nodes_form_a_region_before_their_Akka_Cluster_but_only_when_all_have_answered()
    {
        await using var cluster = new RegionCluster { Joins = false };
        cluster.Hocon = SeedsWithoutCluster(cluster, 1, 2, 3, 4);
        foreach (var node in new[] { 1, 2, 3 })
        {
            await cluster.LaunchAsync(node);
        }

        var silent = $"there is no answer from {AddressOf(cluster, 4)}.";
        await cluster.AwaitAsync(1, "only node 4 to be missing", status => status.WaitReason!.Contains(silent));
        await cluster.StartAsync(4);

        Assert.All(await cluster.DepositEverywhereAsync(1), balance => Assert.Equal(1m, balance));
        Assert.Empty(Cluster.Get(cluster.SystemOf(2)).State.Members);
    }

    [Theory]
    [InlineData(4, 5, 6, 3)]
    [InlineData(4, 5, 6)]
    public async Task A_node_with_data_keeps_empty_seed_nodes_from_forming_a_second_region(params int[] seeds)
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        var history = (await cluster[3].StatusAsync()).History;
        await cluster.KillAsync(1, 2, 3);
        cluster.Joins = false;
        cluster.Hocon = SeedsWithoutCluster(cluster, seeds);

        foreach (var node in new[] { 4, 5, 3 })
        {
            await cluster.LaunchAsync(node);
        }

        var status = await cluster.AwaitAsync(4, "the placement", status => status.WaitReason is null);
        Assert.Equal(history, status.History);
    }

    [Fact]
    public async Task A_node_that_cannot_open_its_data_yet_tells_empty_seed_nodes_that_there_is_a_region()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.KillAsync(1, 2, 3);
        cluster.Joins = false;
        cluster.Hocon = SeedsWithoutCluster(cluster, 4, 5, 6);
        await cluster.LaunchAsync(4);

        // Node 3 waits for a repair, which needs the nodes that are down.
        File.Delete(MapFormat.PathIn(cluster.DirectoryOf(3)));
        await cluster.LaunchAsync(3);

        await cluster.AwaitAsync(4, "the notice", status => status.WaitReason!.Contains($"{AddressOf(cluster, 3)} has a region"));
    }

    [Fact]
    public async Task The_start_fails_instead_of_waiting_if_the_actor_of_the_region_never_starts()
    {
        await using var cluster = new RegionCluster();
        cluster.Hocon = "akka.actor.deployment { /raft-region-wallets/node { dispatcher = missing } }";

        Assert.Contains("has stopped during the start", await cluster.RefusalAsync(1).WaitAsync(Eventually.Timeout));
    }

    [Fact]
    public async Task One_old_node_among_empty_ones_prevents_a_second_region()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        await cluster.KillAsync(1, 2, 3);

        foreach (var node in new[] { 3, 4, 5, 6 })
        {
            await cluster.LaunchAsync(node);
        }

        var status = await cluster.AwaitAsync(6, "the placement", status => status.WaitReason is null);
        Assert.All(status.Groups, group => Assert.Null(group.Leader));

        // It returns at another address.
        cluster.Hosts.Move(1);
        await cluster.StartAsync(1);
        Assert.All(await cluster.BalancesAsync(6), balance => Assert.Equal(1m, balance));
    }

    [Fact]
    public async Task The_placement_group_does_not_wait_for_the_recoveries_of_the_others()
    {
        await using var cluster = new RegionCluster { Hocon = "akka.persistence.max-concurrent-recoveries = 1" };
        using var gate = new ManualResetEventSlim();
        foreach (var node in new[] { 1, 2 })
        {
            await cluster.LaunchAsync(node);
            var isRecovering = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            cluster.SystemOf(node).ActorOf(Props.Create(() => new SlowRecovery(isRecovering, gate)).WithDispatcher(PinnedDispatcher));
            await isRecovering.Task.WaitAsync(TimeSpan.FromSeconds(60));
        }

        await cluster.LaunchAsync(3);
        var status = await cluster.AwaitAsync(1, "a leader", status => status.Groups.Any(group => group.Leader is not null));
        gate.Set();

        Assert.All(status.EntityGroups, group => Assert.Null(group.Leader));
        Assert.All(await cluster.DepositEverywhereAsync(1), balance => Assert.Equal(1m, balance));
    }

    [Fact]
    public async Task A_region_warns_if_Akka_Cluster_would_end_its_host()
    {
        await using var cluster = new RegionCluster(groups: 1);
        cluster.Hocon =
            """
            akka.cluster.downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            akka.cluster.run-coordinated-shutdown-when-down = on
            """;

        await cluster.LaunchAsync(1);

        await cluster.AwaitLogAsync("Call WithRaftDowning on all members");
    }

    [Fact]
    public async Task Another_number_of_groups_is_refused_by_an_old_node_and_by_a_new_one()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.KillAsync(3);
        cluster.Extractor = HashCodeMessageExtractor.Create(16, _ => null);
        const string refusal = "The number of groups of 'wallets' is 16, but the region was formed with 8. It can never change";

        var old = await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchAsync(3));
        await cluster.LaunchAsync(4);

        Assert.Contains(refusal, old.Message);
        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(TimeSpan.FromSeconds(60)));
        await Eventually.IsTrueAsync("the error", () => Task.FromResult(cluster.Log.Any(line => line.Contains(refusal))));
    }

    [Fact]
    public async Task A_directory_names_its_region_and_is_private_as_that_of_a_single_server()
    {
        await using var cluster = new RegionCluster(groups: 1);
        var directory = Directory.CreateDirectory(cluster.DirectoryOf(1)).FullName;
        await cluster.LaunchAsync(1);

        var refusal = await Assert.ThrowsAsync<RaftJournalException>(
            () => RaftData.InspectAsync(new RaftServerOptions().UseSqlite(directory)));

        Assert.Contains("belongs to the region 'wallets'", refusal.Message);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(directory));
        }
    }

    [Theory]
    [InlineData(nameof(RaftRegionOptions.InitialNodes), "InitialNodes is 2, but each group needs 3 nodes")]
    [InlineData(nameof(RaftRegionOptions.MaxCommandDelay), "MaxCommandDelay is 00:01:00, but 0 to 1 second is expected")]
    [InlineData(nameof(RaftRegionOptions.RestoreFrom), "it cannot be restored")]
    public async Task A_wrong_option_is_named(string option, string error)
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, _) =>
        {
            region.InitialNodes = option == nameof(region.InitialNodes) ? 2 : 3;
            region.MaxCommandDelay = TimeSpan.FromMinutes(option == nameof(region.MaxCommandDelay) ? 1 : 0);
            region.RestoreFrom = option == nameof(region.RestoreFrom) ? cluster.PathOf("missing.zip") : null;
        };

        Assert.Contains(error, (await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchAsync(1))).Message);
    }

    [Fact]
    public async Task A_backup_is_restored_on_other_nodes_with_another_journal()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1, 5m);
        await using (var file = File.Create(cluster.PathOf("backup.zip")))
        {
            await cluster[2].BackupAsync(file);
        }

        await cluster.DepositEverywhereAsync(1, 100m);
        await cluster.KillAsync(1, 2, 3);
        cluster.Configure = (region, node) =>
        {
            region.UseFileJournal(cluster.DirectoryOf(node));
            region.InitialNodes = 4;
            region.RestoreFrom = node == 5 ? cluster.PathOf("backup.zip") : null;
        };
        await cluster.StartAsync(4, 5, 6, 7);

        Assert.All(await cluster.DepositEverywhereAsync(4), balance => Assert.Equal(6m, balance));
        await cluster.AwaitAsync(4, "three replicas", status => status.Groups.All(group => !group.IsMoving && group.Problem is null));
        await cluster.KillAsync(5);
        Assert.All(await cluster.DepositEverywhereAsync(6), balance => Assert.Equal(7m, balance));

        // The option acts only once.
        await cluster.StartAsync(5);
        Assert.All(await cluster.BalancesAsync(5), balance => Assert.Equal(7m, balance));
    }

    /// <summary>A node whose first attempt to join the Akka.Cluster fails waits an hour before the next.</summary>
    private static string SeedsWithoutCluster(RegionCluster cluster, params int[] nodes)
    {
        var seeds = string.Join(", ", nodes.Select(node => $"\"{AddressOf(cluster, node)}\""));
        return $"akka.cluster {{ seed-nodes = [{seeds}], seed-node-timeout = 1h }}";
    }

    private static string AddressOf(RegionCluster cluster, int node) =>
        $"akka.tcp://app@127.0.0.1:{cluster.Hosts.PortOf(node)}";

    /// <summary>Holds a recovery permit of the groups' journal until the gate opens.</summary>
    private sealed class SlowRecovery : ReceivePersistentActor
    {
        public SlowRecovery(TaskCompletionSource isRecovering, ManualResetEventSlim gate)
        {
            JournalPluginId = "akka-raft-regions.wallets.journal";
            Recover<RecoveryCompleted>(_ =>
            {
                isRecovering.SetResult();
                gate.Wait(TimeSpan.FromMinutes(2));
            });
        }

        public override string PersistenceId => "slow";

        public override Recovery Recovery => new(SnapshotSelectionCriteria.None);
    }
}

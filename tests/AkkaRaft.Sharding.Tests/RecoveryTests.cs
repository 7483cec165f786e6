using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Groups that have lost their majority are recovered or backed up from a survivor.</summary>
public sealed class RecoveryTests
{
    [Fact]
    [Trait("Lane", "ci")]
    public async Task One_survivor_of_three_recovers_all_groups_and_the_placement()
    {
        await using var cluster = new RegionCluster { Entity = () => new Tokens(), Hocon = "akka-raft.snapshot-entries = 10" };
        await cluster.StartAsync(1, 2, 3);
        var entities = cluster.EntityPerGroup();
        for (var round = 0; round < 15; round++)
        {
            await Task.WhenAll(entities.Select(entity => cluster[1].ProposeAsync(entity, new Issue())));
        }

        string[] lost = [await cluster.IdOfAsync(2), await cluster.IdOfAsync(3)];
        await cluster.LoseAsync(2, 3);
        await cluster.LaunchAsync(2);
        await cluster.LaunchAsync(3);
        await AwaitAllAsync(cluster, [1, 2, 3], lost);

        // The request goes from a node that is not in the placement to the survivor.
        var recovery = await cluster[3].RecoverAsync(lost);

        Assert.Equal(Enumerable.Range(0, 8), recovery.Recovered);
        Assert.Empty(recovery.StillDown);
        var next = await Task.WhenAll(entities.Select(entity => cluster[1].ProposeAsync(entity, new Issue())));
        Assert.All(next, token => Assert.InRange(token, 17, long.MaxValue));
        Assert.Empty((await cluster[1].RecoverAsync(lost)).Recovered);
        await cluster.AwaitAsync(1, "three voters", status => status.Groups.All(group => group is { IsMoving: false, Problem: null }));

        // The new placement group works, and the new nodes have everything.
        var tokens = await cluster.BalancesAsync(2);
        await cluster.LoseAsync(1);
        await cluster.StartAsync(1);
        await cluster.KillAsync(2);
        Assert.Equal(tokens, await cluster.BalancesAsync(1));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task A_survivor_that_has_missed_a_move_is_recovered()
    {
        await using var cluster = new RegionCluster(groups: 1);
        cluster.Configure = (region, _) => region.InitialNodes = 4;
        int[] all = [1, 2, 3, 4];
        await cluster.StartAsync(all);
        await cluster.DepositEverywhereAsync(1, 5m);
        var ids = await Task.WhenAll(all.Select(cluster.IdOfAsync));
        var holders = (await cluster[1].StatusAsync()).EntityGroups.Single().Nodes.Select(id => Array.IndexOf(ids, id) + 1).ToArray();
        var (first, removed, survivor, target) = (holders[0], holders[1], holders[2], all.Except(holders).Single());
        await cluster[survivor].QueryAsync(cluster.EntityPerGroup()[0], new Balance(), Consistency.LinearizableLocal);

        // The survivor's log still has the removed node as a voter. That node runs, but has deleted its replica.
        await cluster.KillAsync(survivor);
        await cluster[first].RemoveNodeAsync(ids[removed - 1]);
        await cluster.AwaitAsync(
            removed, "the moves", status => status.Groups.All(group => !group.IsMoving && !group.Nodes.Contains(ids[removed - 1])));
        string[] lost = [ids[first - 1], ids[target - 1]];
        await cluster.LoseAsync(first, target);
        await cluster.LaunchAsync(survivor);
        await cluster.LaunchAsync(first);
        await cluster.LaunchAsync(target);
        await AwaitAllAsync(cluster, all, lost);
        await cluster.AwaitAsync(survivor, "its replica", status => status.EntityGroups.Single().Term.Value > 0);

        var recovery = await cluster[survivor].RecoverAsync(lost);

        Assert.Equal([0], recovery.Recovered);
        Assert.Equal([5m], await cluster.BalancesAsync(survivor));
    }

    [Theory]
    [Trait("Lane", "nightly-regions")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_recovery_leaves_the_healthy_groups_alone_and_a_lost_node_cannot_return(bool placementIsLost)
    {
        await using var cluster = new RegionCluster(groups: 10);
        cluster.Configure = (region, _) => region.InitialNodes = 5;
        int[] all = [1, 2, 3, 4, 5];
        await cluster.StartAsync(all);
        await cluster.DepositEverywhereAsync(1);
        var before = await cluster[1].StatusAsync();
        var ids = await Task.WhenAll(all.Select(cluster.IdOfAsync));
        var holders = before.Groups[0].Nodes;
        string[] lost = placementIsLost ? [.. holders.Take(2)] : [.. ids.Except(holders)];
        var gone = all.Where(node => lost.Contains(ids[node - 1])).ToArray();
        var rest = all.Except(gone).ToArray();
        var stricken = before.EntityGroups.Where(group => group.Nodes.Intersect(lost).Count() == 2).Select(group => group.Number).ToList();
        Assert.Contains("can still be reached", await RefusalAsync(lost));
        await cluster.KillAsync(gone);
        await AwaitAllAsync(cluster, rest, lost);
        Assert.Contains($"there is no answer from {lost[1]} either", await RefusalAsync([lost[0]]));

        var recovery = await cluster[rest[2]].RecoverAsync(lost);

        Assert.Equal(stricken, recovery.Recovered);
        Assert.All(await cluster.DepositEverywhereAsync(rest[0]), balance => Assert.Equal(2m, balance));
        var after = await cluster.AwaitAsync(
            rest[0], "the repairs", status => status.Groups.All(group => !group.IsMoving && !group.Nodes.Intersect(lost).Any()));
        foreach (var group in after.EntityGroups)
        {
            var status = await cluster[rest[0]].ClientOf(group.Number).StatusAsync(group.Nodes[0]);
            Assert.Equal(stricken.Contains(group.Number), status.History != before.History);
        }

        await cluster.LaunchAsync(gone[0]);
        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(Eventually.Timeout));
        await cluster.KillAsync(gone[0]);
        Assert.Contains("an operator has declared its node lost", await cluster.RefusalAsync(gone[0]));
        Assert.NotEmpty((await RaftRegionData.InspectAsync(new RaftRegionOptions().UseSqlite(cluster.DirectoryOf(gone[0])))).Replicas);

        async Task<string> RefusalAsync(string[] nodes) =>
            (await Assert.ThrowsAsync<InvalidOperationException>(() => cluster[rest[0]].RecoverAsync(nodes))).Message;
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task A_group_without_a_survivor_stays_down_and_says_so_and_the_new_nodes_become_ready()
    {
        await using var cluster = new RegionCluster(groups: 5);
        cluster.Configure = (region, _) => region.InitialNodes = 5;
        int[] all = [1, 2, 3, 4, 5];
        await cluster.StartAsync(all);
        var ids = await Task.WhenAll(all.Select(cluster.IdOfAsync));
        string[] lost = [.. (await cluster[1].StatusAsync()).EntityGroups.First().Nodes];
        var gone = all.Where(node => lost.Contains(ids[node - 1])).ToArray();
        await cluster.LoseAsync(gone);
        foreach (var node in gone)
        {
            await cluster.LaunchAsync(node);
        }

        await AwaitAllAsync(cluster, all, lost);

        Assert.Equal([0], (await cluster[1].RecoverAsync(lost)).StillDown);

        await Task.WhenAll(all.Select(node => cluster.AwaitHealthAsync(node, HealthStatus.Healthy)));
        Assert.Contains("NoQuorumPolicy.Omit", (await cluster[1].StatusAsync()).EntityGroups.First().Problem);
        Assert.Equal([0], (await cluster[1].BackupAsync(Stream.Null, NoQuorumPolicy.Omit)).OmittedGroups);
    }

    [Theory]
    [Trait("Lane", "nightly-regions")]
    [InlineData(NoQuorumPolicy.UseSurvivor, 5)]
    [InlineData(NoQuorumPolicy.Omit, 0)]
    public async Task A_backup_says_which_groups_had_no_majority_and_is_restored_only_on_request(NoQuorumPolicy policy, decimal kept)
    {
        await using var cluster = new RegionCluster(groups: 4);
        cluster.Configure = (region, _) => region.InitialNodes = 4;
        await cluster.StartAsync(1, 2, 3, 4);
        await cluster.DepositEverywhereAsync(1, 5m);
        string[] lost = [await cluster.IdOfAsync(3), await cluster.IdOfAsync(4)];
        var groups = (await cluster[1].StatusAsync()).EntityGroups;
        var stricken = groups.Where(group => group.Nodes.Intersect(lost).Count() == 2).Select(group => group.Number).ToList();
        await Task.WhenAll(AwaitAppliedAsync(1), AwaitAppliedAsync(2));
        await cluster.KillAsync(3, 4);
        await AwaitAllAsync(cluster, [1, 2], lost);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.BackUpAsync(1));
        Assert.Contains("2 of the groups of 'wallets' have no majority", failure.Message);

        var backup = cluster.PathOf("partial.zip");
        await using (var file = File.Create(backup))
        {
            var summary = await cluster[1].BackupAsync(file, policy);
            Assert.Equal(stricken, policy == NoQuorumPolicy.Omit ? summary.OmittedGroups : summary.FromSurvivor);
        }

        var inspected = Assert.Single(RaftRegionData.InspectBackup(backup));
        Assert.Equal(stricken, inspected.OmittedGroups.Concat(inspected.FromSurvivor));
        await cluster.KillAsync(1, 2);
        cluster.Configure = (region, node) => region.RestoreFrom = node == 5 ? backup : null;
        Assert.Contains("set RaftRegionOptions.AllowPartialRestore", await cluster.RefusalAsync(5));
        cluster.Configure += (region, _) => region.AllowPartialRestore = true;
        cluster.Configure += (region, _) => region.HoldAfterRestore = true;
        await cluster.StartAsync(5, 6, 7);
        var expected = cluster.EntityPerGroup(5).Select(entity => stricken.Contains(cluster[5].GroupOf(entity)) ? kept + 1 : 6m);
        Assert.Equal(expected, await cluster.DepositEverywhereAsync(5));

        // A group that begins empty is part of the copy too.
        foreach (var group in (await cluster[5].StatusAsync()).EntityGroups)
        {
            var status = await cluster[5].ClientOf(group.Number).StatusAsync(group.Leader!);
            Assert.Contains(status.Problems, problem => problem.Kind == ProblemKind.Held);
        }

        Task AwaitAppliedAsync(int node) => Task.WhenAll(
            cluster.EntityPerGroup().Select(entity => cluster[node].QueryAsync(entity, new Balance(), Consistency.LinearizableLocal)));
    }

    [Theory]
    [Trait("Lane", "nightly-regions")]
    [InlineData(NoQuorumPolicy.UseSurvivor, "")]
    [InlineData(NoQuorumPolicy.UseSurvivor, "akka-raft.snapshot-entries = 10")]
    [InlineData(NoQuorumPolicy.Omit, "")]
    public async Task A_restarted_survivor_gives_no_empty_or_outdated_backup(NoQuorumPolicy policy, string hocon)
    {
        await using var cluster = new RegionCluster(groups: 2) { Hocon = hocon };
        await cluster.StartAsync(1, 2, 3);
        for (var round = 0; round < 13; round++)
        {
            await cluster.DepositEverywhereAsync(1);
        }

        await cluster.KillAsync(1, 2, 3);
        await cluster.LaunchAsync(1);
        await cluster.AwaitAsync(1, "its replicas", status => status.Groups.Count > 0 && status.Groups.All(group => group.Term.Value > 0));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster[1].BackupAsync(Stream.Null, policy));

        Assert.Contains("copy their data directories, or recover the region first", failure.Message);
    }

    /// <summary>Waits until the nodes have links to each other, and none to the lost ones.</summary>
    internal static async Task AwaitAllAsync(RegionCluster cluster, int[] nodes, string[] lost)
    {
        foreach (var node in nodes)
        {
            await Eventually.IsTrueAsync($"the links of node {node}", async () =>
            {
                var view = await cluster[node].ViewAsync(CancellationToken.None);
                var linked = view.Reachable.Select(each => $"{each.Id}").ToList();
                return view.Map is not null && linked.Count == nodes.Length && !linked.Intersect(lost).Any();
            });
        }
    }
}

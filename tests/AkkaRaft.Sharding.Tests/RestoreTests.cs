using System.IO.Compression;
using System.Text.Json.Serialization;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A restore is complete and from one backup, or it is refused. AkkaRaft.EndToEnd kills a process at each of its steps.</summary>
[Trait("Lane", "nightly-regions")]
public sealed class RestoreTests
{
    [Fact]
    public async Task A_restored_region_acknowledges_nothing_and_is_not_ready_before_its_groups_have_three_voters()
    {
        await using var cluster = new RegionCluster(groups: 2);
        RestoreOn(cluster, 4, await BackUpAndLoseAllAsync(cluster, balance: 5m));
        cluster.Hocon = "akka-raft.client.timeout = 2s";
        await cluster.LaunchAsync(4);

        // These nodes refuse all entries.
        cluster.Hocon = "akka-raft.min-free-disk = 1000000GiB";
        await cluster.LaunchAsync(5);
        await cluster.LaunchAsync(6);
        await cluster.AwaitAsync(4, "leaders", status => status.EntityGroups.Count(group => group.Leader is not null) == 2);

        var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(() => cluster[4].ProposeAsync("ann", new Deposit(1m)));
        Assert.Contains("it has 1 of its 3 voters", refusal.Message);
        await cluster.AwaitHealthAsync(4, HealthStatus.Unhealthy, "2 groups of the restored backup do not have their 3 voters yet");
        Assert.All((await cluster[4].StatusAsync()).EntityGroups, group => Assert.True(group is { IsMoving: true, Problem: not null }));

        await cluster.KillAsync(5, 6);
        cluster.Hocon = "";
        await cluster.StartAsync(5, 6);
        await cluster.LoseAsync(4);
        Assert.All(await cluster.DepositEverywhereAsync(5), balance => Assert.Equal(6m, balance));
    }

    [Fact]
    public async Task A_restoring_node_with_newer_rules_does_not_activate_them_before_the_others_have_joined()
    {
        await using var cluster = new RegionCluster(groups: 4);
        RestoreOn(cluster, 4, await BackUpAndLoseAllAsync(cluster, balance: 5m));
        cluster.Entity = () => new ListedWallet();
        await cluster.LaunchAsync(4);

        cluster.Entity = () => new Wallet();
        await cluster.StartAsync(5, 6);

        await cluster.KillAsync(4);
        Assert.All(await cluster.DepositEverywhereAsync(5), balance => Assert.Equal(6m, balance));
    }

    [Fact]
    public async Task The_first_commands_after_a_restore_wait_for_the_rules_that_all_nodes_support()
    {
        await using var cluster = new RegionCluster(groups: 8);
        await cluster.StartAsync(1, 2, 3);
        var entities = cluster.EntityPerGroup();
        await cluster.DepositEverywhereAsync(1, 5m);
        RestoreOn(cluster, 4, await cluster.BackUpAsync(1));
        await cluster.LoseAsync(1, 2, 3);
        cluster.Entity = () => new ListedWallet { RulesOfCommands = 2 };
        await cluster.LaunchAsync(4);
        await cluster.LaunchAsync(5);
        await cluster.LaunchAsync(6);

        var balances = await Task.WhenAll(entities.Select(entity => cluster[4].ProposeAsync(entity, new Deposit(1m))));

        Assert.All(balances, balance => Assert.Equal(ListedWallet.Bonus + 6m, balance));
    }

    [Fact]
    public async Task A_damaged_backup_leaves_nothing_behind_that_the_next_one_would_be_mixed_with()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var monday = await cluster.BackUpAsync(1, "monday.zip");
        await cluster.DepositEverywhereAsync(1);
        var tuesday = await cluster.BackUpAsync(1, "tuesday.zip");
        await cluster.LoseAsync(1, 2, 3);
        using (var zip = ZipFile.Open(tuesday, ZipArchiveMode.Update))
        {
            using var entry = zip.Entries.Single(each => each.Name == "4.snapshot").Open();
            entry.SetLength(entry.Length - 1);
        }

        RestoreOn(cluster, 4, tuesday);
        Assert.Contains("is truncated", await cluster.RefusalAsync(4));
        RestoreOn(cluster, 4, monday);
        await cluster.StartAsync(4, 5, 6);

        Assert.All(await cluster.BalancesAsync(5), balance => Assert.Equal(1m, balance));
    }

    [Fact]
    public async Task Another_backup_is_refused_once_the_directory_has_groups_of_one()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        var empty = await cluster.BackUpAsync(1, "empty.zip");
        await cluster.DepositEverywhereAsync(1);
        var full = await cluster.BackUpAsync(1, "full.zip");
        await cluster.LoseAsync(1, 2, 3);
        RestoreOn(cluster, 4, empty);
        await cluster.LaunchAsync(4);
        await cluster.KillAsync(4);

        RestoreOn(cluster, 4, full);

        Assert.Contains($"it holds a restore of '{empty}', and RestoreFrom names another backup", await cluster.RefusalAsync(4));
        Directory.Delete(cluster.DirectoryOf(4), recursive: true);
        await cluster.StartAsync(4, 5, 6);
        Assert.All(await cluster.BalancesAsync(5), balance => Assert.Equal(1m, balance));
    }

    [Fact]
    public async Task A_restoring_node_that_starts_last_does_not_join_the_empty_region_and_keeps_its_backup()
    {
        await using var cluster = new RegionCluster();
        RestoreOn(cluster, 7, await BackUpAndLoseAllAsync(cluster, balance: 5m));
        await cluster.StartAsync(4, 5, 6);

        await cluster.LaunchAsync(7);

        await cluster.AwaitHealthAsync(7, HealthStatus.Unhealthy, "already belongs to a region");
        await cluster.AwaitLogAsync("this node has restored a backup");
        Assert.Equal(3, (await cluster[4].StatusAsync()).Nodes.Count);

        // A node that had joined would have lost the records of its backup at this restart.
        await cluster.LoseAsync(4, 5, 6);
        await cluster.KillAsync(7);
        await cluster.StartAsync(7, 4, 5);
        Assert.All(await cluster.BalancesAsync(4), balance => Assert.Equal(5m, balance));
    }

    [Fact]
    public async Task Nodes_that_only_join_take_part_in_a_restore()
    {
        await using var cluster = new RegionCluster(groups: 2);
        var backup = await BackUpAndLoseAllAsync(cluster, balance: 5m);
        cluster.Configure = (region, node) =>
        {
            region.Join = node != 6;
            region.RestoreFrom = node == 6 ? backup : null;
        };

        await cluster.StartAsync(4, 5, 6);

        Assert.All(await cluster.BalancesAsync(4), balance => Assert.Equal(5m, balance));
    }

    [Fact]
    public async Task Two_nodes_with_backups_form_no_region_and_say_why()
    {
        await using var cluster = new RegionCluster(groups: 2);
        var backup = await BackUpAndLoseAllAsync(cluster, balance: 5m);
        cluster.Configure = (region, node) => region.RestoreFrom = node == 6 ? null : backup;

        foreach (var node in new[] { 4, 5, 6 })
        {
            await cluster.LaunchAsync(node);
        }

        await cluster.AwaitHealthAsync(6, HealthStatus.Unhealthy, "have each restored a backup");
    }

    [Fact]
    public async Task The_regions_of_a_host_are_restored_from_one_file_unless_the_operator_allows_less()
    {
        await using var cluster = new RegionCluster(groups: 2);
        foreach (var node in new[] { 1, 2, 3 })
        {
            AddStock(node, restoreFrom: null);
            await cluster.LaunchAsync(node);
        }

        await RaftRegion.Get(cluster.SystemOf(1), "stock").WhenReadyAsync().WaitAsync(Eventually.Timeout);
        await cluster.DepositEverywhereAsync(1);
        var monday = await BackUpAllAsync("monday.zip");
        await cluster.DepositEverywhereAsync(1);
        var tuesday = await BackUpAllAsync("tuesday.zip");
        var onlyWallets = await cluster.BackUpAsync(1);
        await cluster.KillAsync(1, 2, 3);

        Assert.Contains("region 'stock', whose RestoreFrom does not name this file", await RefusalAsync(4, tuesday, monday));
        Assert.Contains("region 'stock', whose RestoreFrom does not name this file", await RefusalAsync(5, tuesday, stock: null));
        Assert.Contains("it has the regions wallets, but not stock", await RefusalAsync(6, onlyWallets, onlyWallets));
        Directory.Delete(cluster.DirectoryOf(1), recursive: true);
        Assert.Contains("region 'stock', which already has other data", await RefusalAsync(1, tuesday, tuesday));

        cluster.Configure += (region, _) => region.AllowPartialRestore = true;
        await cluster.LaunchAsync(1);
        cluster.ConfigureAkka = _ => { };
        await cluster.StartAsync(7, 8);
        Assert.All(await cluster.BalancesAsync(7), balance => Assert.Equal(2m, balance));

        void AddStock(int node, string? restoreFrom) => cluster.ConfigureAkka = akka => akka.WithRaftRegion<Wallet>(
            "stock", cluster.Extractor, region => region.UseSqlite(cluster.PathOf($"stock{node}")).RestoreFrom = restoreFrom);

        Task<string> RefusalAsync(int node, string wallets, string? stock)
        {
            RestoreOn(cluster, node, wallets);
            AddStock(node, stock);
            return cluster.RefusalAsync(node);
        }

        async Task<string> BackUpAllAsync(string name)
        {
            await using var file = File.Create(cluster.PathOf(name));
            await RaftRegion.BackupAllAsync(cluster.SystemOf(1), file);
            return file.Name;
        }
    }

    [Fact]
    public async Task A_lost_placement_is_damage_even_if_the_options_still_name_a_backup()
    {
        await using var cluster = new RegionCluster(groups: 2);
        var backup = await BackUpAndLoseAllAsync(cluster, balance: 5m);
        cluster.Configure = (region, node) =>
        {
            region.Repair = false;
            region.RestoreFrom = node == 4 ? backup : null;
        };
        await cluster.StartAsync(4, 5, 6);
        await cluster.KillAsync(4, 5, 6);

        File.Delete(Path.Combine(cluster.DirectoryOf(4), "placement"));

        Assert.Contains("The file 'placement' is missing", await cluster.RefusalAsync(4));
    }

    [Fact]
    public async Task An_entity_that_began_after_the_backup_issues_no_token_twice()
    {
        await using var cluster = new RegionCluster(groups: 1) { Entity = () => new Tokens(), Hocon = "akka-raft.snapshot-entries = 5" };
        await cluster.StartAsync(1, 2, 3);
        RestoreOn(cluster, 4, await cluster.BackUpAsync(1));
        Assert.Equal(1, await cluster[1].ProposeAsync("first", new Issue()));
        Assert.Equal(1, await cluster[1].ProposeAsync("second", new Issue()));
        await cluster.LoseAsync(1, 2, 3);
        await cluster.StartAsync(4, 5, 6);

        var token = await cluster[4].ProposeAsync("first", new Issue());

        var history = new HistoryStart((await cluster[4].StatusAsync()).History);
        Assert.Equal(history.ContinueAfter(0) + 1, token);

        // The entry that began the history is in the snapshots by then.
        for (var more = 0; more < 20; more++)
        {
            await cluster[4].ProposeAsync("first", new Issue());
        }

        await cluster.KillAsync(4, 5, 6);
        await cluster.StartAsync(4, 5, 6);
        Assert.Equal(token, await cluster[5].ProposeAsync("second", new Issue()));
    }

    private static void RestoreOn(RegionCluster cluster, int restorer, string backup) =>
        cluster.Configure = (region, node) => region.RestoreFrom = node == restorer ? backup : null;

    private static async Task<string> BackUpAndLoseAllAsync(RegionCluster cluster, decimal balance)
    {
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1, balance);
        var backup = await cluster.BackUpAsync(1);
        await cluster.LoseAsync(1, 2, 3);
        return backup;
    }
}

[JsonDerivedType(typeof(Issue), "issue")]
public abstract record TokenCommand;

public sealed record Issue : TokenCommand, IReturns<long>;

/// <summary>Issues fencing tokens, as the guide recommends.</summary>
public sealed class Tokens() : StateMachine<long, TokenCommand, WalletQuery>(0)
{
    public override (long State, object? Result) Apply(long state, TokenCommand command) => (state + 1, state + 1);

    public override long BeginHistory(long state, HistoryStart history) => history.ContinueAfter(state);

    public override object? Query(long state, WalletQuery query) => (decimal)state;
}

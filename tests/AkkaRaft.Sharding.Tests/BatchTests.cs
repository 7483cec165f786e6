using AkkaRaft.Sharding.Client;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A command that waits for the next batch is not forgotten.</summary>
[Trait("Lane", "ci")]
public sealed class BatchTests
{
    private const int Groups = CommandBatcher.MinGroups + 1;

    [Fact]
    public async Task A_command_queued_behind_a_hung_batch_is_still_sent()
    {
        using var gate = new ManualResetEventSlim();
        await using var cluster = new RegionCluster(Groups) { Hocon = "akka-raft.max-apply-delay = 1h" };
        cluster.Entity = () => new Wallet { Gate = gate };
        cluster.Configure = (region, _) => region.MaxCommandDelay = TimeSpan.FromSeconds(1);
        await cluster.StartAsync(1, 2, 3);
        var entities = cluster.EntityPerGroup();
        await cluster.DepositEverywhereAsync(1);

        var hanging = SendAsOneBatch(cluster, entities[1..], new Block());
        await cluster[1].StatusAsync();
        var balance = await cluster[1].ProposeAsync(entities[0], new Deposit(1m));

        Assert.Equal(2m, balance);
        Assert.DoesNotContain(hanging, command => command.IsCompleted);
        gate.Set();
        await Task.WhenAll(hanging);
    }

    [Fact]
    public async Task A_command_that_still_waits_for_its_batch_ends_when_its_node_stops()
    {
        await using var cluster = new RegionCluster(Groups);
        cluster.Configure = (region, _) => region.MaxCommandDelay = TimeSpan.FromSeconds(1);
        await cluster.LaunchAsync(1);

        // A single node forms no region, so the first batch never ends.
        var commands = SendAsOneBatch(cluster, cluster.EntityPerGroup(), new Deposit(1m));
        await cluster[1].StatusAsync();
        commands.Add(cluster[1].ProposeAsync("bob", new Deposit(1m)));
        await cluster.KillAsync(1);

        await Eventually.IsTrueAsync("all commands to end", () => commands.All(command => command.IsCompleted));
        Assert.DoesNotContain(commands, command => command.IsCompletedSuccessfully);
    }

    private static List<Task> SendAsOneBatch(RegionCluster cluster, string[] entities, WalletCommand command)
    {
        // The node's thread may still be waiting for this when the method returns, so it is not disposed of.
        var thawed = new ManualResetEventSlim();
        cluster.Freeze(1, thawed);
        List<Task> commands = [.. entities.Select(entity => cluster[1].ProposeAsync(entity, command))];
        thawed.Set();
        return commands;
    }
}

using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Entities throw on one node only, for example because it lacks a setting.</summary>
[Trait("Lane", "nightly-throwing")]
public sealed class LocalFaultTests
{
    /// <summary>
    /// Regression: the successor handed leadership back at once to balance the leaders, so all commands of the group kept failing.
    /// </summary>
    [Fact]
    public async Task A_group_stays_away_from_its_preferred_leader_if_all_commands_fail_there()
    {
        await using var cluster = new RegionCluster(groups: 3);
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.FromSeconds(1);
        for (var node = 1; node <= 3; node++)
        {
            var isFaulty = node == 3;
            cluster.Entity = () => new Counter(isFaulty);
            await cluster.LaunchAsync(node);
        }

        await cluster[1].WhenReadyAsync().WaitAsync(Eventually.Timeout);
        var faulty = await cluster.IdOfAsync(3);
        await cluster.AwaitAsync(
            1, "node 3 to lead its group", status => status.EntityGroups.Any(each => each.Nodes[0] == faulty && each.Leader == faulty));

        var failures = 0;
        foreach (var entity in cluster.EntityPerGroup())
        {
            await Eventually.IsTrueAsync($"a command of {entity} to succeed", () => SucceedsAsync(entity));
        }

        Assert.True(failures >= 10, $"only {failures} commands have failed, so the faulty node has not led");
        Assert.Equal([2m, 2m, 2m], await cluster.DepositEverywhereAsync(1));

        async Task<bool> SucceedsAsync(string entity)
        {
            try
            {
                await cluster[1].ProposeAsync(entity, new Deposit(1m));
                return true;
            }
            catch (CommandFailedException)
            {
                failures++;
                return false;
            }
        }
    }

    private sealed class Counter(bool isFaulty) : StateMachine<decimal, WalletCommand, WalletQuery>(0m)
    {
        public override (decimal State, object? Result) Apply(decimal state, WalletCommand command) =>
            isFaulty ? throw new InvalidOperationException("this node lacks a setting") : (state + 1, state + 1);

        public override object? Query(decimal state, WalletQuery query) => state;
    }
}

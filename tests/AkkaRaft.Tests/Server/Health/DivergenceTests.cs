using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

public sealed class DivergenceTests : LedgerKit
{
    [Fact]
    public async Task A_rule_that_changed_without_a_version_is_reported_by_all_servers_within_a_minute()
    {
        await Deposit(1);
        await CompactLogs();
        await Upgrade(Members[2], () => new Ledger(bonus: 1));
        await Advance(TimeSpan.FromSeconds(8));
        Assert.All(Members, server => Assert.Null(Status(server).Divergence));

        var changed = await Await(Client.ProposeAsync((object)new Deposit("a", 1)));
        await Await(() => Members.All(server => Status(server).Divergence is not null), "the reports", TimeSpan.FromMinutes(1));

        Assert.All(Members.Select(server => Status(server).Divergence!), divergence =>
        {
            Assert.Equal([Members[2]], divergence.Servers);
            Assert.InRange(divergence.LastEqual.Value, 1, changed.Value - 1);
            Assert.True(divergence.FirstDifferent > changed);
        });
        Assert.Equal(RejectionReason.Unhealthy, (await Assert.ThrowsAsync<QueryFailedException>(() => BalanceOn(Members[2]))).Reason);
    }

    [Fact]
    public async Task A_leader_that_has_diverged_hands_over_so_that_reads_are_right_again()
    {
        var odd = Members[0];
        await Upgrade(odd, () => new Ledger(bonus: 1));
        await Elect(odd);
        await Deposit(1);
        await CompactLogs();
        await Await(() => Status(odd).Divergence is not null, "the comparison after a snapshot");

        Assert.Equal(1, await Await(Client.QueryAsync(new Balance("a"))));
        Assert.NotEqual(odd, await AwaitLeader());
        Assert.Equal(ProblemKind.Diverged, Assert.Single(Status(odd).Problems).Kind);
    }

    [Fact]
    public async Task Without_a_majority_every_server_keeps_its_state()
    {
        await Upgrade(Members[1], () => new Ledger(bonus: 1));
        await Upgrade(Members[2], () => new Ledger(bonus: 2));
        await Deposit(1);
        await CompactLogs();

        await Advance(TimeSpan.FromSeconds(5));

        Assert.Contains("no majority agrees among node1, node2, node3", $"{Status(Members[0]).Divergence}");
        Assert.Equal((1, 2, 3), (await BalanceOn(Members[0]), await BalanceOn(Members[1]), await BalanceOn(Members[2])));
    }

    /// <summary>The states differ on purpose, so the TestKit's own comparison must fail at the end.</summary>
    protected override void AfterAll() =>
        Assert.Contains("a rule that changed without a new version", Assert.Throws<RaftTestException>(EndTest).Message);
}

public sealed class IdleComparisonTests() : RaftTestKit(servers: 1)
{
    [Fact]
    public async Task Without_writes_no_entries_are_added()
    {
        var server = await AwaitLeader();
        await AwaitAnswer(Propose(server, "one"));

        await Advance(TimeSpan.FromSeconds(100));

        Assert.Single(Journal(server).Entries, entry => entry.Payload is CompareStates);
    }
}

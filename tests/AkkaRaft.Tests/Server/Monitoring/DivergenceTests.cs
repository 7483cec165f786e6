using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.StateMachine;

namespace AkkaRaft.Tests.Server.Monitoring;

/// <summary>The states differ on purpose, so the TestKit's own comparison must fail at the end.</summary>
public abstract class DivergingKit(string config = "") : LedgerKit(config)
{
    protected override void AfterAll() =>
        Assert.Contains("a rule that changed without a new version", Assert.Throws<RaftTestException>(base.AfterAll).Message);
}

public sealed class DivergenceTests : DivergingKit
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
        Assert.Equal(RejectionReason.Unfit, (await Assert.ThrowsAsync<QueryFailedException>(() => BalanceOn(Members[2]))).Reason);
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
}

public sealed class ReinstallTests() : DivergingKit("akka-raft.reinstall-diverged-state = on")
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_odd_server_takes_the_state_of_the_majority_and_keeps_it_after_a_restart(int leader)
    {
        var odd = Members[0];
        await Upgrade(odd, () => new Ledger(bonus: 1));
        await Elect(Members[leader]);
        await Deposit(1);
        await CompactLogs();

        await Await(() => Status(Members[2]).Divergence is not null, "the comparison after a snapshot", TimeSpan.FromSeconds(3));
        await Await(() => Members.All(server => Status(server).Divergence is null), "equal states");
        await Advance(TimeSpan.FromSeconds(2));
        await RestartAll();

        Assert.Equal(1, await BalanceOn(odd));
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

using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>A build adds 1 to each deposit, without a new version. What clients were told must stay true.</summary>
[Trait("Lane", "ci")]
public sealed class DivergenceTests : LedgerKit
{
    private static readonly Func<IStateMachine> Former = () => new Ledger();
    private static readonly Func<IStateMachine> WithBonus = () => new Ledger(bonus: 1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_new_rule_on_all_servers_at_once_keeps_the_past_and_applies_from_then_on()
    {
        await DepositTenTimes();

        await UpgradeAll(WithBonus);

        Assert.Equal(1000, await Balance());
        Assert.Equal(1101, await Deposit(100));
        await AssertAllHave(1101);
    }

    [Fact]
    public async Task After_a_crash_a_new_rule_halts_all_servers_until_the_former_build_is_back()
    {
        var failure = await HaltAllAfterCrash();
        Assert.Contains("Restart all servers with the former build", OperatorCommands.Shortened($"{failure}", maxLength: 200));
        var refused = await Assert.ThrowsAsync<QueryFailedException>(Balance);
        Assert.Contains($"`akkaraft skip {failure.Index}`", refused.Message);
        await Assert.ThrowsAsync<ProposalRejectedException>(() => Deposit(100));

        await UpgradeAll(Former);

        await AssertAllHave(1000);
    }

    [Fact]
    public async Task A_new_version_ends_the_halt_and_changes_the_rule_from_then_on()
    {
        await HaltAllAfterCrash();

        await UpgradeAll(() => new Ledger(latestVersion: 2));
        await Await(() => Members.All(server => Status(server).StateMachineVersion == 2), "the activation");

        Assert.Equal(1200, await Deposit(100));
    }

    [Fact]
    public async Task An_operator_accepts_the_changed_past_with_a_skip_that_survives_a_crash()
    {
        var failure = await HaltAllAfterCrash();

        await Await(Client.SkipEntryAsync(failure.Index));

        await AssertAllHave(1010);
        await RestartAll();
        await AssertAllHave(1010);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task In_a_rolling_deployment_of_a_new_rule_no_client_sees_another_past(int turnOfLeader)
    {
        await DepositTenTimes();
        var leader = await AwaitLeader();
        var order = Members.Except([leader]).ToList();
        order.Insert(turnOfLeader, leader);
        var balance = 1000m;

        foreach (var server in order.Take(2))
        {
            await Upgrade(server, WithBonus);
            Assert.Equal(balance, await Balance());
            balance = await Deposit(100);
        }

        await AwaitHalt(order[0]);
        await Upgrade(order[2], WithBonus);

        Assert.Equal(1200, balance);
        await AssertAllHave(1200);
    }

    [Fact]
    public async Task A_rolling_rollback_keeps_what_the_bad_build_has_answered()
    {
        await UpgradeAll(WithBonus);
        await DepositTenTimes();

        foreach (var server in Members)
        {
            await Upgrade(server, Former);
            Assert.Equal(1010, await Balance());
        }

        await AssertAllHave(1010);
    }

    [Fact]
    public async Task A_server_with_another_rule_is_forgiven_neither_by_an_election_nor_by_a_restart()
    {
        var (leader, odd) = await HaltOneFollower();
        Assert.Equal(ProblemKind.Diverged, Assert.Single(Status(odd).Problems).Kind);
        Assert.Equal([odd], Status(leader).Divergence!.Servers);
        Assert.Equal(ProblemKind.StatesDisagree, Assert.Single(Status(leader).Problems).Kind);

        await Crash(leader);
        await Deposit(100);
        await Advance(Minute);
        await Stop(odd);
        await Restart(odd);
        var read = Client.QueryAsync(new Balance("a"), Consistency.Local, AddressOf(odd));
        var refusal = await Assert.ThrowsAsync<QueryFailedException>(() => Await(read));
        Assert.Contains("its state differs from the one that clients were answered from", refusal.Message);
        await Advance(Minute);

        Assert.True(Status(odd).StateMachineFailure!.IsDivergence);
        Assert.NotEqual(odd, await AwaitLeader());
        Assert.Equal(200, await Balance());
    }

    [Fact]
    public async Task A_server_that_has_diverged_keeps_no_snapshot_and_goes_on_with_the_former_build()
    {
        var (_, odd) = await HaltOneFollower();
        var snapshot = Status(odd).SnapshotIndex;

        await Upgrade(odd, Former);

        Assert.Equal(snapshot, Status(odd).SnapshotIndex);
        await AssertAllHave(100);
    }

    [Fact]
    public async Task A_resync_gives_a_server_that_has_diverged_the_state_of_the_leader()
    {
        var (leader, odd) = await HaltOneFollower();
        Assert.EndsWith("take the leader's state with `akkaraft resync`", $"{Status(odd).StateMachineFailure}");

        await Await(Client.ResyncAsync());

        await AssertAllHave(100);
        Assert.Empty(Status(leader).Problems);
    }

    [Fact]
    public async Task A_resync_is_refused_while_no_server_has_the_right_state()
    {
        await HaltAllAfterCrash();

        var refused = await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(Client.ResyncAsync()));

        Assert.Contains("Start a member that has the right state", refused.Message);
    }

    [Fact]
    public async Task A_skip_is_refused_while_a_member_has_the_right_state()
    {
        var (_, odd) = await HaltOneFollower();
        var index = Status(odd).StateMachineFailure!.Index;

        var refused = await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(Client.SkipEntryAsync(index)));

        Assert.Contains($"has applied entry {index}", refused.Message);
    }

    [Fact]
    public async Task A_leader_with_another_rule_has_told_its_clients_the_truth_so_the_majority_halts()
    {
        var odd = Members[0];
        await Upgrade(odd, WithBonus);
        await Elect(odd);
        Assert.Equal(101, await Deposit(100));

        await AwaitHalt(Members[1]);
        await AwaitHalt(Members[2]);

        Assert.Equal(odd, await AwaitLeader());
        Assert.Equal(101, await Balance());
    }

    [Fact]
    public async Task A_server_that_had_crashed_before_a_deployment_takes_the_past_from_the_leader()
    {
        await DepositTenTimes();
        await Advance(Minute);
        await Crash(Members[2]);

        await UpgradeAll(WithBonus);

        await AssertAllHave(1000);
    }

    private async Task<StateMachineFailure> HaltAllAfterCrash()
    {
        await DepositTenTimes();
        await Advance(Minute);
        foreach (var server in Members)
        {
            await Crash(server);
        }

        await UpgradeAll(WithBonus);
        foreach (var server in Members)
        {
            await AwaitHalt(server);
        }

        await Advance(TimeSpan.FromSeconds(3));
        return Status(Members[0]).StateMachineFailure!;
    }

    private async Task<(ServerId Leader, ServerId Odd)> HaltOneFollower()
    {
        var leader = await AwaitLeader();
        var odd = Members.First(server => server != leader);
        await Upgrade(odd, WithBonus);
        await Deposit(100);
        await AwaitHalt(odd);
        await Advance(TimeSpan.FromSeconds(3));
        return (leader, odd);
    }

    private async Task DepositTenTimes()
    {
        for (var i = 0; i < 10; i++)
        {
            await Deposit(100);
        }
    }

    private Task<decimal> Balance() => Await(Client.QueryAsync(new Balance("a")));

    private async Task AssertAllHave(decimal balance)
    {
        await Advance(Minute);
        foreach (var server in Members)
        {
            Assert.Empty(Status(server).Problems);
            Assert.Equal(balance, await BalanceOn(server));
        }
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

using AkkaRaft.Core;

namespace AkkaRaft.Tests.Server.Applying;

public sealed class VersionTests : LedgerKit
{
    [Fact]
    public async Task Old_rules_apply_until_the_last_member_is_upgraded_and_again_in_replays()
    {
        foreach (var server in Members)
        {
            await Advance(TimeSpan.FromSeconds(2));
            await Deposit(1);
            var early = await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(Client.ProposeAsync(new Close("b"))));
            Assert.Contains("Close requires version 2 of the state machine, but version 1 is active", early.Message);
            Assert.Equal(RejectionReason.VersionNotActive, early.Reason);
            await Upgrade(server, () => new Ledger(latestVersion: 2));
        }

        await Await(() => Members.All(server => Status(server).StateMachineVersion == 2), "the activation");
        Assert.Equal(3 + 2, await Deposit(1));
        await RestartAll();
        Assert.False(await Await(Client.ProposeAsync(new Close("b"))));
        Assert.Equal(5 + 2, await Deposit(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Old_code_can_neither_join_nor_start_after_the_activation(bool withSnapshots)
    {
        const string advice = "Deploy a program that supports version 2.";
        await Deposit(1);
        foreach (var server in Members)
        {
            await Upgrade(server, () => new Ledger(latestVersion: 2));
        }

        await Await(() => Members.All(server => Status(server).StateMachineVersion == 2), "the activation");
        await (withSnapshots ? CompactLogs() : Task.CompletedTask);

        var refusal = await Assert.ThrowsAsync<AdministrationRejectedException>(AddNewcomer);
        Assert.Contains("uses version 2 of the state machine, but node4 supports only version 1", refusal.Message);
        await Upgrade(Newcomer, () => new Ledger(latestVersion: 2));
        await AddNewcomer();
        await Await(() => Status(Newcomer).Membership == MembershipStatus.Voter, "the newcomer to vote");
        await Await(Client.TransferLeadershipAsync(Newcomer));
        Assert.Equal(1 + 2, await Deposit(1));

        await Upgrade(Members[0], () => new Ledger());
        Assert.EndsWith(
            advice, (await Assert.ThrowsAsync<UnsupportedVersionException>(() => Raft.WhenStarted(RaftOf(Members[0])))).Message);
    }
}

public sealed class ManualActivationTests() : LedgerKit("akka-raft.auto-activate-version = off", latestVersion: 2)
{
    [Fact]
    public async Task Rolling_back_is_possible_until_the_operator_activates_the_rules()
    {
        await Deposit(1);
        await CompactLogs();
        await Advance(TimeSpan.FromSeconds(3));

        await Upgrade(Members[0], () => new Ledger());
        Assert.Equal(1, await BalanceOn(Members[0]));
        Assert.Equal(
            [(1, 1), (1, 2), (1, 2)], Members.Select(server => (Status(server).StateMachineVersion, Status(server).LatestVersion)));
        Assert.Contains("node1 supports only version 1", await Refusal(2));

        await Upgrade(Members[0], () => new Ledger(latestVersion: 2));
        await BalanceOn(Members[0]);
        await Await(Client.ActivateVersionAsync(2));
        Assert.Equal(1 + 2, await Deposit(1));
        Assert.Contains("cannot be undone", await Refusal(1));
    }

    private async Task<string> Refusal(int version) =>
        (await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(Client.ActivateVersionAsync(version)))).Message;
}

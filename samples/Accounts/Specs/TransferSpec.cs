using AkkaRaft.Core.Messages;
using AkkaRaft.Sharding;
using AkkaRaft.TestKit;
using Xunit;

namespace Accounts.Specs;

/// <summary>
/// The accounts and their handler, as the nodes run them. To see the money grow when a receiver takes a repeated transfer for a new one,
/// run <c>RECEIVER=forgetful dotnet test</c> in this folder.
/// </summary>
public sealed class TransferSpec() : RaftTestKit(stateMachine: () => RaftEntity.ForSpec(NewAccount()))
{
    private static readonly string[] Names = ["ann", "bob", "cy"];

    [Fact]
    public async Task A_transfer_needs_the_money()
    {
        var accounts = StartRegion();
        await Await(accounts.ProposeAsync("ann", new Deposit(10m)));

        Assert.False(await Await(accounts.ProposeAsync("ann", new Transfer("bob", 11m))));
        Assert.True(await Await(accounts.ProposeAsync("ann", new Transfer("bob", 10m))));

        await AwaitHandler();
        Assert.Equal([0m, 10m, 0m], await BalancesOf(accounts));
    }

    [Seeds(10)]
    public async Task The_money_is_conserved_despite_crashes_and_lost_messages()
    {
        var accounts = StartRegion();
        var random = new Random(CurrentSeed);
        await Await(Task.WhenAll(Names.Select(name => accounts.ProposeAsync(name, new Deposit(100m)))));
        Network.Drop<RaftMessage>(probability: 0.1);
        Network.DropReplies(probability: 0.2);

        for (var round = 0; round < 2; round++)
        {
            var transfers = Task.WhenAll(Names.Select(SendSomeMoney));
            await Advance(TimeSpan.FromMilliseconds(random.Next(500)));
            var leader = await AwaitLeader();
            await Crash(leader);
            await Await(transfers);
            await Restart(leader);
        }

        Network.Heal();
        await AwaitHandler();
        Assert.Equal(300m, (await BalancesOf(accounts)).Sum());

        Task SendSomeMoney(string from) => accounts.ProposeAsync(from, new Transfer(random.GetItems(Names, 1)[0], random.Next(1, 80)));
    }

    private static Account NewAccount() => Environment.GetEnvironmentVariable("RECEIVER") == "forgetful" ? new Forgetful() : new Account();

    private RaftRegion StartRegion()
    {
        var accounts = RaftRegion.ForSpec<Account>(CreateClient(settings => settings with { Timeout = TimeSpan.FromSeconds(30) }));
        AddEventHandler("transfers", new TransferHandler(accounts));
        return accounts;
    }

    /// <summary>Waits until no money is on its way.</summary>
    private async Task AwaitHandler()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();
        await Await(() => Status(leader).EventHandlers is [{ Backlog: 0 }], "the handler to deliver all transfers");
    }

    private Task<decimal[]> BalancesOf(RaftRegion accounts) =>
        Await(Task.WhenAll(Names.Select(name => accounts.QueryAsync(name, new Balance()))));

    private sealed class Forgetful : Account
    {
        protected override bool HasReceived(AccountState state, Credit credit) => false;
    }
}

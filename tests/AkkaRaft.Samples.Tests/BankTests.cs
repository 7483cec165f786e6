// The example of docs/guide/testing.md. A test checks that the two are the same.
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Samples.Tests;

public sealed class BankTests() : RaftTestKit(stateMachine: () => new Bank(latestVersion: 1))
{
    [Fact]
    public async Task Each_deposit_applies_once_on_a_bad_network()
    {
        Network.Drop<AppendEntries>(probability: 0.3);
        Network.Delay<AppendEntriesReply>(by: TimeSpan.FromMilliseconds(40), from: Servers[1]);
        Network.Duplicate<AppendEntries>(after: TimeSpan.FromMilliseconds(10));
        Network.Reorder<RaftMessage>(within: TimeSpan.FromMilliseconds(20));

        var client = CreateClient();
        await Await(Task.WhenAll(Enumerable.Range(0, 10).Select(_ => client.ProposeAsync(new Deposit("ann", 1)))));

        Assert.Equal(10, await Await(client.QueryAsync(new Total())));
    }

    [Fact]
    public async Task A_lost_reply_does_not_repeat_a_deposit()
    {
        var lost = Network.DropReplies(when: request => request is Deposit, first: 1);

        var client = CreateClient();
        await Await(client.ProposeAsync(new Deposit("ann", 1)));

        Assert.Equal(1, lost.Hits);
        Assert.Equal(1, await Await(client.QueryAsync(new Total())));
    }

    [Fact]
    public async Task An_isolated_leader_cannot_commit()
    {
        var leader = await AwaitLeader();
        Network.Isolate(leader);
        var lost = Propose(leader, new Deposit("ann", 1));
        await AwaitLeader(except: leader);

        Network.Heal();
        await AwaitConvergence();
        Assert.NotNull(lost.Failure);
        Assert.Empty(Applied(leader));
    }

    [Fact]
    public async Task Fees_begin_when_all_servers_are_upgraded()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new Deposit("ann", 500)));
        foreach (var server in Servers)
        {
            await Await(client.ProposeAsync(new Transfer("ann", "bob", 100)));
            await Upgrade(server, () => new Bank(latestVersion: 2));
        }
        await Await(() => Servers.All(server => Status(server).StateMachineVersion == 2), "the activation");
        await Await(client.ProposeAsync(new Transfer("ann", "bob", 100)));
        Assert.Equal(1, await Await(client.QueryAsync(new Balance("fees"))));
    }
}

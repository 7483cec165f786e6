using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Persistence.Plugins;
using AkkaRaft.Persistence.Tests.Specs;
using AkkaRaft.TestKit;

namespace AkkaRaft.Persistence.Tests.Plugins;

/// <summary>The health check of a store that answers reads at once.</summary>
public sealed class StallTests() : RaftTestKit(stateMachine: RaftPersistence.CreateStateMachine)
{
    [Fact]
    public async Task Writes_that_stall_are_unhealthy_until_one_is_confirmed()
    {
        var account = await OpenAccountAsync();
        Network.DropRequests(when: request => request is Proto.Command);
        account.Tell(new Deposit(1));

        await Advance(TimeSpan.FromSeconds(4.5));
        await AssertHealthAsync(PersistenceHealthStatus.Healthy);
        await Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("none has been confirmed for 5 seconds", await AssertHealthAsync(PersistenceHealthStatus.Unhealthy));

        Network.Heal();
        await ExpectMsgAsync(2, TimeSpan.FromSeconds(10));
        await AssertHealthAsync(PersistenceHealthStatus.Healthy);
    }

    [Fact]
    public async Task The_time_without_writes_is_no_stall()
    {
        var account = await OpenAccountAsync();
        await Advance(TimeSpan.FromSeconds(10));
        await AssertHealthAsync(PersistenceHealthStatus.Healthy);

        Network.DropRequests(when: request => request is Proto.Command);
        account.Tell(new Deposit(1));
        await Advance(TimeSpan.FromSeconds(1));

        await AssertHealthAsync(PersistenceHealthStatus.Healthy);
    }

    [Fact]
    public async Task Slow_writes_that_overlap_and_progress_are_healthy()
    {
        await OpenAccountAsync();
        var store = RaftPersistence.Get(Sys).For(RaftPersistence.JournalId).Store;
        Network.DelayReplies(TimeSpan.FromSeconds(3), when: request => request is Proto.Command);

        for (var second = 0; second < 10; second++)
        {
            var writing = store.ProposeAsync(new Proto.Command { DeleteEvents = new() { PersistenceId = "ann", To = 1 } });
            await Advance(TimeSpan.FromSeconds(1));

            await AssertHealthAsync(PersistenceHealthStatus.Healthy);
            Assert.False(writing.IsCompleted);
        }
    }

    private async Task<IActorRef> OpenAccountAsync()
    {
        var account = Sys.ActorOf(Props.Create(() => new Account("ann")));
        account.Tell(new Deposit(1));
        await ExpectMsgAsync(1);
        return account;
    }

    private async Task<string?> AssertHealthAsync(PersistenceHealthStatus expected)
    {
        var health = await Await(PluginHealth.CheckAsync(Sys, RaftPersistence.JournalId, CancellationToken.None));
        Assert.Equal(expected, health.Status);
        return health.Description;
    }
}

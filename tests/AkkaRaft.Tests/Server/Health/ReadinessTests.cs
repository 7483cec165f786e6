using Akka.Event;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

public sealed class ReadinessTests() : LedgerKit("akka.loglevel = INFO, akka-raft.on-exception = halt")
{
    /// <summary>A host that gave up would stop its server, and a skip needs all servers.</summary>
    [Fact]
    public async Task A_client_waits_for_a_halted_state_machine_and_is_ready_after_the_skip()
    {
        AllowExceptions<DivideByZeroException>();
        await Deposit(1);
        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Await(Client.ProposeAsync(new Divide("a", 0))));
        Sys.EventStream.Subscribe(TestActor, typeof(Info));

        var ready = Client.WhenReadyAsync();
        await Advance(TimeSpan.FromSeconds(1));
        await FishForMessageAsync<Info>(
            line => line.LogClass == typeof(RaftClient) && $"{line.Message}".Contains("DivideByZeroException"), TimeSpan.FromMinutes(1));
        Assert.False(ready.IsCompleted);

        await Await(Client.SkipEntryAsync(Status(Members[0]).StateMachineFailure!.Index));
        await Await(ready);
    }
}

namespace AkkaRaft.Tests.Server.Effects;

public sealed class SnapshotAfterFailureTests() : AgendaKit("akka-raft.snapshot-entries = 5")
{
    [Fact]
    public async Task Virtual_time_advances_while_a_snapshot_waits_for_the_decision_about_a_failed_command()
    {
        AllowExceptions<OverflowException>();
        var leader = await AwaitLeader();
        await Crash(Members.First(server => server != leader));

        var calls = Enumerable.Range(0, 12).Select(i => Client.ProposeAsync<object?>(i == 10 ? new Stumble() : new Announce("x"))).ToList();
        await Await(() => calls.TrueForAll(call => call.IsCompleted), "all answers");

        Assert.IsType<CommandFailedException>(Assert.Single(calls, call => call.IsFaulted).Exception!.InnerException);
        await Await(() => Status(leader).SnapshotIndex.Value > 0, "the snapshot");
    }
}

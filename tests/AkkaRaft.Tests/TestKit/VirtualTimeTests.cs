using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using Xunit.Sdk;

namespace AkkaRaft.Tests.TestKit;

/// <summary>Akka's usual waits advance virtual time.</summary>
public sealed class VirtualTimeTests : RaftTestKit
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task ExpectMsg_waits_for_a_commit_over_a_slow_network()
    {
        var leader = await AwaitLeader();
        Network.Delay<AppendEntries>(Second / 10);
        var from = Elapsed;

        RaftOf(leader).Tell(new Raft.Propose("first"));
        ExpectMsg<Raft.Committed>();
        RaftOf(leader).Tell(new Raft.Propose("second"));
        await ExpectMsgAsync<Raft.Committed>(reply => reply.Result is "second");

        Assert.Equal(Second / 5, Elapsed - from);
    }

    [Fact]
    public void ExpectMsg_fails_on_another_message()
    {
        TellAfter(Second, TestActor);

        Assert.ThrowsAny<XunitException>(() => ExpectMsg("tock"));
    }

    [Fact]
    public async Task ExpectNoMsg_advances_by_its_duration_and_fails_on_a_message()
    {
        TellAfter(2.5 * Second, TestActor);

        ExpectNoMsg(Second);
        await ExpectNoMsgAsync(1000);

        Assert.Equal(2 * Second, Elapsed);
        Assert.Contains("received tick", Assert.Throws<RaftTestException>(() => ExpectNoMsg()).Message);
    }

    [Fact]
    public async Task A_probe_waits_in_virtual_time()
    {
        var probe = CreateTestProbe();
        TellAfter(2 * Second, probe);

        probe.ExpectNoMsg(Second);
        await probe.ExpectMsgAsync("tick");

        Assert.Equal(2 * Second, Elapsed);
    }

    [Fact]
    public void Within_gives_its_remaining_time_to_the_waits_in_it()
    {
        TellAfter(4 * Second, TestActor);

        Within(5 * Second, () =>
        {
            Assert.Equal("tick", Within(60 * Second, () => ExpectMsg<string>()));
            Assert.Equal(Second, Remaining);
            ExpectNoMsg();
        });

        Assert.Equal(5 * Second, Elapsed);
    }

    [Fact]
    public async Task Within_fails_a_block_that_is_too_slow_or_too_fast()
    {
        await WithinAsync(Second, () => AwaitLeader());

        await Assert.ThrowsAsync<RaftTestException>(() => WithinAsync(Second / 2, () => Advance(Second)));
        Assert.Throws<RaftTestException>(() => Within(Second, 2 * Second, () => ExpectNoMsg(10)));
    }

    [Fact]
    public async Task AwaitAssert_waits_for_an_election_and_keeps_the_implicit_sender()
    {
        AwaitAssert(() => Assert.Contains(Servers, server => Status(server).Role == RaftRole.Leader));
        var leader = await AwaitLeader();
        Network.Isolate(leader);

        await AwaitAssertAsync(async () =>
        {
            RaftOf(leader).Tell(new Raft.Status());
            Assert.NotEqual(RaftRole.Leader, (await ExpectMsgAsync<Raft.StatusReply>()).Status.Role);
        });
    }

    [Fact]
    public async Task AwaitCondition_keeps_the_implicit_sender()
    {
        var raft = RaftOf(await AwaitLeader());

        AwaitCondition(() =>
        {
            raft.Tell(new Raft.Status());
            return ExpectMsg<Raft.StatusReply>().Status.Role == RaftRole.Leader;
        });
    }

    [Fact]
    public void An_infinite_timeout_waits_too()
    {
        TellAfter(10 * Second, TestActor);

        Assert.Equal("tick", ReceiveOne(Timeout.InfiniteTimeSpan));
    }

    [Fact]
    public async Task AwaitAssert_throws_the_last_failure_when_time_runs_out()
    {
        await Assert.ThrowsAsync<EmptyException>(() => AwaitAssertAsync(() => Assert.Empty(Servers), Second / 4));

        Assert.Equal(Second / 4, Elapsed);
    }

    private void TellAfter(TimeSpan delay, IActorRef receiver) => Sys.Scheduler.ScheduleTellOnce(delay, receiver, "tick", TestActor);
}

public sealed class VirtualTimeoutTests() : RaftTestKit(config: "akka.test.single-expect-default = 20ms")
{
    [Fact]
    public void A_message_that_does_not_arrive_is_reported_with_the_state_of_the_servers()
    {
        var failure = Assert.Throws<RaftTestException>(() => ExpectMsg<string>(TimeSpan.FromSeconds(1)));

        Assert.Contains("for a message of type System.String (00:00:00 to 00:00:01)", failure.Message);
        Assert.Contains("node3: ", failure.Message);
    }

    [Fact]
    public async Task A_block_that_waits_without_advancing_time_fails_instead_of_hanging()
    {
        var never = new TaskCompletionSource().Task;

        var failure = await Assert.ThrowsAsync<RaftTestException>(() => WithinAsync(TimeSpan.FromSeconds(1), () => never));

        Assert.Contains("virtual time is not advancing", failure.Message);
    }
}

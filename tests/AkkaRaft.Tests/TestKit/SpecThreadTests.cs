using Akka.Actor;
using Akka.TestKit;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Effects;

namespace AkkaRaft.Tests.TestKit;

/// <summary>What a spec could do while its actors had threads of their own still works, or fails with advice.</summary>
public sealed class SpecThreadTests() : RaftTestKit(config: "own-thread.type = PinnedDispatcher")
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Ask_and_the_waits_that_know_no_virtual_time_work()
    {
        var leader = await AwaitLeader();
        TestProbe probe = CreateTestProbe();
        probe.Watch(RaftOf(leader));

        Assert.Equal("asked", (await RaftOf(leader).Ask<Raft.Committed>(new Raft.Propose("asked"), Long)).Result);
        RaftOf(leader).Tell(new Raft.Propose("told"), probe);
        probe.FishForMessage<Raft.Committed>(reply => reply.Result is "told", Long);
        var raft = RaftOf(leader);
        await Crash(leader);
        probe.ExpectTerminated(raft, Long);
    }

    [Fact]
    public async Task A_request_that_is_awaited_directly_still_leaves()
    {
        var leader = await AwaitLeader();

        await CreateClient().ProposeAsync("first").WaitAsync(Long);
        var second = Propose(leader, "second");

        Assert.True(Scheduler.Thread.IsAwaitedInRealTime);
        await AwaitConditionAsync(() => Task.FromResult(second.Succeeded), Long);
    }

    [Fact]
    public async Task A_wait_gives_the_thread_pool_real_time_after_its_virtual_time()
    {
        var leader = await AwaitLeader();
        var end = Elapsed + TimeSpan.FromSeconds(1);
        using var timeIsUp = new ManualResetEventSlim();
        Sys.Scheduler.Advanced.ScheduleOnce(end - Elapsed, timeIsUp.Set);
        var late = Task.Factory.StartNew(
            () =>
            {
                timeIsUp.Wait();
                return Propose(leader, "late");
            },
            TaskCreationOptions.LongRunning);

        await Await(() => Applied(leader).Count == 1, "the command of another thread", within: end - Elapsed);

        Assert.Equal(end, Elapsed);
        Assert.True((await late).Succeeded);
    }

    [Fact]
    public async Task A_condition_may_wait_for_an_actor()
    {
        var raft = RaftOf(await AwaitLeader());

        await Await(() => raft.Ask<Raft.Reply>(new Raft.Propose("asked"), Long).Result is Raft.Committed, "a command");
    }

    [Fact]
    public async Task A_condition_that_blocks_fails_the_wait()
    {
        await AwaitLeader();
        using var gate = new ManualResetEventSlim();
        var timeout = Scheduler.Thread.Timeout;
        Scheduler.Thread.Timeout = TimeSpan.FromSeconds(1);

        var failure = await Assert.ThrowsAsync<RaftTestException>(() => Await(() => gate.Wait(Long), "the gate"));

        gate.Set();
        Scheduler.Thread.Timeout = timeout;
        Assert.StartsWith("A condition or a scheduled action has blocked the spec", failure.Message);
    }

    [Fact]
    public async Task The_waits_that_know_no_virtual_time_work_in_an_async_method_too()
    {
        var leader = await AwaitLeader();

        await Await(ProposeTwiceAsync());

        async Task ProposeTwiceAsync()
        {
            await CreateClient().ProposeAsync("first");
            TestProbe probe = CreateTestProbe();
            RaftOf(leader).Tell(new Raft.Propose("second"), probe);
            probe.FishForMessage<Raft.Committed>(reply => reply.Result is "second");
        }
    }

    [Fact]
    public async Task The_test_method_does_not_move_to_the_thread_of_an_actor_that_was_slow()
    {
        await AwaitLeader();
        using var gate = new ManualResetEventSlim();
        var answer = new TaskCompletionSource();
        Actor(_ =>
        {
            gate.Wait();
            answer.SetResult();
        }).Tell("work");

        var resumed = IsResumedAmongActorsAsync();
        gate.Set();

        Assert.False(await resumed);

        async Task<bool> IsResumedAmongActorsAsync()
        {
            await answer.Task;
            return Scheduler.Thread.IsCurrent;
        }
    }

    [Fact]
    public async Task An_expectation_can_be_stated_before_the_act()
    {
        var message = ExpectMsgAsync<string>();
        TestActor.Tell("first");
        Assert.Equal("first", await message);

        var silence = ExpectNoMsgAsync(TimeSpan.FromSeconds(1));
        TestActor.Tell("second");
        await Assert.ThrowsAsync<RaftTestException>(async () => await silence);
    }

    [Fact]
    public async Task Actors_take_turns_after_each_message()
    {
        List<string> order = [];
        var first = Actor(_ => order.Add("first"));
        var second = Actor(_ => order.Add("second"));
        Sys.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () =>
        {
            for (var message = 0; message < 50; message++)
            {
                first.Tell(message);
                second.Tell(message);
            }
        });

        await Advance(TimeSpan.Zero);

        Assert.Equal(100, order.Count);
        Assert.Contains(order.Chunk(2), pair => pair[0] != pair[1]);
    }

    [Fact]
    public async Task An_actor_that_blocks_is_named()
    {
        await AwaitLeader();
        using var gate = new ManualResetEventSlim();
        var blocker = Actor(_ => gate.Wait());
        Sys.Scheduler.ScheduleTellOnce(TimeSpan.Zero, blocker, "block", TestActor);
        var timeout = Scheduler.Thread.Timeout;
        Scheduler.Thread.Timeout = TimeSpan.FromSeconds(1);

        var failure = await Assert.ThrowsAsync<RaftTestException>(() => Advance(TimeSpan.Zero));

        gate.Set();
        Scheduler.Thread.Timeout = timeout;
        Assert.StartsWith($"{blocker.Path} has blocked the spec", failure.Message);
    }

    [Fact]
    public async Task An_actor_with_a_pinned_dispatcher_may_block_and_virtual_time_can_wait_for_it()
    {
        var raft = RaftOf(await AwaitLeader());
        var testActor = TestActor;
        var blocker = Actor(command => testActor.Tell(raft.Ask(new Raft.Propose(command), Long).Result), "own-thread");
        WaitFor(blocker);
        var from = Elapsed;

        blocker.Tell("command");

        Assert.Equal("command", ExpectMsg<Raft.Committed>().Result);
        Assert.Equal(from, Elapsed);
    }

    [Fact]
    public async Task A_message_to_an_actor_that_waits_for_the_spec_does_not_hang()
    {
        using var gate = new ManualResetEventSlim();
        var testActor = TestActor;
        var waiter = Actor(message =>
        {
            gate.Wait();
            testActor.Tell(message);
        });

        waiter.Tell("through");
        gate.Set();

        await ExpectMsgAsync("through");
    }

    [Fact]
    public async Task An_actor_that_never_rests_is_named()
    {
        await AwaitLeader();
        Scheduler.Thread.MaxSteps = 1000;
        IActorRef? poller = null;
        var polls = 0;
        poller = Actor(_ =>
        {
            polls++;
            if (polls < 1500)
            {
                poller.Tell("again");
            }
        });
        poller.Tell("begin");

        var failure = await Assert.ThrowsAsync<RaftTestException>(() => Advance(TimeSpan.Zero));

        Assert.Contains($"not idle after 1000 messages, so virtual time cannot advance. {poller.Path} ran last", failure.Message);
        ForgetViolation();
    }

    private IActorRef Actor(Action<object> receive, string dispatcher = "akka.actor.default-dispatcher") =>
        Sys.ActorOf(Props.Create(() => new Receiver(receive)).WithDispatcher(dispatcher));

    private sealed class Receiver(Action<object> receive) : UntypedActor
    {
        protected override void OnReceive(object message) => receive(message);
    }
}

public sealed class DirectAwaitTests : AgendaKit
{
    [Fact]
    public async Task A_request_that_polls_ends_without_virtual_time_if_it_is_awaited_directly()
    {
        await Announce("something");
        var from = Elapsed;

        var status = await Client.TakeSnapshotAsync(AddressOf(await AwaitLeader())).WaitAsync(Minute);

        Assert.Equal(status.LastApplied, status.SnapshotIndex);
        Assert.Equal(from, Elapsed);
    }
}

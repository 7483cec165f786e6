using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Tests.Server.Effects;

public sealed class FailingCommandTests : AgendaKit
{
    public FailingCommandTests()
    {
        AllowExceptions<OverflowException>();
        AllowExceptions<InvalidOperationException>();
    }

    [Fact]
    public async Task The_client_gets_the_exception_and_the_command_leaves_nothing_behind()
    {
        await Announce("before");

        var failure = await Stumble();

        Assert.Equal(("System.OverflowException", "Too much: 7."), (failure.ExceptionType, failure.ExceptionMessage));
        await AssertSkipped(events: 1, Members);
        await RestartAll();
        await AssertSkipped(events: 1, Members);
    }

    [Fact]
    public async Task Other_commands_of_the_same_batch_apply()
    {
        await Announce("before");
        var all = Enumerable.Range(0, 30).Select(
            i => Client.ProposeAsync<object?>(i % 3 == 0 ? new Stumble() : new Announce("x"))).ToList();

        await Await(() => all.TrueForAll(call => call.IsCompleted), "all answers");

        Assert.Equal(10, all.Count(call => call.Exception?.InnerException is CommandFailedException));
        Assert.Equal(20, all.Count(call => call.IsCompletedSuccessfully));
        await AssertSkipped(events: 21, Members);
    }

    [Fact]
    public async Task It_works_with_a_member_down_and_holds_for_that_member_even_with_fixed_code()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        var absent = Members.First(server => server != leader);
        await Crash(absent);

        await Stumble();
        await Upgrade(absent, () => new Agenda(isFixed: true));

        await AssertSkipped(events: 1, Members);
    }

    [Fact]
    public async Task A_member_that_is_slow_to_reach_the_entry_does_not_make_the_leader_halt()
    {
        var (leader, proposal) = await FailOnTheLeaderAlone();

        await Advance(TimeSpan.FromSeconds(4));
        Assert.Null(Status(leader).StateMachineFailure);
        await Restart(Members.First(server => server != leader));

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(proposal));
    }

    [Fact]
    public async Task A_leader_without_a_majority_waits_and_says_why_but_does_not_halt()
    {
        var (leader, _) = await FailOnTheLeaderAlone();

        await Advance(Minute + TimeSpan.FromSeconds(5));

        Assert.Null(Status(leader).StateMachineFailure);
        Assert.Contains(Status(leader).Problems, problem => problem.Description.Contains("wait until it is skipped"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_is_skipped_although_all_servers_and_its_client_have_died(bool hasSnapshots)
    {
        await Announce("before");
        await (hasSnapshots ? CompactLogs() : Task.CompletedTask);
        await StoreEverywhere(new Stumble());

        await RestartAll();

        await AssertSkipped(events: 1, Members);
    }

    [Fact]
    public async Task A_timer_that_keeps_throwing_survives_graceful_shutdowns_of_all_servers()
    {
        await Remind("bad", TimeSpan.FromMilliseconds(20), repeats: true);
        for (var round = 0; round < 3; round++)
        {
            await Advance(TimeSpan.FromMilliseconds(300));
            var leader = await AwaitLeader();
            foreach (var server in Members.OrderBy(server => server == leader))
            {
                await Stop(server);
                await Advance(TimeSpan.FromMilliseconds(30));
            }

            foreach (var server in Members)
            {
                await Restart(server);
            }
        }

        Assert.True(await Await(Client.ProposeAsync(new Forget("bad"))));
        await AssertSkipped(events: 0, Members);
    }

    [Fact]
    public async Task A_transfer_to_a_member_that_is_down_does_not_make_the_leader_decide_twice()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        var absent = Members.First(server => server != leader);
        await Crash(absent);
        HoldStateMachine(leader);
        var proposal = Client.ProposeAsync(new Stumble());
        await Advance(TimeSpan.FromMilliseconds(50));
        var transfer = Client.TransferLeadershipAsync(absent);
        await Advance(TimeSpan.FromMilliseconds(10));

        ReleaseStateMachine(leader);

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(proposal));
        await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(transfer));
        await Restart(absent);
        await AssertSkipped(events: 1, Members);
        Assert.Single(await ReadLog(leader, new LogIndex(1), Status(leader).CommitIndex), entry => entry.Kind == "skip");
    }

    [Fact]
    public async Task A_leader_that_stops_for_an_upgrade_vouches_for_the_failures_of_its_term()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        Func<IStateMachine> next = () => new Agenda();
        foreach (var follower in Members.Except([leader]))
        {
            await Upgrade(follower, next);
            await AwaitMembers();
        }

        // Nobody sends these commands again, and the stop begins before the first one is committed.
        var held = Network.Drop<AppendEntriesReply>(to: leader);
        for (var i = 0; i < 3; i++)
        {
            Propose(leader, new Stumble());
        }

        await Advance(TimeSpan.Zero);
        Network.Heal(held);
        await Stop(leader);

        await AssertSkipped(events: 1, [.. Members.Except([leader])]);
    }

    [Fact]
    public async Task A_new_leader_decides_once_the_former_one_is_back()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        var before = Status(leader).LastLogIndex;
        Network.Drop<AppendEntriesReply>(to: leader);
        var proposal = Client.ProposeAsync(new Stumble());
        await Await(() => Members.All(server => Status(server).LastLogIndex > before), "the entry on all servers");

        await Crash(leader);
        await AwaitLeader(except: leader);
        Network.Heal();
        await Restart(leader);

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(proposal));
        await AssertSkipped(events: 1, Members);
    }

    [Fact]
    public async Task A_command_that_succeeded_on_a_former_leader_is_not_skipped()
    {
        var first = Members[0];
        await Upgrade(first, () => new Agenda(isFixed: true));
        await Announce("before");
        await Lead(first);

        Assert.True(await Await(Client.ProposeAsync(new Stumble())));
        await Crash(first);
        await Advance(TimeSpan.FromSeconds(12));

        var failures = Members.Skip(1).Select(server => Status(server).StateMachineFailure).ToList();
        Assert.All(failures, Assert.NotNull);
        Assert.Contains(failures, failure => failure!.Error.Contains("a client may have seen it succeed"));
    }

    [Fact]
    public async Task Bad_code_that_fails_at_an_old_command_halts_instead_of_losing_it()
    {
        await Deploy(isFixed: true);
        Assert.True(await Await(Client.ProposeAsync(new Stumble())));
        await AwaitMembers();

        await Deploy(isFixed: false);
        await Advance(TimeSpan.FromSeconds(8));
        Assert.All(Members, server => Assert.NotNull(Status(server).StateMachineFailure));

        await Deploy(isFixed: true);
        Assert.True(await Await(Client.ProposeAsync(new Forget("stumble"))));
    }

    [Fact]
    public async Task An_actor_gets_a_rejection_with_the_exception()
    {
        var leader = await AwaitLeader();

        RaftOf(leader).Tell(new Raft.Propose(new Stumble()), TestActor);

        var rejected = await ExpectMsgAsync<Raft.Rejected>();
        Assert.Equal((RejectionReason.CommandFailed, "System.OverflowException: Too much: 7."), (rejected.Reason, rejected.Detail));
    }

    private Task<CommandFailedException> Stumble() =>
        Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Stumble())));

    /// <summary>The followers store a failing command, and crash before they learn that it is committed.</summary>
    private async Task<(ServerId Leader, Task Proposal)> FailOnTheLeaderAlone()
    {
        await Announce("before");
        await AwaitMembers();
        var leader = await AwaitLeader();
        var before = Status(leader).LastLogIndex;
        var rule = Network.Drop<AppendEntries>(when: append => append.LeaderCommit > before);
        var proposal = Client.ProposeAsync(new Stumble());
        await Await(() => Status(leader).CommitIndex > before, "the commit");
        foreach (var follower in Members.Except([leader]))
        {
            await Crash(follower);
        }

        Network.Heal(rule);
        return (leader, proposal);
    }
}

using AkkaRaft.Core;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Tests.Server.Effects;

public sealed class FailingCommandTests : AgendaKit
{
    [Fact]
    public async Task The_client_gets_the_exception_and_the_command_leaves_nothing_behind()
    {
        await Announce("before");

        var failure = await Stumble();

        Assert.Equal(("System.OverflowException", "Too much: 7."), (failure.ExceptionType, failure.ExceptionMessage));
        await AssertLeftOut(events: 1, Members);
        await RestartAll();
        await AssertLeftOut(events: 1, Members);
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
        await AssertLeftOut(events: 21, Members);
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

        await AssertLeftOut(events: 1, Members);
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
    public async Task The_wait_for_slow_members_ends_after_a_minute()
    {
        var (leader, _) = await FailOnTheLeaderAlone();

        await Advance(Minute + TimeSpan.FromSeconds(5));

        Assert.NotNull(Status(leader).StateMachineFailure);
    }

    [Fact]
    public async Task A_new_leader_decides_when_the_client_asks_again()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        var before = Status(leader).LastLogIndex;
        Network.Drop<AppendEntriesReply>(to: leader);
        var proposal = Client.ProposeAsync(new Stumble());
        await Await(() => Members.All(server => Status(server).LastLogIndex > before), "the entry on all servers");

        await Crash(leader);

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(proposal));
        await AssertLeftOut(events: 1, [.. Members.Except([leader])]);
    }

    [Fact]
    public async Task A_command_that_succeeded_on_a_former_leader_is_not_left_out()
    {
        var first = Members[0];
        await Upgrade(first, () => new Agenda(isFixed: true));
        await Announce("before");
        await Lead(first);

        Assert.True(await Await(Client.ProposeAsync(new Stumble())));
        await Crash(first);
        await Advance(TimeSpan.FromSeconds(8));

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
    public async Task A_failure_on_one_server_is_that_servers_fault()
    {
        await Deploy(isFixed: true);
        var faulty = Members[0];
        await Upgrade(faulty, () => new Agenda());
        await Announce("before");
        await Lead(faulty);

        var proposal = Client.ProposeAsync(new Stumble());
        await Await(() => Status(faulty).Down is not null, "the server to stop");

        Assert.EndsWith("so the fault is local to this server", Status(faulty).Down);
        Assert.True(await Await(proposal));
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

    private Task AwaitMembers() => Advance(TimeSpan.FromSeconds(1));

    private async Task Lead(ServerId server)
    {
        await AwaitMembers();
        if (await AwaitLeader() != server)
        {
            await Await(Client.TransferLeadershipAsync(server));
        }
    }

    /// <summary>All servers stop first, so that no two versions run together.</summary>
    private async Task Deploy(bool isFixed)
    {
        await AwaitLeader();
        foreach (var server in Members)
        {
            await Crash(server);
        }

        foreach (var server in Members)
        {
            await Upgrade(server, () => new Agenda(isFixed));
        }
    }

    private async Task AssertLeftOut(long events, IReadOnlyList<ServerId> servers)
    {
        Assert.False(await Await(Client.ProposeAsync(new Forget("stumble"))));
        await AwaitMembers();
        Assert.All(servers.Select(Status), status => Assert.Equal(
            (0, events, null, null), (status.PendingTimers, status.LastEventPosition, status.StateMachineFailure, status.LastFailure)));
    }
}

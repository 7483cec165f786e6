using AkkaRaft.Core;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>Builds and settings change while commands throw.</summary>
public sealed class DeploymentTests : AgendaKit
{
    /// <summary>A setting that <c>Apply</c> reads, although it must not. The build stays the same.</summary>
    private bool _mayStumble = true;

    /// <summary>That check would correctly report the setting as an <c>Apply</c> that is not deterministic.</summary>
    protected override bool ComparesStates => false;

    public DeploymentTests()
    {
        AllowExceptions<OverflowException>();
        AllowExceptions<InvalidOperationException>();
        AllowExceptions<OutOfMemoryException>();
    }

    [Fact]
    public async Task After_graceful_stops_a_changed_setting_keeps_the_last_acknowledged_command()
    {
        var leader = await SucceedOnTheLeaderAlone();
        foreach (var server in Members.OrderBy(server => server != leader))
        {
            await Stop(server);
        }

        _mayStumble = false;
        await StartOneByOne(last: leader);

        Assert.True(await Await(Client.ProposeAsync(new Forget("stumble"))));
        Assert.All(Members, server => Assert.Empty(Status(server).Problems));
    }

    [Fact]
    public async Task After_a_crash_a_changed_setting_halts_at_the_last_acknowledged_command_instead_of_losing_it()
    {
        var leader = await SucceedOnTheLeaderAlone();
        foreach (var server in Members.OrderBy(server => server != leader))
        {
            await Crash(server);
        }

        _mayStumble = false;
        await StartOneByOne(last: leader);
        await AwaitHalt(Members);
        Assert.Contains("a client may have seen it succeed", Status(leader).StateMachineFailure!.Error);

        _mayStumble = true;
        await RestartAll();
        Assert.True(await Await(Client.ProposeAsync(new Forget("stumble"))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    public async Task Commands_that_only_a_dead_leader_has_answered_halt_the_others_until_it_is_back(int commands)
    {
        var leader = await SucceedOnTheLeaderAlone(commands);
        var others = await HaltWithout(leader);
        var refused = await Assert.ThrowsAsync<QueryFailedException>(Rings);
        Assert.Equal(RejectionReason.StateMachineHalted, refused.Reason);
        Assert.All(others, server => Assert.Equal(ProblemKind.StateMachineHalted, Assert.Single(Status(server).Problems).Kind));

        _mayStumble = true;
        await Restart(leader);

        await Await(() => others.All(server => Status(server).StateMachineFailure is null), "the end of the halt");
        await AwaitMembers();
        Assert.All(Members, server => Assert.Equal(commands, Status(server).LastEventPosition));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public async Task One_decision_of_an_operator_gives_up_the_commands_that_only_a_dead_leader_has_answered(int commands)
    {
        var leader = await SucceedOnTheLeaderAlone(commands);
        var others = await HaltWithout(leader);
        var admin = CreateClient([.. others.Select(AddressOf)]);
        await Await(admin.RemoveMemberAsync(leader));
        var halted = Status(await AwaitLeader());
        Assert.EndsWith($"`akkaraft skip {halted.StateMachineFailure!.Index} --all`", $"{halted.StateMachineFailure}");

        await Await(admin.SkipEntriesAsync(halted.StateMachineFailure.Index));

        await AssertSkipped(events: 0, others);
        Assert.Equal(halted.Term, Status(await AwaitLeader()).Term);
    }

    [Fact]
    public async Task The_members_wait_for_a_dead_leader_only_once_before_all_have_halted()
    {
        var leader = await SucceedOnTheLeaderAlone();
        var others = Members.Except([leader]).ToList();
        _mayStumble = false;
        await Crash(leader);
        Network.Heal();
        await Await(() => others.Exists(server => Status(server).StateMachineFailure is not null), "the first halt");

        await Advance(TimeSpan.FromSeconds(2));

        Assert.All(others, server => Assert.NotNull(Status(server).StateMachineFailure));
    }

    [Fact]
    public async Task A_command_that_a_dead_leader_has_not_answered_is_skipped_once_it_says_so()
    {
        await Announce("before");
        await StoreEverywhere(new Stumble());
        var leader = await AwaitLeader();
        await HaltWithout(leader);

        await Restart(leader);
        await Await(() => Members.All(server => Status(server).StateMachineFailure is null), "the end of the halt");

        await AssertSkipped(events: 1, Members);
    }

    [Fact]
    public async Task A_follower_that_throws_at_a_success_halts_keeps_voting_and_heals_by_itself()
    {
        var isBroken = true;
        await Deploy(isFixed: true);
        var leader = await AwaitLeader();
        var others = Members.Except([leader]).ToList();
        await Upgrade(others[0], () => new Agenda { MayStumble = () => !isBroken });
        await Announce("before");
        await AwaitMembers();

        Assert.True(await Await(Client.ProposeAsync(new Stumble())));
        await AwaitHalt([others[0]]);
        await Crash(others[1]);
        await Announce("needs its vote");
        isBroken = false;

        await Await(() => Status(others[0]).LastEventPosition == 3, "a retry to succeed");
        Assert.Equal((null, null), (Status(others[0]).StateMachineFailure, Status(others[0]).LastFailure));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(0, false)]
    [InlineData(2, false)]
    public async Task A_rolling_deployment_halts_nothing_and_shows_no_event_of_a_failed_command(int turnOfLeader, bool fixes)
    {
        var leader = await AwaitLeader();
        var order = Members.Except([leader]).ToList();
        order.Insert(turnOfLeader, leader);
        Func<IStateMachine> next = () => new Agenda(fixes);
        foreach (var server in order[..^1])
        {
            await Upgrade(server, next);
            await AwaitMembers();
            var position = Status(server).LastEventPosition;
            await using var events = Client.SubscribeAsync<Announced>(position, AddressOf(server)).GetAsyncEnumerator();
            var first = events.MoveNextAsync().AsTask();

            await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Stumble())));
            await Announce("after");

            await Await(first);
            Assert.Equal("after", events.Current.Event.Text);
        }

        await Advance(TimeSpan.FromSeconds(4));
        await AssertSkipped(events: 2, Members);
        Assert.Equal(2, Members.Select(server => Status(server).BuildId).Distinct().Count());
        await Upgrade(order[^1], next);
        await AssertSkipped(events: 2, Members);
        var last = Client.ProposeAsync(new Stumble());
        await Await(() => last.IsCompleted, "the answer");
        Assert.Equal(fixes, last.Exception is null);
    }

    [Fact]
    public async Task A_stopping_leader_prefers_a_degraded_follower_with_its_build_to_a_healthy_one_with_another()
    {
        var leader = await AwaitLeader();
        var others = Members.Except([leader]).ToList();
        await Upgrade(others[0], () => new Agenda(isFixed: true));
        await AwaitMembers();
        HoldStateMachine(others[1]);
        await Announce("slow");
        await Advance(TimeSpan.FromSeconds(1.8));
        ReleaseStateMachine(others[1]);
        await Advance(TimeSpan.FromSeconds(0.5));

        await Stop(leader);

        Assert.Equal(others[1], await AwaitLeader());
    }

    [Fact]
    public async Task A_slow_leader_tries_its_own_build_first_and_another_only_if_that_hangs_too()
    {
        var leader = await AwaitLeader();
        var others = Members.Except([leader]).ToList();
        await Upgrade(others[0], () => new Agenda());
        await AwaitMembers();
        HoldStateMachine(leader);
        HoldStateMachine(others[1]);
        Propose(leader, new Announce("slow"));

        await Advance(TimeSpan.FromSeconds(38));
        Assert.Equal(others[1], await AwaitLeader());

        await Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(others[0], await AwaitLeader());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task The_last_leader_with_the_old_build_can_be_removed_while_commands_throw(int millisecondsBetween)
    {
        await Announce("before");
        var leader = await AwaitLeader();
        var others = Members.Except([leader]).ToList();
        Func<IStateMachine> next = () => new Agenda();
        await Upgrade(others[0], next);
        await Upgrade(others[1], next);
        await AwaitMembers();
        List<Task> calls = [Client.ProposeAsync(new Stumble())];

        var removal = Client.RemoveMemberAsync(leader);
        for (var i = 0; i < 20; i++)
        {
            calls.Add(Client.ProposeAsync(new Stumble()));
            await Advance(TimeSpan.FromMilliseconds(millisecondsBetween));
        }

        await Await(removal);
        await Await(() => calls.TrueForAll(call => call.IsCompleted), "all answers");
        Assert.All(calls, call => Assert.IsType<CommandFailedException>(call.Exception?.InnerException));
        await AssertSkipped(events: 1, others);
    }

    [Fact]
    public async Task Under_a_leader_with_the_fix_the_others_wait_for_it_and_are_not_told_to_skip()
    {
        Func<IStateMachine> next = () => new Agenda(isFixed: true);
        await Upgrade(Members[0], next);
        await Lead(Members[0]);

        Assert.True(await Await(Client.ProposeAsync(new Stumble())));
        await AwaitHalt([Members[1], Members[2]]);

        Assert.EndsWith(
            $"{Members[0]} applied it, so it cannot be skipped. Restart this server with the same build and settings",
            $"{Status(Members[1]).StateMachineFailure}");
        await Upgrade(Members[1], next);
        await Upgrade(Members[2], next);
        await AwaitMembers();
        Assert.All(Members, server => Assert.Equal((1, null), (Status(server).PendingTimers, Status(server).StateMachineFailure)));
    }

    [Fact]
    public async Task A_halted_old_build_keeps_voting_when_another_old_one_receives_a_snapshot_with_the_entry()
    {
        var (upgraded, halted, absent) = (Members[0], Members[1], Members[2]);
        await Upgrade(upgraded, () => new Agenda(isFixed: true));
        await Lead(upgraded);
        await Crash(absent);
        Assert.True(await Await(Client.ProposeAsync(new Stumble())));
        await AwaitHalt([halted]);
        await CompactLogs([upgraded]);

        await Restart(absent);
        await Await(() => Status(absent).LastApplied == Status(upgraded).LastApplied, "the snapshot");
        await Advance(TimeSpan.FromSeconds(3));

        Assert.Null(Status(halted).DownReason);
        await Stop(absent);
        Assert.True(await Await(Client.ProposeAsync(new Forget("stumble"))));
    }

    [Fact]
    public async Task A_former_leader_that_has_halted_does_not_keep_the_others_from_skipping_a_later_command()
    {
        var old = Members[0];
        var others = Members.Except([old]).ToList();
        Func<IStateMachine> next = () => new Agenda { MayStumble = () => true };
        await Upgrade(others[0], next);
        await Upgrade(others[1], next);
        await Lead(others[0]);
        await Announce("before");
        await AwaitMembers();

        // The old build leads before it reaches a command that only it fails at. The next command throws with both builds.
        HoldStateMachine(old);
        await Await(Client.ProposeAsync(new Stumble()));
        await Await(Client.TransferLeadershipAsync(old));
        Propose(old, new Ring("bad"));
        await Advance(TimeSpan.FromMilliseconds(100));
        ReleaseStateMachine(old);
        await AwaitHalt([old]);
        await Advance(TimeSpan.FromSeconds(10));

        Assert.All(others, server => Assert.Null(Status(server).StateMachineFailure));
        Assert.True(await Await(Client.ProposeAsync(new Forget("stumble"))));
    }

    [Fact]
    public async Task A_new_build_on_all_servers_at_once_skips_the_commands_that_were_in_progress()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        await StoreEverywhere(new Stumble());
        foreach (var server in Members)
        {
            await Crash(server);
        }

        Func<IStateMachine> next = () => new Agenda();
        foreach (var server in Members.OrderBy(server => server == leader))
        {
            await Upgrade(server, next);
            await Advance(TimeSpan.FromSeconds(2));
            Assert.Null(Status(server).StateMachineFailure);
        }

        await AssertSkipped(events: 1, Members);
    }

    [Fact]
    public async Task The_halt_for_a_former_leader_with_another_build_ends_with_a_skip_if_that_server_is_gone()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        var others = Members.Except([leader]).ToList();
        Func<IStateMachine> next = () => new Agenda();
        await Upgrade(others[0], next);
        await Upgrade(others[1], next);
        await StoreEverywhere(new Stumble());
        await Crash(leader);
        await AwaitHalt(others);
        var failure = Status(others[0]).StateMachineFailure!;

        Assert.Contains("on a former leader that is down, hangs or has forgotten it", $"{failure}");
        Assert.Contains("if it is gone, remove it", $"{failure}");
        var admin = CreateClient([.. others.Select(AddressOf)]);
        await Await(admin.RemoveMemberAsync(leader));
        await Await(admin.SkipEntryAsync(failure.Index));
        await AssertSkipped(events: 1, others);
    }

    [Fact]
    public async Task One_skip_covers_all_entries_that_wait_for_the_same_reason_and_no_later_ones()
    {
        await Deploy(isFixed: true);
        for (var i = 0; i < 5; i++)
        {
            await Await(Client.ProposeAsync(new Stumble()));
            await Announce("between");
        }

        await Deploy(isFixed: false);
        await AwaitHalt(Members);

        await Await(Client.SkipEntriesAsync(Status(Members[0]).StateMachineFailure!.Index));
        await AssertSkipped(events: 5, Members);
        await Deploy(isFixed: true);
        Assert.True(await Await(Client.ProposeAsync(new Stumble())));
        await Deploy(isFixed: false);
        await AwaitHalt(Members);
    }

    [Fact]
    public async Task A_skip_does_not_cover_an_entry_that_has_succeeded_after_it_and_fails_with_a_later_build()
    {
        await Deploy(isFixed: true);
        await Await(Client.ProposeAsync(new Stumble()));
        await Await(Client.ProposeAsync(new Stumble()));
        await AwaitMembers();
        _mayStumble = false;
        await Deploy(() => new Agenda { MayStumble = () => _mayStumble });
        await AwaitHalt(Members);
        _mayStumble = true;
        await Await(Client.SkipEntriesAsync(Status(Members[0]).StateMachineFailure!.Index));
        await AwaitMembers();
        Assert.All(Members, server => Assert.Equal(1, Status(server).LastEventPosition));

        await Deploy(isFixed: false);

        await AwaitHalt(Members);
    }

    [Fact]
    public async Task An_allocation_that_fails_on_all_servers_halts_them_after_one_restart_and_can_be_skipped()
    {
        await Announce("before");
        Propose(await AwaitLeader(), new Allocate(int.MaxValue));

        await AwaitHalt(Members);

        var failure = Status(Members[0]).StateMachineFailure!;
        Assert.Contains("OutOfMemoryException", failure.Error);
        await Await(Client.SkipEntryAsync(failure.Index));
        await Announce("after");
        await RestartAll();
        await Advance(TimeSpan.FromSeconds(1));
        await AssertSkipped(events: 2, Members);
    }

    [Fact]
    public async Task A_timer_that_keeps_failing_backs_off_across_snapshots_until_it_succeeds()
    {
        var leader = await AwaitLeader();
        await Remind("bad", TimeSpan.FromSeconds(1), repeats: true);

        // It fires after 1, 3, 7, 15 and 31 seconds.
        await Advance(TimeSpan.FromSeconds(8));
        var log = await ReadLog(leader, new LogIndex(1), Status(leader).CommitIndex);
        Assert.Equal(3, log.Count(entry => entry.Kind == "skip"));
        await CompactLogs();
        await RestartAll();
        await Advance(TimeSpan.FromSeconds(7));
        await Deploy(isFixed: true);
        await Advance(TimeSpan.FromSeconds(12));
        Assert.Empty(await Rings());

        await Advance(TimeSpan.FromSeconds(6));
        var rings = await Rings();
        Assert.Equal(1, Math.Round((rings[1].At - rings[0].At).TotalSeconds));
    }

    [Fact]
    public async Task A_command_that_succeeds_is_the_last_entry_of_a_quiet_leader()
    {
        var leader = await AwaitLeader();
        await Announce("only");
        var last = Status(leader).LastLogIndex;

        await Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(last, Status(leader).LastLogIndex);
    }

    /// <summary>The followers have the entry, but do not learn that it is committed.</summary>
    private async Task<ServerId> SucceedOnTheLeaderAlone(int commands = 1)
    {
        await Deploy(() => new Agenda { MayStumble = () => _mayStumble });
        await Await(Client.ProposeAsync(new Forget("nothing")));
        if (commands > 1)
        {
            await PrepareForBurst(commands);
        }

        await AwaitMembers();
        var leader = await AwaitLeader();
        var (before, term) = (Status(leader).LastLogIndex, Status(leader).Term);
        Network.Drop<AppendEntries>(when: append => append.LeaderCommit > before && append.Term == term);

        // All entries must leave before the first one is committed.
        Network.Delay<AppendEntriesReply>(TimeSpan.FromMilliseconds(20), to: leader, when: reply => reply.Term == term);
        await Await(Task.WhenAll(Enumerable.Range(0, commands).Select(_ => Client.ProposeAsync(new Stumble()))));
        return leader;
    }

    /// <summary>A burst enters the log at once only if the leader knows its type, and the windows have grown.</summary>
    private async Task PrepareForBurst(int commands)
    {
        _mayStumble = false;
        await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Stumble())));
        _mayStumble = true;
        await Await(Task.WhenAll(Enumerable.Range(0, 2 * commands).Select(_ => Client.ProposeAsync(new Forget("nothing")))));
    }

    /// <summary>Returns the other members.</summary>
    private async Task<List<ServerId>> HaltWithout(ServerId leader)
    {
        var others = Members.Except([leader]).ToList();
        _mayStumble = false;
        await Crash(leader);
        Network.Heal();
        await AwaitHalt(others);
        return others;
    }

    private async Task StartOneByOne(ServerId last)
    {
        foreach (var server in Members.OrderBy(server => server == last))
        {
            await Restart(server);
            await Advance(TimeSpan.FromSeconds(2));
        }
    }

    private Task AwaitHalt(IReadOnlyList<ServerId> servers) =>
        Await(() => servers.All(server => Status(server).StateMachineFailure is not null), "the halt");
}

using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Server;
using AkkaRaft.TestKit;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Tests.Diagnostics;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>Servers whose state machine hangs, whose disk is frozen, or that were removed.</summary>
public sealed class UnhealthyServerTests : LedgerKit
{
    [Fact]
    public async Task After_a_hung_Apply_on_the_leader_writes_resume_within_twelve_seconds()
    {
        await Deposit(1);
        var leader = await AwaitLeader();
        HoldStateMachine(leader);
        var before = Elapsed;

        var client = CreateClient(settings => settings with { Timeout = TimeSpan.FromSeconds(15) }, AddressOf(leader));
        Assert.Equal(2, await Await(client.ProposeAsync(new Deposit("a", 1))));

        Assert.InRange(Elapsed - before, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(12));
        Assert.NotEqual(leader, await AwaitLeader());
        Assert.Equal([ProblemKind.ApplyLagging], KindsOn(leader));
        ReleaseStateMachine(leader);
        Assert.Equal(2, await BalanceOn(leader));
        Assert.Empty(KindsOn(leader));
    }

    [Fact]
    public async Task A_leader_that_hangs_and_is_elected_again_hands_over_again_at_once()
    {
        await Deposit(1);
        var hung = await AwaitLeader();
        var term = Status(hung).Term;
        Network.Drop<PreVote>(when: request => request.From != hung);
        Network.Drop<RequestVote>(when: request => request.From != hung);
        HoldStateMachine(hung);
        Propose(hung, new Deposit("a", 1));
        await Await(() => Status(hung) is { Role: RaftRole.Leader } status && status.Term > term, "its election", TimeSpan.FromMinutes(1));

        Network.Heal();

        await Await(() => Members.Any(other => other != hung && Status(other).Role == RaftRole.Leader), "another", TimeSpan.FromSeconds(3));
        ReleaseStateMachine(hung);
    }

    [Fact]
    public async Task A_leader_that_alone_is_slow_again_and_again_hands_over_despite_quick_commands_in_between()
    {
        await Deposit(1);
        var slow = await AwaitLeader();

        for (var call = 0; call < 3; call++)
        {
            Assert.Equal(RaftRole.Leader, Status(slow).Role);
            await AwaitAnswer(Propose(slow, new Deposit("quick", 1)));
            HoldStateMachine(slow);
            Propose(slow, new Deposit("slow", 1));
            await Advance(TimeSpan.FromSeconds(4));
            ReleaseStateMachine(slow);
        }

        Assert.NotEqual(slow, await AwaitLeader());
    }

    [Fact]
    public async Task A_local_query_that_blocks_a_follower_is_not_sent_to_other_servers()
    {
        await Deposit(1);
        var blocked = await FollowerAsync();
        await BalanceOn(blocked);
        List<SeededDispatcher.Delivery> running = [];
        var network = Scheduler.HoldsBack!;
        Scheduler.HoldsBack = delivery =>
        {
            if (delivery.Message is not ServeQueries served)
            {
                return network(delivery);
            }

            served.Queries[0].IsRunning = true;
            running.Add(delivery);
            return true;
        };
        var patient = CreateClient(settings => settings with { Timeout = TimeSpan.FromSeconds(30) }, AddressOf(blocked));
        var balance = patient.QueryAsync(new Balance("a"), Consistency.LinearizableLocal);
        await Await(() => running.Count > 0, "the query to run");
        HoldStateMachine(blocked);
        Propose(await AwaitLeader(), new Deposit("b", 1));

        await Advance(TimeSpan.FromSeconds(15));

        Assert.Equal([ProblemKind.ApplyLagging], KindsOn(blocked));
        Scheduler.HoldsBack = network;
        Assert.Single(running).Deliver();
        Assert.Equal(1, await Await(balance));
        ReleaseStateMachine(blocked);
    }

    [Fact]
    public async Task A_hang_stays_reported_while_the_others_go_on_writing()
    {
        await Deposit(1);
        var hung = await FollowerAsync();
        HoldStateMachine(hung);
        await Deposit(1);
        await Await(() => KindsOn(hung) is [ProblemKind.StateMachineHangs], "the verdict", TimeSpan.FromSeconds(40));

        for (var write = 0; write < 30; write++)
        {
            await Deposit(1);
            await Advance(TimeSpan.FromMilliseconds(100));
            Assert.Equal([ProblemKind.StateMachineHangs], KindsOn(hung));
        }

        ReleaseStateMachine(hung);
    }

    [Fact]
    public async Task A_hang_is_logged_once_and_calls_for_a_restart_only_after_ten_times_the_delay()
    {
        await Deposit(1);
        var hung = await FollowerAsync();
        HoldStateMachine(hung);
        await Deposit(1);

        await EventFilter.Warning(contains: "is slow or blocked").ExpectOneAsync(() => Advance(TimeSpan.FromSeconds(25)));
        Assert.False(Assert.Single(Status(hung).Problems).RestartHelps);

        await Await(() => KindsOn(hung) is [ProblemKind.StateMachineHangs], "the verdict", TimeSpan.FromSeconds(12));
        ReleaseStateMachine(hung);
    }

    [Fact]
    public async Task When_all_state_machines_hang_each_voter_leads_once_and_no_restart_is_asked_for()
    {
        await Deposit(1);
        var leader = await AwaitLeader();
        await Advance(TimeSpan.FromSeconds(1));
        var term = Status(leader).Term;
        Members.ToList().ForEach(HoldStateMachine);
        Propose(leader, new Deposit("a", 1));

        await Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(term.Next, Status(leader).Term);
        await Advance(TimeSpan.FromSeconds(50));

        Assert.Equal(term.Next.Next, Status(leader).Term);
        Assert.All(Members, server => Assert.Equal([ProblemKind.ApplyLagging], KindsOn(server)));
        Members.ToList().ForEach(ReleaseStateMachine);
    }

    [Fact]
    public async Task A_slow_follower_is_refused_as_the_next_leader_and_sends_its_readers_elsewhere()
    {
        await Deposit(1);
        var slow = await FollowerAsync();
        HoldStateMachine(slow);
        await Deposit(1);
        await Advance(TimeSpan.FromSeconds(4));

        var transfer = await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(Client.TransferLeadershipAsync(slow)));
        var read = await Assert.ThrowsAsync<QueryFailedException>(() => BalanceOn(slow));

        Assert.Contains($"{slow} is unhealthy, so it cannot lead", transfer.Message);
        Assert.Equal(RejectionReason.Unhealthy, read.Reason);
        var client = CreateClient(AddressOf(slow), AddressOf(await AwaitLeader()));
        Assert.Equal(2, await Await(client.QueryAsync(new Balance("a"), Consistency.Local)));
        ReleaseStateMachine(slow);
    }

    [Fact]
    public async Task A_follower_with_a_frozen_disk_is_unhealthy_until_it_thaws()
    {
        using var measurements = new MeasurementLog(SpecConfiguration.ClusterId);
        await Deposit(1);
        var frozen = await FollowerAsync();
        Journal(frozen).Stall();
        await Deposit(1);

        await Await(() => KindsOn(frozen) is [ProblemKind.JournalStalled], "the problem");
        await Advance(TimeSpan.FromMilliseconds(300));
        Assert.Contains(
            measurements.Observe("raft.server.problem"),
            each => each.Value == 1 && each["raft.server.id"] == frozen.Value && each["raft.problem.kind"] == "journal_stalled");

        Journal(frozen).Resume();
        await Await(() => KindsOn(frozen) is [], "the recovery");
    }

    [Theory]
    [InlineData(ProblemKind.JournalStalled)]
    [InlineData(ProblemKind.ApplyLagging)]
    public async Task A_pause_of_the_process_counts_against_neither_its_disk_nor_its_state_machine(ProblemKind kind)
    {
        await Deposit(1);
        var paused = await FollowerAsync();
        if (kind == ProblemKind.JournalStalled)
        {
            Journal(paused).Stall();
        }
        else
        {
            HoldStateMachine(paused);
        }

        await Deposit(1);
        await Advance(TimeSpan.FromMilliseconds(200));

        await Pause(paused, TimeSpan.FromSeconds(4));
        await Advance(TimeSpan.FromMilliseconds(200));
        Assert.Empty(KindsOn(paused));

        await Await(() => KindsOn(paused).Contains(kind), "the problem", within: TimeSpan.FromSeconds(3));
        Journal(paused).Resume();
        ReleaseStateMachine(paused);
    }

    [Fact]
    public async Task A_pause_of_the_process_does_not_count_against_a_query_that_was_running()
    {
        await Deposit(1);
        var paused = await FollowerAsync();
        await BalanceOn(paused);

        // The queries never reach the state machine, so none of them ends.
        var network = Scheduler.HoldsBack!;
        Scheduler.HoldsBack = delivery => delivery.Message is ServeQueries || network(delivery);
        var patient = CreateClient(settings => settings with { Timeout = TimeSpan.FromSeconds(30) });
        _ = patient.QueryAsync(new Balance("a"), Consistency.LinearizableLocal, AddressOf(paused));
        await Advance(TimeSpan.FromMilliseconds(200));

        await Pause(paused, TimeSpan.FromSeconds(4));
        _ = patient.QueryAsync(new Balance("a"), Consistency.LinearizableLocal, AddressOf(paused));
        await Advance(TimeSpan.FromMilliseconds(200));

        Assert.Empty(KindsOn(paused));
        await Await(() => KindsOn(paused) is [ProblemKind.ApplyLagging], "the problem", within: TimeSpan.FromSeconds(4));
    }

    [Fact]
    public async Task When_all_disks_freeze_the_leader_stays_even_if_its_own_thaws_last()
    {
        await Deposit(1);
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        var request = await FreezeAllDisksAndThawTheFollowers(leader);

        Journal(leader).Resume();
        await Await(() => KindsOn(leader) is [], "the recovery");

        Assert.True(request.Succeeded);
        Assert.Equal((RaftRole.Leader, term), (Status(leader).Role, Status(leader).Term));
    }

    [Fact]
    public async Task When_all_disks_freeze_the_leader_yields_if_only_its_own_stays_frozen()
    {
        await Deposit(1);
        var leader = await AwaitLeader();
        await FreezeAllDisksAndThawTheFollowers(leader);

        await Await(() => Status(leader).Role != RaftRole.Leader, "the leader to step down", TimeSpan.FromSeconds(4));

        Assert.Equal(3, await Deposit(1));
        Journal(leader).Resume();
    }

    [Fact]
    public async Task A_removed_member_refuses_local_reads_and_says_why()
    {
        await Deposit(1);
        var removed = await FollowerAsync();

        await Await(Client.RemoveMemberAsync(removed));
        await Await(() => KindsOn(removed) is [ProblemKind.Removed], "the member to notice");

        var read = await Assert.ThrowsAsync<QueryFailedException>(
            () => Await(Client.QueryAsync(new Balance("a"), Consistency.Local, AddressOf(removed))));
        Assert.Contains("it was removed", read.Message);
    }

    [Fact]
    public async Task A_member_list_that_lacks_an_added_voter_is_no_problem()
    {
        await Deposit(1);

        await AddNewcomer();
        await Await(() => Status(Newcomer).Membership == MembershipStatus.Voter, "the newcomer to vote");
        await AwaitConvergence();

        Assert.Empty(KindsOn(Members[0]));
        Assert.Empty(KindsOn(Newcomer));
    }

    private async Task<TestRequest> FreezeAllDisksAndThawTheFollowers(ServerId leader)
    {
        foreach (var server in Members)
        {
            Journal(server).Stall();
        }

        var request = Propose(leader, new Deposit("a", 1));
        await Await(() => Members.All(server => KindsOn(server).Contains(ProblemKind.JournalStalled)), "all journals to stall");
        foreach (var follower in Members.Except([leader]))
        {
            Journal(follower).Resume();
        }

        await Advance(TimeSpan.FromMilliseconds(500));
        return request;
    }

    /// <summary>Holds back all messages to a server's actor for a while, including its timers.</summary>
    private async Task Pause(ServerId server, TimeSpan length)
    {
        var path = RaftOf(server).Path / "server";
        var network = Scheduler.HoldsBack!;
        List<SeededDispatcher.Delivery> held = [];
        Scheduler.HoldsBack = delivery =>
        {
            if (delivery.Receiver.Path != path)
            {
                return network(delivery);
            }

            held.Add(delivery);
            return true;
        };
        await Advance(length);
        Scheduler.HoldsBack = network;
        held.ForEach(delivery => delivery.Deliver());
    }

    private ProblemKind[] KindsOn(ServerId server) => [.. Status(server).Problems.Select(problem => problem.Kind)];

    private async Task<ServerId> FollowerAsync()
    {
        var leader = await AwaitLeader();
        return Members.First(server => server != leader);
    }
}

using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.Tests.Server.Effects;

public sealed class TimerTests : AgendaKit
{
    [Fact]
    public async Task Advance_fires_a_timer_at_its_time_and_at_one_index_on_all_servers()
    {
        var start = await Remind("tea", TimeSpan.FromSeconds(3));

        await Advance(start + TimeSpan.FromMilliseconds(2999) - UtcNow);
        Assert.Empty(await Rings());
        await Advance(TimeSpan.FromSeconds(1));

        Assert.Equal([new Rang("tea", start.AddSeconds(3))], await Rings());
        Assert.Single(Members.Select(server => Applied(server).Single(applied => applied.Command is Ring).Index).Distinct());
    }

    [Fact]
    public async Task A_timer_can_be_replaced_and_canceled()
    {
        await Remind("tea", Minute);
        await Remind("cake", Minute);
        var replaced = await Remind("tea", 10 * Minute);
        Assert.True(await Await(Client.ProposeAsync(new Forget("cake"))));

        await FastForward(TimeSpan.FromDays(1));

        Assert.Equal([new Rang("tea", replaced + (10 * Minute))], await Rings());
        Assert.False(await Await(Client.ProposeAsync(new Forget("tea"))));
    }

    [Fact]
    public async Task A_periodic_timer_keeps_its_rhythm_and_fires_once_after_an_outage()
    {
        var start = await Remind("pill", Minute, repeats: true);
        await FastForward(3.5 * Minute);
        Assert.Equal([start + Minute, start + (2 * Minute), start + (3 * Minute)], (await Rings()).Select(rang => rang.At));

        await RestartAll(after: 60 * Minute);
        await FastForward(1.5 * Minute);

        var later = (await Rings()).Skip(3).ToList();
        Assert.Equal(2, later.Count);
        Assert.Equal(Minute, later[1].At - later[0].At);
    }

    [Fact]
    public async Task Timers_survive_snapshots_restarts_and_a_transfer_to_a_new_member()
    {
        var start = await Remind("first", Minute);
        await Remind("second", start + Minute - UtcNow);
        await CompactLogs();
        await RestartAll();
        var newcomer = Servers[3];
        await Await(Client.AddMemberAsync(newcomer, AddressOf(newcomer)));
        await Await(() => Status(newcomer) is { PendingTimers: 2, Learners.Count: 0, IsChangingMembers: false }, "the promotion");
        await Await(Client.TransferLeadershipAsync(newcomer));

        await FastForward(2 * Minute);

        Assert.Equal([new Rang("first", start + Minute), new Rang("second", start + Minute)], await Rings());
    }

    [Fact]
    public async Task A_timer_that_a_cut_off_leader_has_proposed_fires_once()
    {
        await Remind("tea", TimeSpan.FromMilliseconds(100));
        var leader = await AwaitLeader();
        var before = Status(leader).LastLogIndex;
        Network.Isolate(leader);
        await Await(() => Status(leader).LastLogIndex > before, "the proposal of the old leader");

        await AwaitLeader(except: leader);
        Network.Heal();
        await Advance(TimeSpan.FromSeconds(2));

        Assert.Single(await Rings());
    }

    [Fact]
    public async Task An_idle_cluster_with_a_session_and_a_timer_writes_nothing()
    {
        await Remind("tea", 60 * Minute);
        await Advance(TimeSpan.FromSeconds(3));
        var leader = await AwaitLeader();
        var before = Status(leader).LastLogIndex;

        await Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(before, Status(leader).LastLogIndex);
    }

    [Fact]
    public async Task The_time_never_goes_back_and_timers_still_fire_when_the_clocks_are_behind()
    {
        var start = await Remind("tea", TimeSpan.FromSeconds(2));
        ((VirtualScheduler)Sys.Scheduler).Shift(-60 * Minute);
        await Crash(await AwaitLeader());

        Assert.InRange(await Remind("cake", Minute), start, start.AddSeconds(2));
        await Advance(TimeSpan.FromSeconds(4));

        Assert.InRange(Assert.Single(await Rings()).At, start.AddSeconds(2), start.AddSeconds(3));
        Assert.Contains(Status(await AwaitLeader()).Problems, problem => problem.Kind == ProblemKind.ClockBehind);
    }

    [Fact]
    public async Task A_leader_reports_its_clock_as_ahead_until_the_followers_show_the_same_time()
    {
        await Remind("tea", 30 * Minute);
        var leader = await AwaitLeader();
        Network.Drop<AppendEntriesReply>(to: leader);
        ((VirtualScheduler)Sys.Scheduler).Shift(60 * Minute);
        await Advance(TimeSpan.FromMilliseconds(100));

        Assert.Contains(Status(leader).Problems, problem => problem.Kind == ProblemKind.ClockAhead);
        Assert.Equal(1, Status(leader).PendingTimers);

        Network.Heal();
        await Advance(TimeSpan.FromSeconds(2));

        Assert.Empty(Status(leader).Problems);
        Assert.Equal("tea", Assert.Single(await Rings()).Name);
    }

    [Fact]
    public async Task A_single_timer_whose_command_throws_is_reported_and_fires_again_until_it_succeeds()
    {
        AllowExceptions<InvalidOperationException>();
        await Remind("bad", Minute);
        await Remind("good", Minute);

        await FastForward(2 * Minute);

        Assert.Equal("good", Assert.Single(await Rings()).Name);
        Assert.All(Members, server => Assert.Equal((1, 1), (Status(server).PendingTimers, Status(server).LastEventPosition)));
        Assert.Contains("the timer 'bad' has thrown", Assert.Single(Status(Members[0]).Problems).Description);

        await UpgradeAll(() => new Agenda(isFixed: true));
        await FastForward(2 * Minute);

        Assert.Equal(["good", "bad"], (await Rings()).Select(rang => rang.Name));
        Assert.All(Members, server => Assert.Equal((0, 0), (Status(server).PendingTimers, Status(server).Problems.Count)));
    }
}

using Akka.Actor;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.TestKit;

/// <summary>Rules drop and delay the messages between clients and servers.</summary>
public sealed class ClientRuleTests() : RaftTestKit(stateMachine: () => new Ledger(latestVersion: 1))
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Seeds(5)]
    public async Task A_client_that_loses_a_reply_gets_the_result_of_the_one_command_that_ran()
    {
        var rule = Network.DropReplies(first: 1);

        Assert.Equal(5, await Await(CreateClient().ProposeAsync(new Deposit("a", 5))));

        Assert.Equal(1, rule.Hits);
        Assert.Single(Applied(await AwaitLeader()));
        Assert.Matches(@"node\d -x client1 +done at entry \d+: 5, dropped", Network.Trace.ToText(view: TraceView.Application));
    }

    [Fact]
    public async Task An_actor_selection_that_loses_a_reply_and_repeats_its_command_has_it_applied_twice()
    {
        var leader = await AwaitLeader();
        var follower = Sys.ActorSelection(AddressOf(Servers.First(server => server != leader)));
        Network.DropReplies(when: request => request is Deposit { Amount: 5 }, first: 1);

        follower.Tell(new Raft.Propose(new Deposit("a", 5)));
        ExpectNoMsg(10 * Second);
        follower.Tell(new Raft.Propose(new Deposit("a", 5)));

        Assert.Equal(10m, ExpectMsg<Raft.Committed>().Result);
    }

    [Fact]
    public async Task An_Ask_times_out_in_virtual_time_if_its_reply_is_late()
    {
        var server = Sys.ActorSelection(AddressOf(await AwaitLeader()));
        Network.DelayReplies(10 * Second);
        var from = Elapsed;

        await Assert.ThrowsAsync<AskTimeoutException>(() => Await(server.Ask(new Raft.Propose(new Deposit("a", 5)), 3 * Second)));
        var patient = await Await(server.Ask<Raft.Committed>(new Raft.Propose(new Deposit("a", 5)), 11 * Second));

        Assert.Equal(10m, patient.Result);
        Assert.Equal(13 * Second, Elapsed - from);
    }

    [Fact]
    public async Task An_Ask_that_needs_virtual_time_and_is_awaited_directly_says_so()
    {
        var raft = RaftOf(await AwaitLeader());
        Network.DelayReplies(Second / 100);
        var timeout = Scheduler.Thread.Timeout;
        Scheduler.Thread.Timeout = Second / 4;
        var asked = raft.Ask(new Raft.Propose(new Deposit("a", 5)), Second);
        Scheduler.Thread.Timeout = timeout;

        Assert.Contains("Pass it to Await", (await Assert.ThrowsAsync<RaftTestException>(() => asked)).Message);
    }

    [Fact]
    public async Task A_dropped_request_has_no_effect_and_the_others_in_its_batch_arrive()
    {
        var leader = await AwaitLeader();
        var client = CreateClient(settings => settings with { Session = false });
        await Await(client.ProposeAsync(new Deposit("a", 1)));
        Network.DropRequests(to: leader, when: request => request is Deposit { Amount: 10 });

        var lost = client.ProposeAsync(new Deposit("a", 10));
        var other = client.ProposeAsync(new Deposit("a", 100));
        RaftOf(leader).Tell(new Raft.Propose(new Deposit("a", 10)));
        var single = Propose(leader, new Deposit("a", 10));

        Assert.Equal(101, await Await(other));
        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Await(lost));
        Assert.False(single.IsAnswered);
        Assert.False(HasMessages);
        Assert.Equal(2, Applied(leader).Count);
    }

    [Fact]
    public async Task Delays_of_a_request_and_its_reply_add_up_for_each_kind_of_client()
    {
        var leader = await AwaitLeader();
        var client = CreateClient();
        await Await(client.ProposeAsync(new Deposit("a", 1)));
        Network.DelayRequests(Second / 10);
        Network.DelayReplies(Second / 5, from: leader);
        var from = Elapsed;

        await Await(client.QueryAsync(new Balance("a")));
        await AwaitAnswer(Propose(leader, new Deposit("a", 1)));
        RaftOf(leader).Tell(new Raft.Query(new Balance("a")));
        ExpectMsg<Raft.Answered>();

        Assert.Equal(TimeSpan.FromMilliseconds(900), Elapsed - from);
    }

    [Fact]
    public async Task Rules_for_clients_leave_sessions_the_status_and_the_servers_alone()
    {
        var requests = Network.DropRequests(when: request => request is Balance);
        var replies = Network.DropReplies(when: request => request is not Deposit);

        await Await(CreateClient().ProposeAsync(new Deposit("a", 1)));
        RaftOf(Servers[0]).Tell(new Raft.Status());

        ExpectMsg<Raft.StatusReply>();
        Assert.Equal((0, 0), (requests.Hits, replies.Hits));
    }

    [Fact]
    public void A_mistake_in_a_rule_is_refused()
    {
        Assert.Equal("from", Assert.Throws<ArgumentException>(() => Network.DropReplies(from: new("node9"))).ParamName);
        Assert.Throws<ArgumentOutOfRangeException>(() => Network.DelayRequests(-Second));
    }
}

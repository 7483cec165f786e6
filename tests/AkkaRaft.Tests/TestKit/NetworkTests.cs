using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.TestKit;

/// <summary>A spec's network rules take effect, and only on the messages that they match.</summary>
public sealed class NetworkTests() : RaftTestKit(config: "akka.test.single-expect-default = 100ms")
{
    [Fact]
    public async Task Only_the_first_messages_are_dropped_and_the_rule_counts_its_matches()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);

        var rule = Network.Drop<AppendEntries>(to: follower, when: append => append.Entries.Count > 0, first: 1);
        await AwaitAnswer(Propose(leader, "command"));
        await AwaitConvergence();

        Assert.Equal(1, rule.Hits);
        Assert.Equal(["command"], Applied(follower).Select(applied => applied.Command));
    }

    [Fact]
    public async Task A_rule_for_entries_also_matches_the_parts_of_a_large_one()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        await AwaitConvergence();

        Network.Drop<AppendEntries>(to: follower, when: append => append.Entries.Count > 0);
        await AwaitAnswer(Propose(leader, new string('x', 100_000)));
        await Advance(TimeSpan.FromSeconds(1));

        Assert.Empty(Applied(follower));
    }

    [Fact]
    public async Task A_cut_in_one_direction_leaves_the_other_open()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);

        Network.Cut(follower, leader);
        await AwaitAnswer(Propose(leader, "command"));
        await Await(() => Journal(follower).Entries.Count == Journal(leader).Entries.Count, "the follower to get the entry all the same");
    }

    [Fact]
    public async Task A_delayed_message_arrives_when_its_time_has_come()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        var delay = TimeSpan.FromMilliseconds(120);
        Network.Delay<AppendEntries>(delay, to: follower);
        await Advance(TimeSpan.FromMilliseconds(300));

        var askedAt = Elapsed;
        await AwaitAnswer(Propose(leader, "command"));
        await Await(() => Applied(follower).Count == 1, "the follower to apply it");

        Assert.True(Elapsed - askedAt >= delay);
    }

    [Fact]
    public async Task A_duplicated_message_appears_only_once_in_the_followers_log()
    {
        var leader = await AwaitLeader();
        var rule = Network.Duplicate<AppendEntries>(TimeSpan.FromMilliseconds(10), when: append => append.Entries.Count > 0);

        await AwaitAnswer(Propose(leader, "command"));
        await Advance(TimeSpan.FromMilliseconds(50));
        await AwaitConvergence();

        Assert.True(rule.Hits >= 2);
        Assert.All(Servers, server => Assert.Equal(["command"], Applied(server).Select(applied => applied.Command)));
    }

    [Fact]
    public async Task Reordered_messages_overtake_each_other_and_commands_still_apply_in_order()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();
        var rejections = () => Network.Captured<AppendEntriesReply>().Count(reply => !reply.Success);
        var before = rejections();
        Network.Reorder<AppendEntries>(within: TimeSpan.FromMilliseconds(40));

        foreach (var command in Enumerable.Range(1, 10))
        {
            Propose(leader, command);
            await Advance(TimeSpan.FromMilliseconds(1));
        }

        await AwaitConvergence();
        Assert.True(rejections() > before, "No entry arrived before its predecessor.");
        Assert.All(Servers, server => Assert.Equal(Enumerable.Range(1, 10), Applied(server).Select(applied => (int)applied.Command)));
    }

    [Fact]
    public async Task Captured_messages_can_be_inspected()
    {
        var leader = await AwaitLeader();

        var vote = Network.Captured<RequestVote>().Last(request => request.From == leader);
        Assert.Equal(Status(leader).Term, vote.Term);
        Assert.Contains(Network.Captured<RequestVoteReply>(), reply => reply.To == leader && reply.Granted);
        Assert.True(Network.Captured<RaftMessage>().Count > Network.Captured<RequestVote>().Count);
    }

    [Fact]
    public async Task A_wait_that_times_out_reports_its_condition_and_the_state_of_the_servers()
    {
        var leader = await AwaitLeader();

        var failure = await Assert.ThrowsAsync<RaftTestException>(
            () => Await(() => false, "pigs to fly", within: TimeSpan.FromMilliseconds(200)));

        Assert.Contains("pigs to fly", failure.Message);
        Assert.Contains($"{leader}: Leader in term", failure.Message);
    }
}

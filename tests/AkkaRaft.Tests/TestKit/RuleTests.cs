using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.TestKit;

/// <summary>Each fault that a spec injects takes effect, whatever other faults it injects, or the spec gets an error.</summary>
public sealed class RuleTests : RaftTestKit
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task A_drop_after_a_delay_drops()
    {
        Network.Delay<RaftMessage>(5 * Millisecond);
        var oldLeader = await AwaitLeader();

        var drop = Network.Drop<AppendEntries>(from: oldLeader);

        Assert.NotEqual(oldLeader, await AwaitLeader(except: oldLeader));
        Assert.NotEqual(0, drop.Hits);
    }

    [Fact]
    public async Task A_drop_removes_the_duplicate_too_and_each_rule_counts_the_message()
    {
        var leader = await AwaitLeader();
        var before = Network.Duplicate<AppendEntries>(Millisecond, when: HasCommand);
        var drop = Network.Drop<AppendEntries>(when: HasCommand);
        var after = Network.Duplicate<AppendEntries>(Millisecond, when: HasCommand);

        Propose(leader, "command");
        await Advance(10 * Millisecond);

        Assert.Equal([2, 2, 2], [before.Hits, drop.Hits, after.Hits]);
        Assert.Equal([leader], Servers.Where(server => Journal(server).Entries[^1].Payload is Command));
    }

    [Fact]
    public async Task Delays_add_up_and_a_duplicate_is_delayed_like_its_original()
    {
        var leader = await AwaitLeader();
        Network.Delay<AppendEntries>(3 * Millisecond, when: HasCommand);
        Network.Duplicate<AppendEntries>(10 * Millisecond, when: HasCommand);
        Network.Delay<AppendEntries>(4 * Millisecond, when: HasCommand);
        var sentAt = Elapsed;

        await AwaitAnswer(Propose(leader, "command"));

        Assert.Equal(7 * Millisecond, Elapsed - sentAt);
        Assert.Contains("arrives after 7 and 17 ms", Network.Trace.ToText());
    }

    [Fact]
    public async Task Elect_works_on_a_slow_network_and_replaces_a_healthy_leader()
    {
        Network.Delay<RaftMessage>(5 * Millisecond);

        foreach (var server in Servers)
        {
            await Elect(server);
            await AwaitConvergence();
            Assert.Equal(server, await AwaitLeader());
        }
    }

    [Fact]
    public async Task A_filter_that_throws_fails_the_spec_and_not_the_server()
    {
        var leader = await AwaitLeader();
        var rule = Network.Drop<AppendEntries>(when: heartbeat => heartbeat.Entries[0].Payload is Command);

        var failure = await Assert.ThrowsAsync<RaftTestException>(() => Advance(TimeSpan.FromSeconds(1)));

        Assert.StartsWith("The filter of a network rule has thrown", failure.Message);
        Network.Heal(rule);
        Assert.Equal(RaftRole.Leader, Status(leader).Role);
        ForgetViolation();
    }

    [Fact]
    public void A_rule_that_could_never_apply_is_refused()
    {
        var typo = new ServerId("node-1");

        Assert.Contains("Use one of node1, node2", Assert.Throws<ArgumentException>(() => Network.Drop<RaftMessage>(to: typo)).Message);
        Assert.Throws<ArgumentException>(() => Network.Isolate(typo));
        Assert.Throws<ArgumentOutOfRangeException>(() => Network.Drop<RaftMessage>(probability: 30));
        Assert.Throws<ArgumentOutOfRangeException>(() => Network.Delay<RaftMessage>(-Millisecond));
    }

    [Fact]
    public async Task A_running_server_is_not_started_a_second_time()
    {
        var leader = await AwaitLeader();

        var failure = await Assert.ThrowsAsync<RaftTestException>(() => Restart(leader));

        Assert.Contains("Call Crash or Stop first", failure.Message);
    }

    [Fact]
    public async Task The_delay_of_a_write_that_a_crash_has_lost_does_not_hurry_a_later_write()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        Journal(follower).Delay(TimeSpan.FromSeconds(1));
        await AwaitAnswer(Propose(leader, "command"));
        await Advance(500 * Millisecond);

        await Crash(follower);
        await Restart(follower);
        var restartedAt = Elapsed;
        await Await(() => Journal(follower).LastIndex == Journal(leader).LastIndex, "the follower to catch up");

        Assert.InRange(Elapsed - restartedAt, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3));
    }

    private static bool HasCommand(AppendEntries append) => append.Entries.Any(entry => entry.Payload is Command);
}

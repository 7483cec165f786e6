using System.Runtime.Serialization;
using Akka.Actor;

namespace AkkaRaft.Tests.Server.Effects;

public sealed class EventTests() : AgendaKit("akka-raft.event-retention = 2KiB")
{
    [Fact]
    public async Task A_spec_expects_events_like_messages_and_a_replay_does_not_repeat_them()
    {
        SubscribeToEvents<AgendaEvent>();
        await Announce("hello");
        var start = await Remind("tea", TimeSpan.FromSeconds(2));

        await ExpectMsgAsync(new Announced("hello"));
        await ExpectMsgAsync(new Rang("tea", start.AddSeconds(2)));
        await RestartAll();
        await ExpectNoMsgAsync(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task A_subscriber_gets_each_event_once_across_failovers()
    {
        await Announce("earlier");
        using var subscription = await Await(Client.SubscribeAsync<Announced>(TestActor));

        for (var round = 1; round <= 3; round++)
        {
            await Announce($"{round}");
            var leader = await AwaitLeader();
            await Crash(leader);
            var published = await ExpectMsgAsync<Published<Announced>>(TimeSpan.FromSeconds(20));
            Assert.Equal(($"{round}", round + 1), (published.Event.Text, published.Position));
            await AwaitLeader();
            await Restart(leader);
        }

        await ExpectNoMsgAsync(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task A_subscriber_reads_from_a_follower_and_continues_when_that_one_dies()
    {
        await Announce("a");
        var leader = await AwaitLeader();
        var follower = Members.First(server => server != leader);
        await using var events = Client.SubscribeAsync<Announced>(after: 0, AddressOf(follower)).GetAsyncEnumerator();
        Assert.Equal("a", await Next(events));

        await Crash(follower);
        await Announce("b");

        Assert.Equal("b", await Next(events));
    }

    [Fact]
    public async Task A_subscriber_continues_from_its_position_after_snapshots_and_restarts()
    {
        await Announce("a", "b");
        await Remind("tea", TimeSpan.Zero);
        await Announce("c");
        await CompactLogs();
        await RestartAll();

        await using var events = Client.SubscribeAsync<Announced>(after: 1).GetAsyncEnumerator();

        Assert.Equal("b", await Next(events));
        Assert.Equal("c", await Next(events));
        Assert.Equal(4, events.Current.Position);
    }

    [Fact]
    public async Task A_slow_subscriber_holds_up_nobody_and_learns_that_its_events_are_gone()
    {
        await Announce("first");
        await using var events = Client.SubscribeAsync<Announced>(after: 0).GetAsyncEnumerator();
        await Next(events);

        await Announce(Enumerable.Repeat("more", 30));

        var gone = await Assert.ThrowsAsync<EventsCompactedException>(() => Next(events));
        Assert.Equal(1, gone.Position);
        Assert.Contains("akka-raft.event-retention", gone.Message);
    }

    [Fact]
    public async Task An_actor_is_notified_if_its_position_is_unknown()
    {
        await Announce("first");

        using var subscription = await Await(Client.SubscribeAsync<Announced>(TestActor, after: 99));

        Assert.IsType<EventsCompactedException>((await ExpectMsgAsync<Status.Failure>()).Cause);
    }

    [Fact]
    public void A_type_that_cannot_be_an_event_is_refused_at_once() =>
        Assert.Throws<SerializationException>(() => Client.SubscribeAsync<Version>());

    [Fact]
    public async Task An_event_that_is_too_large_fails_its_command()
    {
        var failure = await Assert.ThrowsAsync<CommandFailedException>(() => Announce(new string('x', 70_000)));

        Assert.Contains("the limit is 65536", failure.ExceptionMessage);
    }

    private async Task<string> Next(IAsyncEnumerator<Published<Announced>> events)
    {
        Assert.True(await Await(events.MoveNextAsync().AsTask()));
        return events.Current.Event.Text;
    }
}

using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;
using Inbox = AkkaRaft.Persistence.Tests.Harness.Inbox;

namespace AkkaRaft.Persistence.Tests.Contract;

/// <summary>What Akka.Persistence requires of a journal.</summary>
[Trait("Lane", "ci")]
public abstract class JournalContract(PluginHost host)
{
    private readonly ActorSystem _system = host.System;
    private readonly string _id = Events.NewId();

    [Theory]
    [InlineData(1, long.MaxValue, long.MaxValue, "1 2 3 4 5")]
    [InlineData(3, long.MaxValue, long.MaxValue, "3 4 5")]
    [InlineData(1, 3, long.MaxValue, "1 2 3")]
    [InlineData(2, 4, 2, "2 3")]
    [InlineData(2, 4, 9, "2 3 4")]
    [InlineData(2, 2, long.MaxValue, "2")]
    [InlineData(0, 1, long.MaxValue, "1")]
    [InlineData(3, 2, long.MaxValue, "")]
    [InlineData(1, 0, long.MaxValue, "")]
    [InlineData(2, 4, 0, "")]
    public async Task A_replay_keeps_to_its_bounds_and_reports_the_highest_number(long from, long to, long max, string expected)
    {
        await Writer.WithAsync(_system, _id, Events.Numbered(5));

        var (events, highest) = await ReplayAsync(from, to, max);

        Assert.Equal(expected, string.Join(' ', events.Select(each => each.SequenceNr)));
        Assert.All(events, each => Assert.Equal($"event {each.SequenceNr}", each.Payload));
        Assert.All(events, each => Assert.Equal(_id, each.PersistenceId));
        Assert.Equal(5, highest);
    }

    [Fact]
    public async Task An_unknown_id_has_no_events_even_if_another_id_begins_with_it()
    {
        await Writer.WithAsync(_system, $"{_id}-other", "one");

        var (events, highest) = await ReplayAsync();

        Assert.Empty(events);
        Assert.Equal(0, highest);
    }

    [Theory]
    [InlineData("/sharding/order lineShard/7 ü/ß")]
    [InlineData("%_'\"; --")]
    public async Task An_id_can_have_any_characters(string suffix)
    {
        await Writer.WithAsync(_system, _id + suffix, "one");

        Assert.Equal(["one"], await Writer.RecoverAsync(_system, _id + suffix));
    }

    [Fact]
    public async Task A_rejected_event_between_two_good_ones_leaves_a_gap()
    {
        var writer = await Writer.StartAsync(_system, _id);

        await Assert.ThrowsAsync<RejectedException>(() => writer.PersistEachAsync("before", new Note("unwritable"), "after"));

        Assert.Equal(4, await writer.PersistAsync("later"));
        Assert.Equal([1, 3, 4], (await ReplayAsync()).Events.Select(each => each.SequenceNr));
    }

    [Fact]
    public async Task An_atomic_write_is_rejected_as_a_whole_and_its_actor_continues()
    {
        var writer = await Writer.StartAsync(_system, _id);

        var rejected = await Assert.ThrowsAsync<RejectedException>(() => writer.PersistAsync("first", new Note("unwritable"), "third"));

        Assert.Contains("This note cannot be written.", rejected.Message);
        await writer.PersistAsync("fourth", "fifth");
        Assert.Equal(["fourth", "fifth"], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task A_recovery_waits_for_the_open_writes_of_its_id_even_if_one_call_has_5000()
    {
        var inbox = new Inbox(_system);
        var events = Events.Numbered(5_000);
        var writes = events.Select((@event, index) => new AtomicWrite(new Persistent(@event, index + 1, _id, writerGuid: "w")));

        _system.Journal().Tell(new WriteMessages([.. writes], inbox.Actor, actorInstanceId: 1));
        var (replayed, highest) = await ReplayAsync();

        Assert.Equal(5_000, highest);
        Assert.Equal(events, replayed.Select(each => each.Payload));
        await inbox.NextAsync<WriteMessagesSuccessful>();
    }

    [Fact]
    public async Task Deleted_events_are_not_replayed()
    {
        var writer = await Writer.WithAsync(_system, _id, Events.Numbered(5));

        await writer.DeleteAsync(3);
        await writer.DeleteAsync(2);

        Assert.Equal(["event 4", "event 5"], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task The_highest_number_outlasts_the_deletion_of_everything()
    {
        await Writer.WithAsync(_system, _id, Events.Numbered(5));

        await DeleteAsync(long.MaxValue);

        var restarted = await Writer.StartAsync(_system, _id);
        Assert.Empty(restarted.Replayed);
        Assert.Equal(6, await restarted.PersistAsync("new"));
        Assert.Equal(["new"], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task A_deletion_for_an_unknown_id_does_not_hide_later_events()
    {
        await DeleteAsync(9);

        Assert.Equal(1, await (await Writer.StartAsync(_system, _id)).PersistAsync("first"));
        Assert.Equal(["first"], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task An_actor_continues_after_a_snapshot_with_a_higher_number_than_the_journal()
    {
        await Writer.WithAsync(_system, _id, Events.Numbered(3));
        var save = new SaveSnapshot(new SnapshotMetadata(_id, 10, DateTime.UtcNow), "state");
        await _system.SnapshotStore().Ask<SaveSnapshotSuccess>(save, Eventually.Timeout);

        Assert.Equal(11, await (await Writer.StartAsync(_system, _id)).PersistAsync("eleven"));

        Assert.Equal(["eleven"], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task Adapters_apply_and_a_replay_has_no_tags()
    {
        await Writer.WithAsync(_system, _id, new Labeled("tagged", ["a", "b"]), new Bundle([]), new Bundle(["x", "y"]), new Note("own"));

        Assert.Equal(["tagged", "x", "y", new Note("own")], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task An_event_gets_the_time_of_its_write()
    {
        var before = DateTime.UtcNow.AddSeconds(-1);
        await Writer.WithAsync(_system, _id, "one");

        Assert.InRange(Assert.Single((await ReplayAsync()).Events).Timestamp, before.Ticks, DateTime.UtcNow.AddSeconds(1).Ticks);
    }

    [Fact]
    public async Task An_actor_reference_survives()
    {
        var actor = new Inbox(_system).Actor;
        await Writer.WithAsync(_system, _id, new Pointer(actor));

        Assert.Equal([new Pointer(actor)], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task An_event_that_cannot_be_read_fails_the_recovery()
    {
        await Writer.WithAsync(_system, _id, "one", new Note("unreadable"), "three");

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Writer.StartAsync(_system, _id));

        Assert.Contains("This note cannot be read.", $"{failure}");
    }

    private async Task DeleteAsync(long to)
    {
        var inbox = new Inbox(_system);
        _system.Journal().Tell(new DeleteMessagesTo(_id, to, inbox.Actor));
        await inbox.NextAsync<DeleteMessagesSuccess>();
    }

    private async Task<(List<IPersistentRepresentation> Events, long Highest)> ReplayAsync(
        long from = 1, long to = long.MaxValue, long max = long.MaxValue)
    {
        var inbox = new Inbox(_system);
        _system.Journal().Tell(new ReplayMessages(from, to, max, _id, inbox.Actor));
        List<IPersistentRepresentation> events = [];
        while (true)
        {
            var message = await inbox.NextAsync();
            if (message is not ReplayedMessage replayed)
            {
                return (events, Assert.IsType<RecoverySuccess>(message).HighestSequenceNr);
            }

            events.Add(replayed.Persistent);
        }
    }
}

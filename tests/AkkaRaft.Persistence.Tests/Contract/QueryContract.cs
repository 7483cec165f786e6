using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Persistence.Tests.Harness;

namespace AkkaRaft.Persistence.Tests.Contract;

/// <summary>What Akka.Persistence.Query requires of a read journal.</summary>
[Trait("Lane", "ci")]
public abstract class QueryContract(PluginHost host)
{
    private readonly ActorSystem _system = host.System;
    private readonly string _id = Events.NewId();
    private readonly string _other = Events.NewId();
    private readonly string _tag = Events.NewId();

    [Fact]
    public async Task Current_ids_are_listed_once_each()
    {
        await Writer.WithAsync(_system, _id, "one", "two");
        await Writer.WithAsync(_system, _other, "one");

        var ids = await Query<ICurrentPersistenceIdsQuery>().CurrentPersistenceIds().ToListAsync(_system);

        Assert.Single(ids, _id);
        Assert.Single(ids, _other);
    }

    [Fact]
    public async Task Live_ids_include_a_new_one_and_repeat_none()
    {
        var writer = await Writer.WithAsync(_system, _id, "one");
        var ids = Query<IPersistenceIdsQuery>().PersistenceIds().Where(id => id == _id || id == _other).Take(2).Open(_system);
        Assert.Equal(_id, await ids.NextAsync());

        await writer.PersistAsync("two");
        await Writer.WithAsync(_system, _other, "one");

        Assert.Equal([_other], await ids.RestAsync());
    }

    [Theory]
    [InlineData(0, long.MaxValue, "2 3 4")]
    [InlineData(3, long.MaxValue, "3 4")]
    [InlineData(2, 3, "2 3")]
    [InlineData(3, 2, "")]
    [InlineData(0, 0, "")]
    [InlineData(5, long.MaxValue, "")]
    public async Task Current_events_of_an_id_keep_to_their_bounds_and_lack_deleted_ones(long from, long to, string expected)
    {
        var writer = await Writer.WithAsync(_system, _id, Events.Numbered(4));
        await writer.DeleteAsync(1);

        var events = await Query<ICurrentEventsByPersistenceIdQuery>().CurrentEventsByPersistenceId(_id, from, to).ToListAsync(_system);

        Assert.Equal(expected, string.Join(' ', events.Select(each => each.SequenceNr)));
        Assert.All(events, each => Assert.Equal((_id, $"event {each.SequenceNr}"), (each.PersistenceId, each.Event)));
    }

    [Fact]
    public async Task Live_events_of_an_id_wait_for_new_ones_and_complete_at_their_bound()
    {
        var events = Query<IEventsByPersistenceIdQuery>().EventsByPersistenceId(_id, 0, 3).Select(each => each.Event).Open(_system);
        var writer = await Writer.WithAsync(_system, _id, "one");
        Assert.Equal("one", await events.NextAsync());

        await writer.PersistEachAsync("two", "three", "four");

        Assert.Equal(["two", "three"], await events.RestAsync());
    }

    [Fact]
    public async Task Events_by_tag_come_in_the_order_of_their_writes_with_all_their_fields()
    {
        var writer = await Writer.WithAsync(_system, _id, new Labeled("one", [_tag, "second"]), new Labeled("no", [$"{_tag}x"]), "none");
        await Writer.WithAsync(_system, _other, Tagged("two"));
        await writer.PersistAsync(Tagged("three"));

        var events = await CurrentByTagAsync(Offset.NoOffset());

        var fields = events.Select(each => (each.PersistenceId, each.SequenceNr, each.Event));
        Assert.Equal([(_id, 1, "one"), (_other, 1, "two"), (_id, 4, "three")], fields);
        Assert.Equal(events.Select(each => each.Offset).Order().Distinct(), events.Select(each => each.Offset));
        Assert.Equivalent(new[] { _tag, "second" }, events[0].Tags, strict: true);
        Assert.All(events, each => Assert.NotEqual(0, each.Timestamp));
    }

    [Fact]
    public async Task An_offset_is_exclusive_and_deleted_events_are_left_out()
    {
        var writer = await Writer.WithAsync(_system, _id, Tagged("one"), Tagged("two"), Tagged("three"));
        var events = await CurrentByTagAsync(Offset.NoOffset());

        Assert.Equal(["two", "three"], (await CurrentByTagAsync(events[0].Offset)).Select(each => each.Event));
        Assert.Empty(await CurrentByTagAsync(events[2].Offset));
        await writer.DeleteAsync(2);
        Assert.Equal(["three"], (await CurrentByTagAsync(Offset.NoOffset())).Select(each => each.Event));
    }

    [Theory]
    [InlineData(1, "three")]
    [InlineData(2, "two three")]
    [InlineData(9, "one two three")]
    public async Task A_query_can_begin_some_events_before_the_end(int count, string expected)
    {
        await Writer.WithAsync(_system, _id, Tagged("one"), "other", Tagged("two"), Tagged("three"), "other");

        Assert.Equal(expected, string.Join(' ', (await CurrentByTagAsync(Offset.FromEnd(count))).Select(each => each.Event)));
    }

    [Fact]
    public async Task A_current_query_delivers_several_pages_on_demand_and_completes()
    {
        var texts = Events.Numbered(1_200);
        await Writer.WithAsync(_system, _id, [.. texts.Select(text => Tagged((string)text))]);

        var events = Query<ICurrentEventsByTagQuery>().CurrentEventsByTag(_tag, Offset.NoOffset()).Select(e => e.Event).Open(_system);

        Assert.Equal(texts, await events.RestAsync());
    }

    [Fact]
    public async Task Live_events_by_tag_continue_after_an_offset()
    {
        var writer = await Writer.WithAsync(_system, _id, Tagged("one"), Tagged("two"));
        var first = (await CurrentByTagAsync(Offset.NoOffset()))[0];
        var events = Query<IEventsByTagQuery>().EventsByTag(_tag, first.Offset).Select(each => each.Event).Take(2).Open(_system);
        Assert.Equal("two", await events.NextAsync());

        await writer.PersistEachAsync("other", Tagged("three"));

        Assert.Equal(["three"], await events.RestAsync());
    }

    [Fact]
    public async Task All_events_are_read_after_an_offset_both_current_and_live()
    {
        var writer = await Writer.WithAsync(_system, _id, Tagged("start"), "one", "two");
        var start = Assert.Single(await CurrentByTagAsync(Offset.NoOffset())).Offset;
        await Writer.WithAsync(_system, _other, "three");
        await writer.DeleteAsync(2);

        Assert.Equal(["two", "three"], await Query<ICurrentAllEventsQuery>().CurrentAllEvents(start).EventsAsync(_system));
        Assert.Equal(["three"], await Query<ICurrentAllEventsQuery>().CurrentAllEvents(Offset.FromEnd(1)).EventsAsync(_system));

        var live = Query<IAllEventsQuery>().AllEvents(start).Select(each => each.Event).Take(3).Open(_system);
        Assert.Equal("two", await live.NextAsync());
        await writer.PersistAsync("four");
        Assert.Equal(["three", "four"], await live.RestAsync());
    }

    [Fact]
    public async Task One_source_can_be_run_twice()
    {
        await Writer.WithAsync(_system, _id, Tagged("one"));
        var source = Query<ICurrentEventsByTagQuery>().CurrentEventsByTag(_tag, Offset.NoOffset());

        Assert.Equal(["one"], await source.EventsAsync(_system));
        Assert.Equal(["one"], await source.EventsAsync(_system));
    }

    [Fact]
    public async Task A_current_query_completes_without_demand_beyond_its_last_event()
    {
        await Writer.WithAsync(_system, _id, new Labeled("one", [_tag]));

        await Query<ICurrentEventsByPersistenceIdQuery>().CurrentEventsByPersistenceId(_id, 0, 9).CompletesAfterAsync(1, _system);
        await Query<ICurrentEventsByTagQuery>().CurrentEventsByTag(_tag, Offset.NoOffset()).CompletesAfterAsync(1, _system);
    }

    private T Query<T>()
        where T : IReadJournal => _system.ReadJournalFor<T>(host.ReadJournal);

    private Labeled Tagged(string text) => new(text, [_tag]);

    private Task<List<EventEnvelope>> CurrentByTagAsync(Offset offset) =>
        Query<ICurrentEventsByTagQuery>().CurrentEventsByTag(_tag, offset).ToListAsync(_system);
}

using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Contract;

/// <summary>A second set of sections has data of its own.</summary>
[Trait("Lane", "ci")]
public abstract class NamespaceContract(PluginHost host)
{
    private readonly ActorSystem _system = host.System;
    private readonly string _id = Events.NewId();

    [Fact]
    public async Task A_second_journal_neither_reads_nor_deletes_the_events_of_the_first()
    {
        await Writer.WithAsync(_system, _id, "one", "two");

        var second = await Writer.StartAsync(_system, _id, host.Second);
        Assert.Empty(second.Replayed);
        Assert.Equal(3, await second.PersistEachAsync("a", "b", "c"));
        await second.DeleteAsync(2);

        Assert.Equal(["one", "two"], await Writer.RecoverAsync(_system, _id));
        Assert.Equal(["c"], (await Writer.StartAsync(_system, _id, host.Second)).Replayed);
    }

    [Fact]
    public async Task A_second_snapshot_store_neither_offers_nor_deletes_the_snapshots_of_the_first()
    {
        var first = await Writer.WithAsync(_system, _id, "one");
        await first.SaveAsync("first");
        var second = await Writer.StartAsync(_system, _id, host.Second);
        Assert.Null(second.Offered);
        await second.PersistAsync("a");
        await second.SaveAsync("second");

        await _system.SnapshotStore().Ask(new DeleteSnapshots(_id, SnapshotSelectionCriteria.Latest), Eventually.Timeout);

        Assert.Equal("second", (await Writer.StartAsync(_system, _id, host.Second)).Offered?.Snapshot);
    }

    [Fact]
    public async Task Queries_find_only_the_ids_tags_and_events_of_their_journal()
    {
        await Writer.WithAsync(_system, _id, new Labeled("first", [_id]));
        var second = await Writer.StartAsync(_system, $"second {_id}", host.Second);
        await second.PersistAsync(new Akka.Persistence.Journal.Tagged("second", [_id]));

        var tagged = await OfSecond<ICurrentEventsByTagQuery>().CurrentEventsByTag(_id, Offset.NoOffset()).EventsAsync(_system);
        var all = await OfSecond<ICurrentAllEventsQuery>().CurrentAllEvents(Offset.NoOffset()).ToListAsync(_system);
        var ids = await OfSecond<ICurrentPersistenceIdsQuery>().CurrentPersistenceIds().ToListAsync(_system);

        Assert.Equal(["second"], tagged);
        Assert.Equal(["second"], all.Where(each => each.PersistenceId.EndsWith(_id)).Select(each => each.Event));
        Assert.Equal([$"second {_id}"], ids.Where(id => id.EndsWith(_id)));
    }

    private T OfSecond<T>()
        where T : IReadJournal => _system.ReadJournalFor<T>($"akka.persistence.query.journal.{host.Second}");
}

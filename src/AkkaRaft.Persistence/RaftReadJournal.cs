using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Plugins;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence;

/// <summary>
/// The queries of Akka.Persistence.Query. Each reads a page when it has emitted the last one, and applies the journal's event adapters.
/// </summary>
/// <remarks>
/// <para>Offsets are <see cref="Sequence"/>s, and are exclusive. A new event always has a higher offset than all before it, so a reader
/// never misses one. Offsets have gaps. <see cref="FromEnd"/> works too.</para>
/// <para>A current query ends with the events that existed at its first read. It fails with <see cref="QueryFailedException"/> if there is
/// no leader within the client's timeout. A live query polls each <c>refresh-interval</c>, and waits through any outage.</para>
/// </remarks>
public sealed class RaftReadJournal
    : IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery,
        IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    /// <summary>The id of the plugin, for <see cref="PersistenceQuery.ReadJournalFor{TJournal}"/>.</summary>
    public const string Identifier = "akka.persistence.query.journal.raft";

    private readonly StoreClient _store;
    private readonly Payloads _payloads;
    private readonly TimeSpan _refreshInterval;

    /// <summary>
    /// Asking for these starts the journal's actor, which waits until that call returns. A spec waits for each actor that it starts, so a
    /// stream asks, and not the spec's own thread.
    /// </summary>
    private readonly Lazy<EventAdapters> _adapters;

    /// <remarks><see cref="RaftReadJournalProvider.GetReadJournal"/> calls this, once for each section.</remarks>
    internal RaftReadJournal(ActorSystem system, Config config)
    {
        var journalId = config.GetString("write-plugin");
        _store = RaftPersistence.Get(system).For(journalId).Queries;
        _payloads = new Payloads(system);
        _adapters = new(() => Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(journalId));
        _refreshInterval = config.GetTimeSpan("refresh-interval");
    }

    /// <summary>Emits each persistence id once, and then the new ones. An id stays when its events are deleted.</summary>
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <summary>Emits each persistence id once. An id stays when its events are deleted.</summary>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <summary>Emits the events of one id, and then the new ones. Both numbers are inclusive. It fails if the store is restored.</summary>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr, isLive: true);

    /// <summary>Emits the events of one id. Both numbers are inclusive.</summary>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr, isLive: false);

    /// <summary>Emits the events with a tag after an offset, and then the new ones.</summary>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) => ByStream(StreamOf(tag), offset, isLive: true);

    /// <summary>Emits the events with a tag after an offset.</summary>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) => ByStream(StreamOf(tag), offset, isLive: false);

    /// <summary>Emits all events after an offset, and then the new ones.</summary>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset offset) => ByStream(Streams.AllEvents, offset, isLive: true);

    /// <summary>Emits all events after an offset.</summary>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) => ByStream(Streams.AllEvents, offset, isLive: false);

    private static string StreamOf(string tag)
    {
        ArgumentNullException.ThrowIfNull(tag);
        return StoreLimits.WhyInvalidTag(tag) is { } why
            ? throw new ArgumentException($"No event can have this tag: {why}.", nameof(tag))
            : Streams.OfTag(tag);
    }

    private Source<string, NotUsed> Ids(bool isLive) => Read<string>(
        _ => Task.FromResult(PageReader.OfStream(_store, Streams.PersistenceIds, after: 0, isLive)),
        listed => [listed.PersistenceId],
        isLive);

    private Source<EventEnvelope, NotUsed> ById(string persistenceId, long from, long to, bool isLive)
    {
        ArgumentNullException.ThrowIfNull(persistenceId);
        StoreClient.CheckId(persistenceId);
        return Read(_ => Task.FromResult(PageReader.OfId(_store, persistenceId, from, to, isLive: isLive)), Adapt, isLive);
    }

    private Source<EventEnvelope, NotUsed> ByStream(string stream, Offset? offset, bool isLive)
    {
        if (offset is not (null or NoOffset or Sequence or FromEnd))
        {
            throw new ArgumentException($"{offset.GetType().Name} is not supported. Use Sequence, FromEnd or NoOffset.", nameof(offset));
        }

        return Read(OpenAsync, Adapt, isLive);

        async Task<PageReader> OpenAsync(CancellationToken end)
        {
            var after = offset switch
            {
                Sequence sequence => sequence.Value,
                FromEnd last => await PageReader.OffsetFromEndAsync(_store, stream, last.Count, end).ConfigureAwait(false),
                _ => 0,
            };
            return PageReader.OfStream(_store, stream, after, isLive);
        }
    }

    private Source<T, NotUsed> Read<T>(
        Func<CancellationToken, Task<PageReader>> open, Func<Proto.Event, IEnumerable<T>> decode, bool isLive) => Source.FromGraph(
        new QuerySource<T> { Store = _store, Open = open, Decode = decode, IsLive = isLive, RefreshInterval = _refreshInterval });

    /// <summary>An adapter can drop an event, or split it into several. Those have the same offset.</summary>
    private IEnumerable<EventEnvelope> Adapt(Proto.Event stored)
    {
        var persistent = _payloads.Deserialize(stored);
        var adapted = _adapters.Value.Get(persistent.Payload.GetType()).FromJournal(persistent.Payload, persistent.Manifest);
        return adapted.Events.Select(@event => new EventEnvelope(
            new Sequence(stored.Offset), stored.PersistenceId, stored.SequenceNr, @event, stored.Timestamp, [.. stored.Tags]));
    }
}

using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Akka.Util;
using AkkaRaft.Core;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Plugins;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence;

/// <summary>
/// The queries of Akka.Persistence.Query. Each reads a page when there is demand, and applies the journal's event adapters.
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
    private readonly EventAdapters _adapters;
    private readonly TimeSpan _refreshInterval;

    /// <remarks><see cref="RaftReadJournalProvider.GetReadJournal"/> calls this, once for each section.</remarks>
    internal RaftReadJournal(ActorSystem system, Config config)
    {
        var journalId = config.GetString("write-plugin");
        _store = RaftPersistence.Get(system).For(journalId).Queries;
        _payloads = new Payloads(system);
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(journalId);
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

    private Source<string, NotUsed> Ids(bool isLive) =>
        Read(() => Task.FromResult(PageReader.OfStream(_store, Streams.PersistenceIds, after: 0, isLive)), isLive)
            .Select(listed => listed.PersistenceId);

    private Source<EventEnvelope, NotUsed> ById(string persistenceId, long from, long to, bool isLive)
    {
        ArgumentNullException.ThrowIfNull(persistenceId);
        StoreClient.CheckId(persistenceId);
        return Read(() => Task.FromResult(PageReader.OfId(_store, persistenceId, from, to, isLive: isLive)), isLive).SelectMany(Adapt);
    }

    private Source<EventEnvelope, NotUsed> ByStream(string stream, Offset? offset, bool isLive)
    {
        if (offset is not (null or NoOffset or Sequence or FromEnd))
        {
            throw new ArgumentException($"{offset.GetType().Name} is not supported. Use Sequence, FromEnd or NoOffset.", nameof(offset));
        }

        return Read(OpenAsync, isLive).SelectMany(Adapt);

        async Task<PageReader> OpenAsync()
        {
            var after = offset switch
            {
                Sequence sequence => sequence.Value,
                FromEnd last => await PageReader.OffsetFromEndAsync(_store, stream, last.Count).ConfigureAwait(false),
                _ => 0,
            };
            return PageReader.OfStream(_store, stream, after, isLive);
        }
    }

    /// <summary>The one source behind all queries. Each run of it opens a reader of its own.</summary>
    /// <remarks><c>UnfoldAsync</c> wraps a failure, and the application's handlers would not recognize it.</remarks>
    private Source<Proto.Event, NotUsed> Read(Func<Task<PageReader>> open, bool isLive) =>
        Source.Setup((_, _) => Pages(open, isLive))
            .MapMaterializedValue(_ => NotUsed.Instance)
            .SelectError(failure => failure is AggregateException { InnerException: { } cause } ? cause : failure)
            .SelectMany(page => page);

    /// <summary>Cancels its last query when it ends. Under overload, the queries of abandoned streams would take the capacity.</summary>
    private Source<IReadOnlyList<Proto.Event>, Task> Pages(Func<Task<PageReader>> open, bool isLive)
    {
        var end = new CancellationTokenSource();
        return Source.UnfoldAsync((PageReader?)null, reader => NextAsync(reader, open, isLive, end.Token))
            .WatchTermination((_, ended) => ended.ContinueWith(_ => end.Cancel(), TaskScheduler.Default));
    }

    /// <summary>Reads one page. It is empty if the query has to be repeated.</summary>
    private async Task<Option<(PageReader?, IReadOnlyList<Proto.Event>)>> NextAsync(
        PageReader? reader, Func<Task<PageReader>> open, bool isLive, CancellationToken end)
    {
        if (reader is { IsDone: true })
        {
            return Option<(PageReader?, IReadOnlyList<Proto.Event>)>.None;
        }

        if (reader is { HasCaughtUp: true })
        {
            await Task.Delay(_refreshInterval, end).ConfigureAwait(false);
        }

        IReadOnlyList<Proto.Event> events = [];
        try
        {
            reader ??= await open().ConfigureAwait(false);
            events = await reader.NextAsync(end).ConfigureAwait(false);
        }
        catch (QueryFailedException failure) when (failure.Reason == RejectionReason.Overloaded)
        {
            // A stream has no deadline, so even a current query waits for its turn.
            await Task.Delay(_refreshInterval, end).ConfigureAwait(false);
        }
        catch (QueryFailedException failure) when (isLive && !failure.IsFinal)
        {
            // The client logs what it is waiting for. The delay is for a leader that is ready, but rejects this query.
            await _store.Raft.WhenReadyAsync(end).ConfigureAwait(false);
            await Task.Delay(_refreshInterval, end).ConfigureAwait(false);
        }

        return (reader, events);
    }

    /// <summary>An adapter can drop an event, or split it into several. Those have the same offset.</summary>
    private IEnumerable<EventEnvelope> Adapt(Proto.Event stored)
    {
        var persistent = _payloads.Deserialize(stored);
        var adapted = _adapters.Get(persistent.Payload.GetType()).FromJournal(persistent.Payload, persistent.Manifest);
        return adapted.Events.Select(@event => new EventEnvelope(
            new Sequence(stored.Offset), stored.PersistenceId, stored.SequenceNr, @event, stored.Timestamp, [.. stored.Tags]));
    }
}

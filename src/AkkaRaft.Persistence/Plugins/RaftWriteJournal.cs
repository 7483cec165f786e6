using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>The journal plugin. A failure stops the actor that has written. After a rejection, that actor continues.</summary>
internal sealed class RaftWriteJournal : AsyncWriteJournal
{
    private readonly ActorSystem _system = Context.System;
    private readonly IdQueue _calls = new();
    private readonly Payloads _payloads;

    /// <summary>Akka names a plugin's actor after its section.</summary>
    private readonly string _pluginId = Context.Self.Path.Name;

    /// <remarks>If this threw, the plugin would stay dead, and actors would see only timeouts. So it does not create the client.</remarks>
    public RaftWriteJournal(Config config) => _payloads = new Payloads(_system, config.GetString("serializer"));

    private NamespaceClient Client => field ??= RaftPersistence.Get(_system).For(_pluginId);

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        var store = Client.Store;
        var reading = _calls.RunAsync(persistenceId, () => store.HighestOfAsync(persistenceId, cancellationToken));
        var highest = await reading.ConfigureAwait(false);
        if (highest <= fromSequenceNr)
        {
            // Akka will not ask for a replay.
            store.Deletions.Take(persistenceId);
        }

        return highest;
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var store = Client.Store;
        var reader = PageReader.OfId(store, persistenceId, fromSequenceNr, toSequenceNr, max);
        reader.DeletedAtSelection = store.Deletions.Take(persistenceId);
        while (!reader.IsDone)
        {
            var events = await reader.NextAsync(CancellationToken.None).ConfigureAwait(false);

            // Akka would accept a replay with a hole in it.
            if (reader.WasOvertaken)
            {
                throw new InvalidOperationException($"Events of '{persistenceId}' were deleted during its recovery. Start it again.");
            }

            foreach (var stored in events)
            {
                recoveryCallback(_payloads.Deserialize(stored));
            }
        }
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        PluginHealth.CheckAsync(_system, _pluginId, cancellationToken);

    protected override async Task<IImmutableList<Exception?>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var client = Client;
        List<Proto.Write> writes = [];
        List<Exception?> rejections = [];
        foreach (var atomic in messages)
        {
            writes.Add(WriteOf(atomic, client.Store, out var rejection));
            rejections.Add(rejection);
        }

        // An actor sends only its own id.
        var calls =
            from write in writes
            group write by write.PersistenceId into ofId
            select _calls.RunAsync(ofId.Key, () => SendAsync(ofId, client, cancellationToken));
        await Task.WhenAll(calls).ConfigureAwait(false);
        return [.. rejections];
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        var delete = new Proto.DeleteEvents { PersistenceId = persistenceId, To = toSequenceNr };
        return _calls.RunAsync(persistenceId, () => Client.Store.ProposeAsync(new Proto.Command { DeleteEvents = delete }));
    }

    /// <summary>Sends writes one by one, and stops at a failure: the next one could continue another writer's events.</summary>
    private static async Task SendAsync(IEnumerable<Proto.Write> writes, NamespaceClient client, CancellationToken cancellation)
    {
        foreach (var write in Combine(writes))
        {
            cancellation.ThrowIfCancellationRequested();
            await client.Writes.WriteAsync(write).ConfigureAwait(false);
        }
    }

    /// <summary>Combines consecutive writes of one id, up to a batch. <c>PersistAsync</c> can bring thousands in one call.</summary>
    private static List<Proto.Write> Combine(IEnumerable<Proto.Write> writes)
    {
        List<Proto.Write> combined = [];
        long bytes = 0;
        foreach (var write in writes)
        {
            var added = StoreLimits.StoredBytesOf(write);
            var hasRoom = bytes + added <= StoreLimits.PageBytes;
            if (hasRoom && combined is [.., var last] && last.Last + 1 == write.First && last.Writer == write.Writer)
            {
                last.Events.AddRange(write.Events);
                last.Last = write.Last;
                bytes += added;
            }
            else
            {
                combined.Add(write);
                bytes = added;
            }
        }

        return combined;
    }

    /// <summary>Serializes an atomic write. A rejected one has no events, but is sent too, because Akka has used its numbers.</summary>
    private Proto.Write WriteOf(AtomicWrite atomic, StoreClient store, out Exception? rejection)
    {
        var events = (IImmutableList<IPersistentRepresentation>)atomic.Payload;
        var write = new Proto.Write
        {
            PersistenceId = atomic.PersistenceId,
            Writer = events[0].WriterGuid ?? "",
            First = atomic.LowestSequenceNr,
            Last = atomic.HighestSequenceNr,
        };
        ThrowIfInvalid(write, store);
        try
        {
            write.Events.AddRange(events.Select(EventOf));
            ThrowIfInvalid(write, store);
            rejection = null;
        }
        catch (Exception cause)
        {
            // The application's serializer can throw anything.
            write.Events.Clear();
            rejection = cause;
        }

        return write;
    }

    private static void ThrowIfInvalid(Proto.Write write, StoreClient store)
    {
        if ((store.WhyTooLarge(write.CalculateSize()) ?? StoreLimits.WhyInvalid(write)) is { } why)
        {
            throw new ArgumentException($"The write of '{write.PersistenceId}' at number {write.First} cannot be stored: {why}.");
        }
    }

    private Proto.Event EventOf(IPersistentRepresentation persistent)
    {
        var @event = new Proto.Event { SequenceNr = persistent.SequenceNr, AdapterManifest = persistent.Manifest ?? "" };
        var payload = persistent.Payload;
        if (payload is Tagged tagged)
        {
            @event.Tags.AddRange(tagged.Tags.Order(StringComparer.Ordinal));
            payload = tagged.Payload;
        }

        @event.Payload = _payloads.Serialize(payload);
        return @event;
    }
}

using System.Collections.Concurrent;
using System.Text.Json;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Subjects;

/// <summary>
/// Hosts with the store of AkkaRaft.Persistence, and an application with persistent actors. Each read is a recovery. If a register's actor
/// is busy, a write starts a second one with the same id, as Sharding does in a split brain.
/// </summary>
internal sealed class PersistenceSubject(Cluster cluster) : SingleGroupSubject(cluster)
{
    private const int SerializerId = 4711;
    private const int MaxIdleActors = 16;

    private readonly ConcurrentDictionary<string, Incarnation> _idle = new();

    /// <summary>The last sequence number that the subscriber got of each register. Its actors delete no later events.</summary>
    private readonly ConcurrentDictionary<string, long> _followed = new();

    protected override RaftClient Client => RaftPersistence.Get(System).Client;

    protected override string[] Selection => ["--name", RaftPersistence.Name];

    /// <summary>One live query runs from the beginning to the end, through all faults.</summary>
    public override async Task FollowAsync(Action<string, Content> onChange, CancellationToken stop)
    {
        var events = System.ReadJournalFor<RaftReadJournal>(RaftReadJournal.Identifier).EventsByTag(RegisterActor.Tag, Offset.NoOffset());
        await foreach (var envelope in events.RunAsAsyncEnumerable(System.Materializer()).WithCancellation(stop))
        {
            var last = _followed.GetValueOrDefault(envelope.PersistenceId);

            // A rejected write leaves a gap in the numbers. The versions show whether a change is missing.
            if (envelope.SequenceNr <= last)
            {
                throw new SoakFailure($"The query delivered event {envelope.SequenceNr} of {envelope.PersistenceId} after event {last}.");
            }

            if (envelope.Event is Stored { IsChange: true } stored)
            {
                onChange(envelope.PersistenceId, stored.Content);
            }

            _followed[envelope.PersistenceId] = envelope.SequenceNr;
        }

        stop.ThrowIfCancellationRequested();
        throw new SoakFailure("The live query has ended.");
    }

    /// <summary>Starts another reader, which gives up if its first page does not come in time.</summary>
    public override async Task<bool> SendCostlyAsync(int number)
    {
        var events = System.ReadJournalFor<RaftReadJournal>(RaftReadJournal.Identifier).EventsByTag(RegisterActor.Tag, Offset.NoOffset());
        var first = events.TakeWithin(TimeSpan.FromSeconds(5)).RunWith(Sink.FirstOrDefault<EventEnvelope>(), System.Materializer());
        return await first is not null;
    }

    protected override void Configure(AkkaConfigurationBuilder akka) => akka
        .WithRaftSerializer<Stored>(SerializerId, Serialize, bytes => JsonSerializer.Deserialize<Stored>(bytes)!)
        .WithRaftPersistenceClient(AddContacts);

    protected override async Task<Reply> ExecuteAsync(Request request)
    {
        var isRead = request.Kind == RequestKind.Read;
        var incarnation = !isRead && _idle.TryRemove(request.Key, out var idle) ? idle : Spawn(request.Key);
        var call = new RegisterActor.Call(request, Fails: request.NeedsFixes > Cluster.Build.Fixes);
        incarnation.Actor.Tell(call);
        await Task.WhenAny(call.Reply.Task, incarnation.Stopped);

        // An actor replies to the call that it is writing before it stops. So this one has written nothing.
        var reply = call.Reply.Task.IsCompleted ? await call.Reply.Task : new Reply(Outcome.Refused, Reason: await incarnation.Stopped);
        if (isRead || reply.Outcome != Outcome.Answered || !_idle.TryAdd(request.Key, incarnation))
        {
            System.Stop(incarnation.Actor);
        }

        if (_idle.Count > MaxIdleActors && _idle.Keys.Min(StringComparer.Ordinal) is { } oldest && _idle.TryRemove(oldest, out var unused))
        {
            System.Stop(unused.Actor);
        }

        return reply;
    }

    private static byte[] Serialize(Stored stored) => stored.Content == Content.Spoiled
        ? throw new InvalidOperationException("This event cannot be serialized.")
        : JsonSerializer.SerializeToUtf8Bytes(stored);

    private Incarnation Spawn(string key)
    {
        var stopped = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        return new Incarnation(System.ActorOf(Props.Create(() => new RegisterActor(key, _followed, stopped))), stopped.Task);
    }

    /// <summary>One actor of a register, and why it has stopped.</summary>
    private sealed record Incarnation(IActorRef Actor, Task<string> Stopped);
}

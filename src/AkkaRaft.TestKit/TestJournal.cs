using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;

namespace AkkaRaft.TestKit;

/// <summary>
/// A journal plugin backed by a <see cref="JournalStore"/>, which survives server crashes. It handles the journal protocol directly,
/// because the signatures of Akka's base class differ between 1.5 releases.
/// </summary>
internal sealed class TestJournal : ReceiveActor
{
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentDictionary<string, JournalStore>> Stores = new();

    /// <summary>Creates the journal. Akka calls this constructor with the plugin's configuration section.</summary>
    public TestJournal(Config config)
    {
        var store = StoreOf(Context.System, config.GetString("store") ?? "");
        Receive<WriteMessages>(store.Write);
        Receive<ReplayMessages>(request =>
        {
            foreach (var record in store.Read(request.FromSequenceNr, request.ToSequenceNr).Take((int)Math.Min(request.Max, int.MaxValue)))
            {
                request.PersistentActor.Tell(new ReplayedMessage(record), ActorRefs.NoSender);
            }

            request.PersistentActor.Tell(new RecoverySuccess(store.HighestSequenceNr), ActorRefs.NoSender);
        });
        Receive<DeleteMessagesTo>(request =>
        {
            store.Trim(request.ToSequenceNr);
            request.PersistentActor.Tell(new DeleteMessagesSuccess(request.ToSequenceNr));
        });
    }

    internal static JournalStore StoreOf(ActorSystem system, string server) =>
        Stores.GetOrCreateValue(system).GetOrAdd(server, _ => new JournalStore(system, server));
}

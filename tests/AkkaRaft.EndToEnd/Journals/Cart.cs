using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>A persistent actor of the application, on the default journal.</summary>
internal static class Cart
{
    /// <summary>The settings of the application's own instance of Akka.Persistence.Sql.</summary>
    public static string JournalOn(string provider, string connectionString) =>
        $$"""
        akka.persistence.journal.plugin = "akka.persistence.journal.sql"
        akka.persistence.journal.sql {
          class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
          provider-name = "{{provider}}"
          connection-string = "{{connectionString}}"
        }
        """;

    /// <summary>Recovers the actor, persists more events, and returns how many it has then.</summary>
    public static async Task<int> AddAsync(ActorSystem system, int count)
    {
        var cart = system.ActorOf(Props.Create(() => new CartActor()));
        var events = await cart.Ask<int>(count, Eventually.Timeout);
        await cart.GracefulStop(Eventually.Timeout);
        return events;
    }

    private sealed class CartActor : ReceivePersistentActor
    {
        private int _events;

        public CartActor()
        {
            SnapshotPluginId = "akka-raft.no-snapshot-store";
            Recover<string>(_ => _events++);
            Command<int>(count =>
            {
                PersistAll(Enumerable.Repeat("an item", count), _ => _events++);
                DeferAsync(count, _ => Sender.Tell(_events));
            });
        }

        public override string PersistenceId => "cart";
    }
}

using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using AkkaRaft.Wire;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Fails the writes of other persistent actors that use the server's plugin, as they do if it is Akka's default journal. Otherwise they
/// would work until <see cref="SharedFileCheck"/> refuses the next start.
/// </summary>
internal sealed class RaftOnlyAdapter(ExtendedActorSystem system) : IWriteEventAdapter
{
    /// <summary>Binds the adapter to each event that has no more specific one.</summary>
    public static Config Binding =>
        $$"""
        {{RaftJournal.SqlPlugin}} {
          event-adapters.raft-only = "{{typeof(RaftOnlyAdapter).AssemblyQualifiedName}}"
          event-adapter-bindings { "System.Object" = raft-only }
        }
        """;

    public string Manifest(object evt) => "";

    public object ToJournal(object evt)
    {
        if (system.Serialization.FindSerializerFor(evt).Identifier is RaftMessageSerializer.Id or JournalRecord.RegionSerializerId)
        {
            return evt;
        }

        throw new RaftJournalException(
            $"An event of type {evt.GetType()} cannot be stored in the journal of a Raft server. Give the application's persistent actors"
            + " another plugin on another file, and select the server's plugin with akka-raft.journal-plugin-id.");
    }
}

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
        // A server's own records go to SerializingAdapter instead, so only those of a region get here.
        if (system.Serialization.FindSerializerFor(evt).Identifier == JournalRecord.RegionSerializerId)
        {
            return evt;
        }

        throw new RaftJournalException(
            $"An event of type {evt.GetType()} cannot be stored through this plugin, because a Raft server keeps its log there. Leave the"
            + " plugin and its file to the server, and set akka-raft.journal-plugin-id to this plugin. Give the application's persistent"
            + " actors a new plugin on a new file.");
    }
}

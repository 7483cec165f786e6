using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>Creates the read journal for <see cref="PersistenceQuery"/>.</summary>
internal sealed class RaftReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new RaftReadJournal(system, config);
}

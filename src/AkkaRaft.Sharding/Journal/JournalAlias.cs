using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;

namespace AkkaRaft.Sharding.Journal;

/// <summary>
/// A second plugin id for a journal. Akka.Persistence limits the recoveries per plugin id, so the actors that use this one never wait for
/// those of the other.
/// </summary>
/// <param name="config">The plugin's section. Its key <c>journal</c> names the other plugin.</param>
internal sealed class JournalAlias(Config config) : UntypedActor
{
    private readonly IActorRef _journal = Persistence.Instance.Apply(Context.System).JournalFor(config.GetString("journal"));

    protected override void OnReceive(object message) => _journal.Forward(message);
}

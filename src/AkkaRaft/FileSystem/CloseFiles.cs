using Akka;
using Akka.Actor;
using Akka.Persistence;

namespace AkkaRaft.FileSystem;

/// <summary>Asks one of our journal plugins to close a server's files until it needs them. It replies <see cref="Done"/>.</summary>
internal sealed record CloseFiles(string PersistenceId) : INoSerializationVerificationNeeded
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public Task SendAsync(ActorSystem system, string plugin) =>
        Persistence.Instance.Apply(system).JournalFor(plugin).Ask<Done>(this, Timeout);
}

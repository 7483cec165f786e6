using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaRaft.Server.Backups;

namespace AkkaRaft.Server.Inspection;

/// <summary>Opens a server's journal in an actor system of its own, without a Raft server.</summary>
internal sealed class OfflineJournal : IAsyncDisposable
{
    private static readonly Config Local =
        ConfigurationFactory.ParseString("akka { actor.provider = local, loggers = [], loglevel = OFF, stdout-loglevel = OFF }");

    private readonly ActorSystem _system;

    public OfflineJournal(Config config, IEnumerable<Setup> setups, string plugin, string serverId)
    {
        var bootstrap = BootstrapSetup.Create().WithConfig(Local.WithFallback(config));
        _system = ActorSystem.Create("journal", ActorSystemSetup.Create([bootstrap, .. setups]));
        Access = new JournalAccess(_system, serverId, plugin);
    }

    public JournalAccess Access { get; }

    public async ValueTask DisposeAsync()
    {
        await Access.DisposeAsync().ConfigureAwait(false);
        await _system.Terminate().ConfigureAwait(false);
    }
}

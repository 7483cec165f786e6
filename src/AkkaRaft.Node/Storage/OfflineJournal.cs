using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Server.Backups;

namespace AkkaRaft.Node.Storage;

/// <summary>Opens a node's journal in an actor system of its own, without a Raft server.</summary>
internal sealed class OfflineJournal : IAsyncDisposable
{
    private static readonly Config Local =
        ConfigurationFactory.ParseString("akka { actor.provider = local, loggers = [], loglevel = OFF, stdout-loglevel = OFF }");

    private readonly ActorSystem _system;
    private readonly JournalAccess _access;

    public OfflineJournal(Config config, string serverId)
    {
        _system = ActorSystem.Create("journal", SqliteJournal.SetupOf(Local.WithFallback(config)));
        _access = new JournalAccess(_system, serverId, NodeStorage.PluginOf(config));
    }

    /// <inheritdoc cref="JournalAccess.ReplayAsync" />
    public Task<long> ReplayAsync(Action<long, object> read) => _access.ReplayAsync(read);

    /// <inheritdoc cref="JournalAccess.WriteAsync" />
    public Task WriteAsync(object[] records) => _access.WriteAsync(records);

    public async ValueTask DisposeAsync()
    {
        await _access.DisposeAsync();
        await _system.Terminate();
    }
}

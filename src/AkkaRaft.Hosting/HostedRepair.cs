using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Remoting;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Repair;
using AkkaRaft.Settings;

namespace AkkaRaft.Hosting;

/// <summary>Runs a <see cref="DataRepair"/> inside a host, whose actor system keeps running.</summary>
internal sealed class HostedRepair : IServerRepair
{
    private readonly ActorSystem _system;
    private readonly RaftSettings _settings;
    private readonly RaftJournal _journal;
    private readonly DataRepair _repair;

    public HostedRepair(ActorSystem system, RaftSettings settings, RaftJournal journal, string directory)
    {
        _system = system;
        _settings = settings;
        _journal = journal;
        var log = Logging.GetLogger(system, typeof(HostedServer));
        var protocol = ((ExtendedActorSystem)system).Provider.DefaultAddress.Protocol;
        _repair = new DataRepair(settings, directory, journal.Files!, protocol, line => log.Warning("{Repair}", line))
        {
            Discovered = Discover,
        };
    }

    public DataDamagedException? KnownDamage { get; set; }

    private string ActorPath => NamedSettings.PathOf(_settings.Name);

    public Task<bool> IsPossibleAsync() => _repair.IsPossibleAsync();

    public async Task RunAsync(DataDamagedException damage, CancellationToken cancellation)
    {
        if (!await IsPossibleAsync().ConfigureAwait(false))
        {
            ExceptionDispatchInfo.Throw(damage);
        }

        using (var client = CreateClient())
        {
            await _repair.UntilOthersHaveDataAsync(damage, client, cancellation).ConfigureAwait(false);
        }

        await _journal.Files!.ClosePluginAsync(_system, _settings).ConfigureAwait(false);

        // A host that is stopping is about to unlock the directory.
        cancellation.ThrowIfCancellationRequested();
        _repair.SetAside(DateTimeOffset.UtcNow);
        _journal.Prepare(_system, _settings.ServerId);
    }

    private RaftClient CreateClient()
    {
        var settings = RaftClientSettings.From(_system.Settings.Config) with
        {
            ClusterId = _settings.ClusterId,
            Home = _settings.ServerId,
            Timeout = DataRepair.Patience,
            Session = false,
        };

        // Each request names its server, so the first contact point does not matter. With discovery there may be none yet.
        return RaftClient.Create(_system, settings, [$"{((ExtendedActorSystem)_system).Provider.DefaultAddress}{ActorPath}"]);
    }

    private IEnumerable<string> Discover() => _settings.Discovery == MemberDiscovery.Cluster
        ? KnownServers.NodesOf(_system, _settings.DiscoveryRole).Current().Select(node => $"{node.Address}{ActorPath}")
        : [];
}

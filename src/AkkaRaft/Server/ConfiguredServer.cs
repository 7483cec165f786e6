using Akka.Actor;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Runs the <see cref="StartSequence"/> of a server in a plain actor system. A restore or a recovery may come first.</summary>
#pragma warning disable CA1001 // The token's source lives as long as the actor system.
internal sealed class ConfiguredServer
#pragma warning restore CA1001
{
    private readonly ActorSystem _system;
    private readonly RaftJournal _journal;
    private readonly CancellationTokenSource _unlocking = new();
    private readonly StartSequence _sequence;
    private ServerRepair? _repair;
    private volatile IActorRef? _raft;

    public ConfiguredServer(ActorSystem system, RaftJournal journal)
    {
        _system = system;
        _journal = journal;
        _sequence = new StartSequence(Health, system.Settings.Config, _unlocking.Token);
    }

    public ServerHealth Health { get; } = new();

    /// <summary>Locks the directory and opens the journal, unless that has been done.</summary>
    public async Task<DataRepair> OpenAsync(RaftSettings settings, IStateMachine stateMachine)
    {
        var repair = Lock(settings, stateMachine);
        await _sequence.OpenAsync(repair).ConfigureAwait(false);
        return repair;
    }

    public Task<IActorRef> StartAsync(ServerSetup setup, Func<IStateMachine> stateMachine, string actorName)
    {
        var repair = Lock(setup.Settings, stateMachine());
        SystemLifetime.StopAtShutdown(_system, setup.Settings, () => _raft);
        return _sequence.RunAsync(repair, () =>
        {
            _raft = Raft.Start(_system, stateMachine, setup with { Repair = repair }, actorName);
            return Task.FromResult(_raft);
        });
    }

    private ServerRepair Lock(RaftSettings settings, IStateMachine stateMachine)
    {
        var config = _system.Settings.Config;
        var path = NodeJournal.DirectoryIn(config, settings.Name)!;
        var owner = DirectoryIdentity.Of(settings, StateFormats.Of(stateMachine));
        if (_raft is not null || _repair?.Data.Owner.IsSameOwner(owner) == false)
        {
            throw new RaftJournalException(
                $"The data directory {path} is in use by a server of this actor system. To start a server again, create a new system.");
        }

        if (PluginChecks.PluginOf(config, settings) is var plugin && plugin != _journal.Plugin)
        {
            throw new RaftConfigurationException(
                nameof(settings.JournalPluginId), $"'{plugin}'", $"the actor system was set up for {_journal.Plugin}. Select it in HOCON");
        }

        // Other nodes connect while this one opens its journal, and those connections must be known later.
        Associations.Of(_system);
        var repairs = NodeJournal.Repairs(config);
        return _repair ??= new ServerRepair(SystemLifetime.Lock(_system, path, _journal, owner, _unlocking), settings, repairs);
    }
}

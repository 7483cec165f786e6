using Akka;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.Server;

/// <summary>
/// Assembles a server, for <c>Raft.Start</c> and for a host: it locks the data directory, opens the journal, creates the actor, and stops
/// it with the actor system. A restore or a recovery may fill the journal before the start.
/// </summary>
/// <param name="system">The actor system in which the server runs.</param>
/// <param name="health">The server's health checks.</param>
/// <param name="journal">The journal. It is null in a test whose server has no data directory.</param>
/// <param name="path">The data directory, or null without a journal.</param>
internal sealed class ConfiguredServer(ActorSystem system, ServerHealth health, RaftJournal? journal, string? path)
{
    private const string StopPhase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;

    private ServerRepair? _repair;
    private volatile IActorRef? _raft;

    public ServerHealth Health => health;

    public StartSequence Sequence { get; } = new(system, health);

    /// <summary>Adds what the owner wants from its server, such as the hooks of the program's dashboard.</summary>
    public Func<ServerSetup, ServerSetup> Customize { get; set; } = setup => setup;

    /// <summary>Locks the directory and opens the journal, unless that has been done. Returns null without a directory.</summary>
    public async Task<DataRepair?> OpenAsync(RaftSettings settings, IStateMachine stateMachine)
    {
        if (journal is null)
        {
            return null;
        }

        // With another serializer in the place of ours, a healthy journal would look damaged.
        ConfiguredSerializers.RequireDistinctIds(system);
        var owner = DirectoryIdentity.Of(settings, StateFormats.Of(stateMachine));
        if (_raft is not null || _repair?.Data.Owner.IsSameOwner(owner) == false)
        {
            throw new RaftJournalException(
                $"The data directory {path} is in use by a server of this actor system. To start a server again, create a new system.");
        }

        if (PluginChecks.PluginOf(system.Settings.Config, settings) is var plugin && plugin != journal.Plugin)
        {
            throw new RaftConfigurationException(
                nameof(settings.JournalPluginId), $"'{plugin}'", $"the actor system was set up for {journal.Plugin}. Select it in HOCON");
        }

        _repair ??= new ServerRepair(Sequence.Lock(path!, journal, owner), settings);
        await Sequence.OpenAsync(_repair, migration => migration.OfServerAsync(settings)).ConfigureAwait(false);
        return _repair;
    }

    public async Task<IActorRef> StartAsync(RaftSettings settings, Func<IStateMachine> stateMachine, string actorName)
    {
        var repair = await OpenAsync(settings, stateMachine()).ConfigureAwait(false);
        var listed = new StateMachineList(settings.Name is { } name ? [new ListedStateMachine(name, $"/user/{actorName}")] : []);
        var setup = new ServerSetup(settings) { Repair = repair, StateMachines = listed };
        StopAtShutdown(settings, actorName);
        _raft = CreateActor(system, stateMachine, Customize(setup), actorName);
        Sequence.OnStarted(_raft);
        return _raft;
    }

    /// <summary>Checks the settings against the running system, and creates the server's supervisor. The TestKit calls only this.</summary>
    public static IActorRef CreateActor(ActorSystem system, Func<IStateMachine> stateMachine, ServerSetup setup, string name = "raft")
    {
        var settings = setup.Settings;
        Raft.Prepare(system);
        SettingsChecks.CheckStoredNames(settings);
        if (settings.Discovery == MemberDiscovery.Cluster)
        {
            var path = $"/user/{name}";
            var self = new RaftMember(settings.ServerId, RaftMember.AddressIn(((ExtendedActorSystem)system).Provider.DefaultAddress, path));
            settings = settings with { Members = [self, .. settings.Members.Where(member => member.Id != self.Id)] };
            var discovery = new ClusterDiscovery(settings, KnownServers.NodesOf(system, settings.DiscoveryRole), path);
            setup = setup with { Settings = settings, Discovery = discovery };
            BoundAddresses.RequireReachableBySeeds(system);
        }
        else
        {
            OwnAddress.Check(system, settings);
            BoundAddresses.RequireReachableBy(system, settings.Members.Select(member => member.Node));
        }

        Exposure.Of(system).Check();
        PluginChecks.CheckPackages(system, settings);
        setup = setup with { Certificates = [.. CertificateInUse.OfRemoting(system), .. setup.Certificates], Background = system.Tasks() };

        // Load the extension here: adding defaults to a system is not thread-safe, and several servers may start at once.
        Akka.Persistence.Persistence.Instance.Apply(system);
        var stateMachines = new StateMachineFactory(stateMachine, new PayloadCodec(system, settings.AllowJsonPayloads));
        stateMachines.Attached?.CheckSettings(system.Settings.Config);
        PrepareStateOnDisk(settings, stateMachines);
        var supervisor = system.ActorOf(RaftSupervisor.PropsOf(setup, stateMachines), name);
        ClientPermissions.Of(system).Open(supervisor);
        return supervisor;
    }

    private void StopAtShutdown(RaftSettings settings, string actorName)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        var timeout = shutdown.Timeout(StopPhase);

        // A stop transfers leadership and then finishes its writes. Each step may take twice its own limit.
        var longest = 2 * (settings.Protocol.ElectionTimeoutMax + settings.Protocol.MaxWriteStall);
        if (timeout < longest)
        {
            BoundedLog.For(system, typeof(ConfiguredServer)).Warning(
                "{0} is {1}, but the Raft server may need {2} to transfer leadership and to finish its writes",
                $"akka.coordinated-shutdown.phases.{StopPhase}.timeout",
                SettingsReader.ToText(timeout),
                SettingsReader.ToText(longest));
        }

        shutdown.AddTask(StopPhase, $"akka-{actorName}", async () =>
        {
            if (_raft is { } raft)
            {
                await Raft.StopAsync(raft).ConfigureAwait(false);
            }

            return Done.Instance;
        });
    }

    /// <summary>Loads the storage engine, if there is one, and refuses the settings with which it cannot work.</summary>
    private static void PrepareStateOnDisk(RaftSettings settings, StateMachineFactory stateMachines)
    {
        if (settings.StorageEngine is not { } engine)
        {
            return;
        }

        if (!stateMachines.UsesContext || stateMachines.Attached is not null)
        {
            throw new RaftConfigurationException(
                "UseStateOnDisk", "called", $"only tables can be on disk, and {stateMachines.Name} has none. Remove the call");
        }

        if (settings.SnapshotDirectory.Length == 0)
        {
            throw new RaftConfigurationException(
                "akka-raft.snapshot-directory", "empty", "UseStateOnDisk keeps the rows there. Choose a folder");
        }

        // The engine's longest path is that of a snapshot's file, so it would fail long after the start.
        const int maxLength = WindowsPath.MaxLength - SnapshotFolder.MaxRowsPathLength;
        if (OperatingSystem.IsWindows() && Path.GetFullPath(settings.SnapshotDirectory).Length > maxLength)
        {
            throw new RaftConfigurationException(
                "akka-raft.snapshot-directory", $"'{settings.SnapshotDirectory}'",
                $"on Windows, UseStateOnDisk needs a full path of at most {maxLength} characters. Choose a shorter one");
        }

        if (settings.StateMachineDispatcher == "akka.remote.default-remote-dispatcher")
        {
            throw new RaftConfigurationException(
                "akka-raft.state-machine-dispatcher", $"'{settings.StateMachineDispatcher}'",
                "with UseStateOnDisk the state machine waits for the disk, which would delay heartbeats. Remove the setting");
        }

        engine.Load();
    }
}

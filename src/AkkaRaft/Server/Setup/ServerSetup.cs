using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Identity;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>What a server gets from the code that starts it. The defaults are for a server with its own journal and connections.</summary>
internal sealed record ServerSetup(RaftSettings Settings)
{
    private MarkFile? _marks;

    /// <summary>The server's part in a region. Null for a single server.</summary>
    public IReplica? Replica { get; init; }

    public ServerHooks Hooks { get; init; } = ServerHooks.None;

    // Resources.

    /// <summary>The directory that the server has to itself, and its repair. Without it, a server with damaged data stays down.</summary>
    public DataRepair? Repair { get; init; }

    public DataDirectory? Data => Repair?.Data;

    /// <summary>Says whether the journal has cut off a write. A replica has its node's.</summary>
    public CutMark? Cut
    {
        get => field ?? Data?.Cut;
        init;
    }

    /// <summary>The server's <see cref="BackupMark"/>, if it has started with restored data and no history; otherwise null.</summary>
    public string? Backup { get; set; }

    /// <summary>The id of the storage that the server shares. If it is null, the server draws an id for its own journal.</summary>
    public long? Incarnation { get; init; }

    /// <summary>Runs the long work on a state: snapshots, restores, digests and checks.</summary>
    public TaskScheduler Background { get; init; } = TaskScheduler.Default;

    /// <summary>
    /// Where the server remembers how far it has applied. A server without a directory forgets its mark with the process.
    /// </summary>
    /// <remarks>The server opens the slot, and its state machine writes to it. Their threads may ask for it at the same moment.</remarks>
    public MarkSlot Mark
    {
        get => field ?? LazyInitializer.EnsureInitialized(ref field, CreateMark);
        init;
    }

    // Peers and clients.

    /// <summary>Finds the members' addresses through Akka.Cluster; null if the settings list them.</summary>
    public ClusterDiscovery? Discovery { get; init; }

    /// <summary>All state machines of the host, for clients that ask. It may be empty.</summary>
    public StateMachineList StateMachines { get; init; } = new([]);

    /// <summary>Creates a client of the server's group, for its event handlers and backups. By default, it uses the supervisor.</summary>
    public Func<OwnClient>? ClientFactory { get; init; }

    // Diagnostics.

    /// <summary>The level at which the server logs ordinary events, such as a change of its role.</summary>
    public LogLevel RoutineLogLevel { get; init; } = LogLevel.InfoLevel;

    /// <summary>The server's time series. Creating them publishes them, so the default waits until it is needed.</summary>
    public MetricSeries Metrics
    {
        get => field ??= new MetricSeries(Settings.ClusterId, Settings.ServerId);
        init;
    }

    /// <summary>The commands with which an operator reaches the server. By default, they name its supervisor.</summary>
    public OperatorCommands? Commands { get; init; }

    /// <summary>The certificates to warn about before they expire.</summary>
    public IReadOnlyList<ICertificateSource> Certificates { get; init; } = [];

    /// <summary>The period of overload that the server's rejections count towards.</summary>
    public OverloadPeriod Overload { get; init; } = new();

    /// <summary>Called when the server has stopped, and will not be restarted. The status says why.</summary>
    public Action<RaftStatus, Exception>? WhenRefused { get; init; }

    public OwnClient CreateClient(ActorSystem system, IActorRef supervisor)
    {
        if (ClientFactory is not null)
        {
            return ClientFactory();
        }

        var contact = ContactOf(system, supervisor);
        var ofServer = RaftClientSettings.From(system.Settings.Config) with
        {
            ClusterId = Settings.ClusterId,
            Home = Settings.ServerId,
            IsPartOfServer = true,
        };
        return new OwnClient(RaftClient.Create(system, ofServer, [contact]), contact);
    }

    public OperatorCommands CommandsAt(ActorSystem system, IActorRef supervisor) =>
        Commands ?? OperatorCommands.At(ContactOf(system, supervisor));

    /// <summary>Adds what the protocol does not know. The paths show an operator whether the server runs in the wrong place.</summary>
    public FormationStatus WithPaths(FormationStatus formation) =>
        formation with { DataDirectory = Data?.Path ?? "", Backup = Backup ?? "" };

    /// <summary>Closes the file that <see cref="Mark"/> has opened, if any. Call this when the server's actors have stopped.</summary>
    public void CloseMarks() => _marks?.Dispose();

    private static string ContactOf(ActorSystem system, IActorRef supervisor) =>
        supervisor.Path.ToStringWithAddress(((ExtendedActorSystem)system).Provider.DefaultAddress);

    private MarkSlot CreateMark() => Data is null ? new MarkSlot() : new MarkSlot(OpenMarks);

    private MarkFile OpenMarks() => _marks ??= new MarkFile(Data!.Path, MarkFile.CurrentBoot());
}

/// <summary>A client of a server's own group, and the contact point at which it reaches that server.</summary>
internal sealed record OwnClient(RaftClient Client, string Contact);

using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Storage;

namespace AkkaRaft.Server.Host;

/// <summary>
/// The host of a server that has its own journal and connections: in <c>akkaraft</c>, in a user's host, or in a plain actor system. Such a
/// server watches its peers and its disk itself, and never waits for a turn.
/// </summary>
internal sealed record SingleServerHost(RaftSettings Settings) : IServerHost
{
    private MarkFile? _marks;
    private bool _hasAcceptedCommands;

    public ServerHooks Hooks { get; init; } = ServerHooks.None;

    /// <summary>Finds the members' addresses through Akka.Cluster; null if the settings list them.</summary>
    public ClusterDiscovery? Discovery { get; init; }

    public DataDirectory? Data => Repair?.Data;

    /// <summary>The data directory and its repair. Null only in a test.</summary>
    public DataRepair? Repair { get; init; }

    public StateMachineList StateMachines { get; init; } = new([]);

    public IReadOnlyList<ICertificateSource> Certificates { get; init; } = [];

    public Action? WhenRefused { get; init; }

    /// <summary>Runs the long work on a state. By default, each piece of work gets a thread of its own.</summary>
    public TaskScheduler Background { get; init; } = TaskScheduler.Default;

    /// <summary>
    /// Where the server remembers how far it has applied. A server without a directory forgets its mark with the process.
    /// </summary>
    public MarkSlot Mark
    {
        get => field ??= Data is null ? new MarkSlot { IsVolatile = true } : new MarkSlot(OpenMarks);
        init;
    }

    public long? Incarnation => null;

    public ClusterConfiguration? Initial => null;

    public Props? Finder => Discovery?.Finder;

    public IActorRef? MemberManager => null;

    // After a restore, the other members are learners from the start, so they are asked.
    public int MinVotersForActivation => 1;

    public LogLevel RoutineLogLevel => LogLevel.InfoLevel;

    public MetricSeries Metrics => new(Settings.ClusterId, Settings.ServerId);

    public bool HasGaugesPerServer => true;

    public OverloadPeriod Overload { get; } = new();

    public WorkBudget? Budget => null;

    public bool GathersProposals => false;

    public IPeerDirectory CreateDirectory(IActorContext context, ServerContext server) =>
        new PeerDirectory(context, Settings, server, Discovery, Hooks.Interceptor);

    public (RaftClient Client, string Contact) CreateClient(ActorSystem system, IActorRef supervisor)
    {
        var contact = supervisor.Path.ToStringWithAddress(((ExtendedActorSystem)system).Provider.DefaultAddress);
        var ofServer = RaftClientSettings.From(system.Settings.Config) with { ClusterId = Settings.ClusterId, Home = Settings.ServerId };
        return (RaftClient.Create(system, ofServer, [contact]), contact);
    }

    /// <summary>
    /// Returns why a restored server must not accept commands yet, or null. Such a server is the only voter until another member has caught
    /// up. It waits only for members that respond, because an operator may have formed the cluster without the others. Members that are
    /// added later never hold it up.
    /// </summary>
    public string? WhyTooFewVoters(ServerContext server, IPeerDirectory peers)
    {
        var members = server.Protocol.Configuration;
        var isAlone = !_hasAcceptedCommands && server.Protocol.IsRestored && members.Voters.Length == 1;
        if (isAlone && members.Promotable.Except(peers.Unresponsive()).Any())
        {
            return "it has the only copy of the restored data, and the other members are still catching up";
        }

        _hasAcceptedCommands = true;
        return null;
    }

    public OperatorCommands CommandsAt(Address address, ActorPath supervisor) =>
        OperatorCommands.At(supervisor.ToStringWithAddress(address));

    public bool IsDowned(ActorSystem system) => DownedNode.Is(system);

    public bool TryDefer(ElectionTimeout timeout) => false;

    public bool MaySend(SendSnapshotChunk chunk) => true;

    public IReadOnlyList<RaftInput> NewsFor(ServerContext server) => [];

    public void Attach(IActorRef? server)
    {
        // Peers find the actor by its path.
    }

    public void Report(GroupReport report)
    {
        // Health checks and clients ask for the status when they need it.
    }

    public void OnRefused(RaftStatus status, Exception cause) => WhenRefused?.Invoke();

    public void OnStopped() => _marks?.Dispose();

    private MarkFile OpenMarks() => _marks ??= new MarkFile(Data!.Path, MarkFile.CurrentBoot());
}

using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Storage;

namespace AkkaRaft.Server.Host;

/// <summary>
/// What surrounds a server. Every server has one. <see cref="SingleServerHost"/> is for a server that has its own disk and connections. A
/// region's replica shares those with the other servers of its node, which also limits what they do at once. Thread-safe.
/// </summary>
internal interface IServerHost
{
    RaftSettings Settings { get; }

    ServerHooks Hooks { get; }

    // Resources.

    /// <summary>Runs the long work on a state: snapshots, restores, digests and checks.</summary>
    TaskScheduler Background { get; }

    /// <summary>The id of the storage that the server shares; null if it has a journal of its own, and draws an id for it.</summary>
    long? Incarnation { get; }

    /// <summary>The first configuration of a group that the host has founded; null if the server forms or joins one itself.</summary>
    ClusterConfiguration? Initial { get; }

    /// <summary>The directory that the server has to itself; null if it has none, or shares that of a region's node.</summary>
    DataDirectory? Data { get; }

    /// <summary>The repair for damaged data; null if a server with such data stays down.</summary>
    DataRepair? Repair { get; }

    /// <summary>Where the server remembers how far it has applied.</summary>
    MarkSlot Mark { get; }

    // Peers and clients.

    /// <summary>The actor that finds the members' addresses, or null.</summary>
    Props? Finder { get; }

    /// <summary>All state machines of the host, for clients that ask. It may be empty.</summary>
    StateMachineList StateMachines { get; }

    /// <summary>The only actor that may change the members, which it checks itself. Null if any client may.</summary>
    IActorRef? MemberManager { get; }

    /// <summary>Creates the directory through which the server reaches its peers. Each new server actor calls this.</summary>
    IPeerDirectory CreateDirectory(IActorContext context, ServerContext server);

    /// <summary>Returns a client of the server's group, and the contact point at which it reaches this server.</summary>
    (RaftClient Client, string Contact) CreateClient(ActorSystem system, IActorRef supervisor);

    /// <summary>Returns why a leader must not accept commands yet, because too few servers would have them. Otherwise null.</summary>
    string? WhyTooFewVoters(ServerContext server, IPeerDirectory peers);

    /// <inheritdoc cref="StateMachineProfile.MinVotersForActivation" />
    int MinVotersForActivation { get; }

    // Diagnostics.

    /// <summary>The level at which the server logs ordinary events, such as a change of its role.</summary>
    LogLevel RoutineLogLevel { get; }

    MetricSeries Metrics { get; }

    /// <summary>Returns the commands with which an operator reaches the server.</summary>
    /// <param name="address">The address of its actor system.</param>
    /// <param name="supervisor">The path of its supervisor.</param>
    OperatorCommands CommandsAt(Address address, ActorPath supervisor);

    /// <summary>Whether the server publishes its own gauges. If not, the host sums them up.</summary>
    bool HasGaugesPerServer { get; }

    /// <summary>The certificates to warn about before they expire.</summary>
    IReadOnlyList<ICertificateSource> Certificates { get; }

    /// <summary>Whether the server should report that Akka.Cluster has downed its node.</summary>
    bool IsDowned(ActorSystem system);

    // Turns.

    /// <summary>The period of overload that the server's rejections count towards.</summary>
    OverloadPeriod Overload { get; }

    /// <summary>The budget of the servers whose state machines share their threads, or null.</summary>
    WorkBudget? Budget { get; }

    /// <summary>Whether a leader holds back a few proposals while earlier ones are in progress.</summary>
    bool GathersProposals { get; }

    /// <summary>
    /// Offers the host an election timeout to hold back. Returns true if the host keeps it, and sends it back once the server may campaign
    /// or no longer needs to.
    /// </summary>
    bool TryDefer(ElectionTimeout timeout);

    /// <summary>Whether the server may send a chunk of a snapshot now. If not, the protocol tries again later.</summary>
    bool MaySend(SendSnapshotChunk chunk);

    // News, in both directions.

    /// <summary>What the host knows about links and the disk. It sends the server <see cref="HostChanged"/> when that changes.</summary>
    IReadOnlyList<RaftInput> NewsFor(ServerContext server);

    /// <summary>Tells the host the server's current actor; null once that has stopped.</summary>
    void Attach(IActorRef? server);

    void Report(GroupReport report);

    /// <summary>Tells the host that the server has stopped, and will not be restarted. The status says why.</summary>
    void OnRefused(RaftStatus status, Exception cause);

    /// <summary>Tells the host that the server's supervisor and all its children have stopped.</summary>
    void OnStopped();
}

internal sealed record HostChanged : IDeadLetterSuppression;

/// <summary>
/// Tells a server that its host has begun to stop. The host's open requests may take long to end, and the host may be killed meanwhile. So
/// a leader hands over now, and keeps serving those requests as a follower.
/// </summary>
internal sealed record HostIsStopping : IDeadLetterSuppression;

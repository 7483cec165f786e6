using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Creates the parts of one run of a server, and connects them. All of them run on the server's actor.</summary>
internal sealed class ServerParts
{
    public ServerParts(
        IActorContext context, Eventsourced actor, IProtocolStepper protocol, ServerContext server, ServerSetup setup,
        StateMachineFactory stateMachines, LeadershipFeed leadership, ServerAvailability availability, ServerFailed? lastFailure)
    {
        var settings = setup.Settings;
        var system = context.System;
        Timers = new ProtocolTimers(server, settings.Protocol);
        Journal = new ServerJournal(settings, server, stateMachines.StateFormat, setup.Data)
        {
            Incarnation = setup.Incarnation ?? setup.Hooks.NewId(),
        };
        Journal.OnRestarted(lastFailure);
        Writer = new JournalWriter(actor, server, Journal, protocol);
        Disk = new DiskMonitor(system, settings, setup.Data, server);
        Leadership = new LeadershipAnnouncer(server, leadership);

        // In a region, the node's links carry the messages to peers.
        var directory = setup.Replica?.Attach(server)
            ?? new PeerDirectory(context, settings, server, setup.Discovery, setup.Hooks.Interceptor);
        Peers = new PeerTransport(settings, server, directory, Journal, setup.Data);
        Reports = new ReportTransport(settings, server, Peers, stateMachines);

        Pending = new PendingRequests(setup, server, directory, Courier.Of(context.System));
        var gate = new RequestGate(system, setup, stateMachines);
        Access = new AccessControl(server, stateMachines, Pending, gate, Exposure.Of(system), ClientPermissions.Of(system), setup.Replica);
        var reads = new ClientReads(settings, server, Pending, Access);
        var batch = new RequestBatch(context, settings, server, Peers.Filter, Pending, Access, reads);
        Members = new MemberChanges(context, setup, server, directory, Pending);
        Writes = new LeaderWrites(setup, server, stateMachines, Pending, Access, Members, reads);
        var forwarder = new RequestForwarder(settings, server, directory, Pending);

        var props = StateMachineActor.PropsOf(setup, stateMachines, server.Diagnostics, availability, server.Commands);
        var machine = context.ActorOf(props, "state-machine");
        context.Watch(machine);
        StateMachine = new StateMachineDriver(machine, settings, server, stateMachines, Reports);
        Snapshots = new SnapshotCoordinator(context, setup, server, Peers, machine);
        Requests = new RequestPipeline(server, protocol, batch, Pending, Writes, forwarder, reads, StateMachine, setup.Replica);

        Problems = new ProblemMonitor(setup, server, Peers, StateMachine, availability, system);
        Status = new StatusReporter(system, setup, server, Journal, Disk, Peers, StateMachine, Snapshots, Problems, lastFailure?.Why);
        Operator = new OperatorRequests(server, Access, Status, new LogReader(settings, server, stateMachines), Snapshots);

        Archive = settings.ArchivesLog ? new LogArchiver(setup, server, Journal, context.Parent, stateMachines.Name) : null;
        Replay = new JournalReplay(settings, Journal, server);
        Start = new ServerStart(context, settings, setup, server, Journal, Replay, Peers, stateMachines, machine, Snapshots.StoreActor);
        Stop = new ServerStop(context, settings.Protocol, server, protocol, Requests, Journal, Archive);
    }

    /// <summary>Schedules election timeouts and heartbeats.</summary>
    public ProtocolTimers Timers { get; }

    /// <summary>Tracks what is being written, and what can be trimmed.</summary>
    public ServerJournal Journal { get; }

    /// <summary>Writes to the journal, and deletes from it.</summary>
    public JournalWriter Writer { get; }

    /// <summary>Notices a full disk before the journal does.</summary>
    public DiskMonitor Disk { get; }

    /// <summary>Tells the application when this server gains or loses leadership.</summary>
    public LeadershipAnnouncer Leadership { get; }

    /// <summary>Sends messages to other servers, and checks theirs.</summary>
    public PeerTransport Peers { get; }

    /// <summary>Carries the members' reports on their state machines.</summary>
    public ReportTransport Reports { get; }

    /// <summary>Follows each request from its arrival to its answer.</summary>
    public PendingRequests Pending { get; }

    /// <summary>Checks what a client may do.</summary>
    public AccessControl Access { get; }

    /// <summary>On a leader, probes new members.</summary>
    public MemberChanges Members { get; }

    /// <summary>On a leader, admits and validates writes.</summary>
    public LeaderWrites Writes { get; }

    /// <summary>Passes committed entries and queries to the user's code.</summary>
    public StateMachineDriver StateMachine { get; }

    /// <summary>Takes, sends and stores snapshots.</summary>
    public SnapshotCoordinator Snapshots { get; }

    /// <summary>Moves the requests of clients to the protocol and the state machine.</summary>
    public RequestPipeline Requests { get; }

    /// <summary>Lists lasting problems, and sends clients away from an unhealthy server.</summary>
    public ProblemMonitor Problems { get; }

    /// <summary>Reports the server's status.</summary>
    public StatusReporter Status { get; }

    /// <summary>Answers the requests for this particular server.</summary>
    public OperatorRequests Operator { get; }

    /// <summary>Copies committed entries to the directory of the backups; null unless <c>akka-raft.archive-log</c> is on.</summary>
    public LogArchiver? Archive { get; }

    /// <summary>Rebuilds the persistent state from the journal's records.</summary>
    public JournalReplay Replay { get; }

    /// <summary>Prepares the protocol after the replay.</summary>
    public ServerStart Start { get; }

    /// <summary>Shuts the server down gracefully.</summary>
    public ServerStop Stop { get; }
}

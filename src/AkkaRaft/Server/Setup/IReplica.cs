using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server;

/// <summary>
/// What only a server in a region has. It shares the disk, the links and the threads of its node with many others, so it takes turns with
/// them, and reports to that node. Only the server's actor may call the methods.
/// </summary>
internal interface IReplica
{
    /// <summary>The actor of the region's node. Only it may change the members.</summary>
    IActorRef Node { get; }

    /// <summary>The budget of the servers whose state machines share their threads, or null.</summary>
    WorkBudget? Budget { get; }

    /// <inheritdoc cref="StateMachineProfile.MinVotersForActivation" />
    int MinVotersForActivation { get; }

    /// <summary>Whether the node has started with a placement. A replica without data may then have had some on a later copy.</summary>
    bool HasNodeRestarted { get; }

    /// <summary>Connects a new server actor to the node, and returns the directory through which it reaches its peers.</summary>
    IPeerDirectory Attach(ServerContext server);

    /// <summary>Tells the node that the server's actor has stopped.</summary>
    void Detach();

    /// <summary>Returns the inputs that follow <see cref="Started"/>: the first configuration, the links and the disk.</summary>
    IReadOnlyList<RaftInput> OnStarted();

    IReadOnlyList<RaftInput> Handle(IRegionNews message);

    /// <summary>Whether a timeout would start an election, and the node keeps it until this group's turn.</summary>
    bool MustAwaitTurn(TimerTick tick);

    /// <summary>Whether a leader should wait for more commands. <c>canWait</c> says whether its batch would gain from that.</summary>
    bool Gathers(bool canWait);

    /// <summary>Ends the wait for more commands, and returns whether the leader must now submit its batch.</summary>
    bool EndGathering();

    /// <summary>Whether the server may send a chunk of a snapshot now. If not, the protocol tries again later.</summary>
    bool MaySend(SendSnapshotChunk chunk);

    /// <summary>Returns why a leader must not accept commands yet, because too few servers would have them. Otherwise null.</summary>
    string? WhyTooFewVoters();

    /// <summary>Sends the node a report if something has changed. Call this after each step, before the step's messages are sent.</summary>
    void ReportIfChanged();

    void ReportProblems(IReadOnlyList<ServerProblem> problems);
}

/// <summary>News from a region's node, for <see cref="IReplica.Handle"/>.</summary>
internal interface IRegionNews : IDeadLetterSuppression;

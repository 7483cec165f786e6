namespace AkkaRaft.Simulation;

/// <summary>What can be scheduled.</summary>
internal enum EventKind : byte
{
    /// <summary>To a server: a message from a peer.</summary>
    Message,

    /// <summary>To a server: its connection to the server with this number has closed, or seems to have.</summary>
    Disconnected,

    /// <summary>To a server: a client's request.</summary>
    Request,

    /// <summary>To a server: a request that another server forwarded.</summary>
    ForwardedRequest,

    /// <summary>To one run of a server: a timer fires. The number identifies which setting of the timer.</summary>
    Timer,

    /// <summary>To one run of a server: its disk has finished the fsync in progress.</summary>
    DiskSynced,

    /// <summary>To one run of a server: writes up to the number are durable.</summary>
    Persisted,

    /// <summary>To one run of a server: the state machine processes the next item in its queue.</summary>
    StateMachine,

    /// <summary>To one run of a server: the digest of its state is computed.</summary>
    DigestComputed,

    /// <summary>The operator looks at the servers that have halted.</summary>
    OperatorTurn,

    /// <summary>To one run of a server: check the free disk space.</summary>
    DiskCheck,

    /// <summary>To one run of a server: its graceful shutdown ends. The number is the time until it restarts.</summary>
    StopEnds,

    /// <summary>To one run of a server: the snapshot file is written.</summary>
    SnapshotWritten,

    /// <summary>To one run of a server: the snapshot could not be written, or the one in the payload could not be read.</summary>
    SnapshotFailed,

    /// <summary>To one run of a server: the oldest pending chunk is stored.</summary>
    ChunkStored,

    /// <summary>To one run of a server: delete the journal records that are no longer needed.</summary>
    Trim,

    /// <summary>To one run of a server: the batched proposals go to the core.</summary>
    Batch,

    /// <summary>To one run of a server: restart.</summary>
    Restart,

    /// <summary>To one run of a server: the start check times out.</summary>
    StartCheckTimeout,

    /// <summary>To the administrator: check the progress of a replacement.</summary>
    AdministratorTurn,

    DeveloperTurn,

    /// <summary>To the <see cref="ActingWorkload"/>.</summary>
    ActingTurn,

    /// <summary>To one run of a server: the reports of its state machine reach the protocol.</summary>
    Progress,

    /// <summary>To a server: another member's report on its state machine.</summary>
    StateReport,

    /// <summary>To a client: time for the next operation.</summary>
    ClientTurn,

    /// <summary>To a client: an answer.</summary>
    ClientAnswer,

    /// <summary>To a client: the attempt with this number times out.</summary>
    ClientTimeout,

    /// <summary>The fault with this number begins.</summary>
    FaultBegins,

    /// <summary>The fault with this number ends.</summary>
    FaultEnds,
}

/// <summary>A scheduled event.</summary>
/// <param name="Kind">The kind of event.</param>
/// <param name="Target">Which server or client.</param>
/// <param name="Life">Which run of the server, where that matters.</param>
/// <param name="Payload">The message, request or answer.</param>
/// <param name="Number">Its meaning depends on the kind.</param>
internal readonly record struct SimulatedEvent(EventKind Kind, int Target, int Life = 0, object? Payload = null, long Number = 0);

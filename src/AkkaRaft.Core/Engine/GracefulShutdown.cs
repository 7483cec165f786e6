using AkkaRaft.Core.Roles;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Engine;

/// <summary>How far a server has come since it got <see cref="Stopping"/>.</summary>
internal enum StopPhase
{
    /// <summary>The server has not been told to stop.</summary>
    None,

    /// <summary>The server keeps its role until the log has a digest of the leader's state.</summary>
    Recording,

    /// <summary>The server is transferring its leadership, or waits to learn the outcome of the entries in its log.</summary>
    HandingOver,

    /// <summary>The server no longer takes part in the protocol, and only completes its writes and applies what was committed.</summary>
    Finishing,

    /// <summary>The server is taking a snapshot, so that its next start has nothing to replay.</summary>
    Snapshotting,

    /// <summary>The server has finished, and may end.</summary>
    Finished,

    /// <summary>The server's work has taken longer than <see cref="ProtocolOptions.MaxWriteStall"/>. The server should end anyway.</summary>
    TimedOut,
}

/// <summary>Takes a server through the phases of a graceful shutdown.</summary>
internal sealed class GracefulShutdown(ServerState state)
{
    private readonly LastCheck _check = new(state);
    private readonly LastOutcomes _outcomes = new(state);
    private TimeSpan _deadline;

    /// <summary>The deadline of the whole stop. The snapshot gets the time that the other phases have left.</summary>
    private TimeSpan _end;

    private bool _hasAskedForSnapshot;

    public StopPhase Phase { get; private set; }

    public bool HasGivenUpSnapshot { get; private set; }

    private bool IsDone => state.Writes.AreAllDurable && (state.Commits.LastApplied >= state.Commits.LastIssued || IsStuck);

    private bool IsStuck => state.Failures.Halt is not null || state.Failures.IsKnownSuccess || state.Health.HasDiverged;

    public void Begin()
    {
        Phase = StopPhase.Recording;
        _end = state.Now + state.Options.ElectionTimeoutMax + (2 * state.Options.MaxWriteStall);
    }

    /// <summary>Whether the stop has come so far that the server drops an input.</summary>
    /// <remarks>A server that is finishing still takes decisions, because the clients of failed commands wait for them.</remarks>
    public bool Ignores(RaftInput input) => Phase >= StopPhase.Finishing && input switch
    {
        Persisted or Applied or ApplyThrew or RebuildRequested or ReportReceived or TimerElapsed { Timer: RaftTimer.Deadline } => false,
        SnapshotTaken or SnapshotFailed => false,
        MessageReceived => !state.Failures.AwaitsDecision,
        _ => true,
    };

    /// <summary>Moves on to the next phase, if the current one has ended. Call this after each input.</summary>
    public void Continue(RoleState role, LogCompactor snapshots)
    {
        if (Phase == StopPhase.Recording && !IsRecording(role))
        {
            Enter(StopPhase.HandingOver, 2 * state.Options.ElectionTimeoutMax);
            (role as LeaderState)?.TransferForStop();
        }

        if (Phase == StopPhase.HandingOver && (!IsHandingOver(role) || state.DeadlineTimer.IsDueElseSet(_deadline)))
        {
            Enter(StopPhase.Finishing, state.Options.MaxWriteStall);
        }

        if (Phase == StopPhase.Finishing && IsDone)
        {
            Phase = StopPhase.Snapshotting;
        }
        else if (Phase == StopPhase.Finishing && state.DeadlineTimer.IsDueElseSet(_deadline))
        {
            Phase = StopPhase.TimedOut;
        }

        if (Phase == StopPhase.Snapshotting)
        {
            ContinueSnapshot(snapshots);
        }
    }

    private void Enter(StopPhase phase, TimeSpan timeout)
    {
        Phase = phase;
        _deadline = state.Now + timeout < _end ? state.Now + timeout : _end;
    }

    private bool IsRecording(RoleState role) => role is LeaderState leader ? leader.IsRecording : _check.Await(role);

    private bool IsHandingOver(RoleState role) => role switch
    {
        LeaderState leader => leader.IsTransferring,
        FollowerState { Transfer: not null } => true,
        _ => state.Machine.Profile.TakesSnapshots && !IsStuck && _outcomes.Await(role),
    };

    private void ContinueSnapshot(LogCompactor snapshots)
    {
        // A snapshot that was in progress may be enough.
        if (!snapshots.IsBusy && !_hasAskedForSnapshot)
        {
            _hasAskedForSnapshot = true;
            snapshots.TakeLast();
        }

        if (!snapshots.IsBusy || IsStuck)
        {
            Phase = StopPhase.Finished;
        }
        else if (state.DeadlineTimer.IsDueElseSet(_end))
        {
            HasGivenUpSnapshot = true;
            Phase = StopPhase.Finished;
        }
    }
}

namespace AkkaRaft.Core.Engine;

/// <summary>How far a server has come since it got <see cref="Stopping"/>.</summary>
internal enum StopPhase
{
    /// <summary>The server has not been told to stop.</summary>
    None,

    /// <summary>The server is transferring its leadership.</summary>
    HandingOver,

    /// <summary>The server no longer takes part in the protocol, and only completes its writes and applies what was committed.</summary>
    Finishing,

    /// <summary>The server has finished, and may end.</summary>
    Finished,

    /// <summary>The server's work has taken longer than <see cref="ProtocolOptions.MaxWriteStall"/>. The server should end anyway.</summary>
    TimedOut,
}

/// <summary>Takes a server through the phases of a graceful shutdown.</summary>
internal sealed class GracefulShutdown(ServerState state)
{
    private TimeSpan _deadline;

    public StopPhase Phase { get; private set; }

    private bool IsDone => state.Writes.AreAllDurable && (state.Commits.LastApplied >= state.Commits.LastIssued || IsStuck);

    private bool IsStuck => state.Failures.Halt is not null || state.Failures.IsKnownSuccess;

    public void Begin()
    {
        Phase = StopPhase.HandingOver;
        _deadline = state.Now + (2 * state.Options.ElectionTimeoutMax);
    }

    /// <summary>Whether the stop has come so far that the server drops an input.</summary>
    /// <remarks>A server that is finishing still takes decisions, because the clients of failed commands wait for them.</remarks>
    public bool Ignores(RaftInput input) => Phase >= StopPhase.Finishing && input switch
    {
        Persisted or Applied or ApplyThrew or RebuildRequested or ReportReceived or TimerElapsed { Timer: RaftTimer.Deadline } => false,
        MessageReceived => !state.Failures.AwaitsDecision,
        _ => true,
    };

    /// <summary>Moves on to the next phase, if the current one has ended. Call this after each input.</summary>
    public void Continue(bool isTransferring)
    {
        if (Phase == StopPhase.HandingOver && (!isTransferring || state.DeadlineTimer.IsDueElseSet(_deadline)))
        {
            Phase = StopPhase.Finishing;
            _deadline = state.Now + state.Options.MaxWriteStall;
        }

        if (Phase == StopPhase.Finishing && IsDone)
        {
            Phase = StopPhase.Finished;
        }
        else if (Phase == StopPhase.Finishing && state.DeadlineTimer.IsDueElseSet(_deadline))
        {
            Phase = StopPhase.TimedOut;
        }
    }
}

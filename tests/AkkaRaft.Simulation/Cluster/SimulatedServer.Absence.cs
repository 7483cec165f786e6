namespace AkkaRaft.Simulation;

// Whether the server is away. The guide excuses some halts and losses only then. The simulator knows that without asking the core.
internal sealed partial class SimulatedServer
{
    /// <summary>
    /// A message or a state machine that takes longer is late. A leader waits 250 ms for a member, by a clock that may run twice as fast.
    /// In that time, a message must get there, the entry must be applied, and a report must come back.
    /// </summary>
    public const long Late = 30 * Duration.Millisecond;

    /// <summary>When it last came back from a start, a pause or a delay of its state machine.</summary>
    private long _backAt;

    /// <summary>When the oldest work in the state machine's mailbox was put there.</summary>
    private long _workWaitsSince;

    private bool IsStateMachineLate => _forStateMachine.Count > 0 && _world.Now - _workWaitsSince > Late;

    /// <summary>Whether it has been down, stopping, stuck or out of another server's reach at any moment since a time.</summary>
    public bool HasBeenAway(SimulatedServer from, long since)
    {
        var isAway = Process != ProcessState.Running || IsAsking || _downTimeAfterStop is not null || IsStateMachineLate;
        var linksTroubledUntil = Math.Max(_world.Network[Index, from.Index].TroubledUntil, _world.Network[from.Index, Index].TroubledUntil);
        return isAway || _backAt >= since || linksTroubledUntil >= since;
    }
}

namespace AkkaRaft.Simulation;

// State machines that hang or run slowly.
internal sealed partial class SimulatedServer
{
    /// <summary>The factor by which the state machine is slower than usual.</summary>
    public double ApplySlowness { get; set; } = 1;

    /// <summary>How much longer than usual the state machine's next call takes.</summary>
    public long NextCallTime { get; set; }

    /// <summary>Whether the state machine does nothing. A restart does not end that.</summary>
    public bool StateMachineHangs { get; private set; }

    /// <summary>The local time since which committed entries have waited for the state machine; null if none wait.</summary>
    public TimeSpan? EntriesWaitSince { get; private set; }

    public void HangStateMachine() => StateMachineHangs = true;

    public void ReleaseStateMachine()
    {
        StateMachineHangs = false;
        if (_forStateMachine.Count > 0)
        {
            ScheduleStateMachine();
        }
    }
}

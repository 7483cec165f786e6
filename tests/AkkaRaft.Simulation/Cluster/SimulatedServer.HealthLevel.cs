using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

// State machines that hang, run slowly or diverge.
internal sealed partial class SimulatedServer
{
    private bool _hasDiverged;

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

    /// <summary>Only the verdict is simulated: the state itself stays right, so that the other invariants can still judge it.</summary>
    public void SetDiverged(bool hasDiverged)
    {
        _hasDiverged = hasDiverged;
        Schedule(EventKind.StatesCompared, after: 0);
    }

    private void ReportDivergence() => Step(new DivergenceChanged(LocalTime, _hasDiverged));
}

namespace AkkaRaft.StateMachines;

/// <summary>A state machine that can tell whether its state comes back from a snapshot as it is.</summary>
internal interface ICheckedStateMachine
{
    /// <summary>
    /// Captures the state together with what a comparison needs. That may cost commands more than a plain capture does. Returns null if
    /// this is a wrapper around another kind of state machine.
    /// </summary>
    ICheckedCapture? CaptureChecked();
}

/// <summary>A capture that compares what it has written with the state, without another instance of the state machine.</summary>
internal interface ICheckedCapture : IStateCapture
{
    /// <summary>Reads a written state, and keeps nothing. It throws if a restore would throw.</summary>
    /// <exception cref="Data.UnrestorableStateException">The state would change.</exception>
    void ReadBack(Stream source);
}

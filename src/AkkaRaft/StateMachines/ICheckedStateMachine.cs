namespace AkkaRaft.StateMachines;

/// <summary>A state machine that can tell whether its state would come back from a snapshot as it is.</summary>
internal interface ICheckedStateMachine
{
    /// <summary>
    /// Begins a check of the current state, between two commands. The returned function finishes it on any thread, and returns the problem
    /// or null. A mutable state is checked at once, because the next command may change it.
    /// </summary>
    Func<string?> BeginCheck();
}

namespace AkkaRaft.StateMachines;

/// <summary>What a group of entities needs from its server's context, in addition to what any state machine can use.</summary>
internal interface IGroupContext
{
    /// <summary>Whether the current entry is from before format 5, and must get the result that it had at its time.</summary>
    bool IsEarly => false;

    /// <summary>Cancels the timers whose names begin with a prefix, if the current command succeeds.</summary>
    void CancelTimers(string prefix);
}

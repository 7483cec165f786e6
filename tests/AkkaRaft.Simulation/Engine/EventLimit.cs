namespace AkkaRaft.Simulation;

/// <summary>Ends a run whose cluster spins, so that virtual time barely advances. That is a finding too.</summary>
internal sealed class EventLimit
{
    /// <summary>
    /// Catching up can take more than half a million events. With the smallest limits, each entry has its own message, and a follower takes
    /// only a hundred of each window.
    /// </summary>
    private const int MaxEventsInASecond = 3_000_000;

    private long _second;
    private int _events;

    /// <summary>Counts an event of the given virtual second.</summary>
    public void Count(long second)
    {
        _events = second == _second ? _events + 1 : 0;
        _second = second;
        if (_events > MaxEventsInASecond)
        {
            throw new InvariantBrokenException("Liveness", $"more than {MaxEventsInASecond} events happen within one virtual second");
        }
    }
}

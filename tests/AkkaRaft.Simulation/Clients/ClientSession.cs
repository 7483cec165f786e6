using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>A client's session: it numbers the commands, and acknowledges the answers that are no longer needed.</summary>
internal sealed class ClientSession(SessionId id, SimulationRandom random)
{
    private long _sequence;
    private long _acknowledged;

    /// <summary>The session's id.</summary>
    public SessionId Id { get; } = id;

    /// <summary>Assigns a sequence number to a new command.</summary>
    public void Number(Attempt attempt, int padding)
    {
        _sequence++;
        if (random.Chance(0.5))
        {
            // The acknowledgement sometimes lags, so that servers keep several answers.
            _acknowledged = _sequence - 1;
        }

        attempt.MakeSessionCommand(Id, _sequence, _acknowledged, padding);
    }
}

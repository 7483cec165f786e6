using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// The wall clocks of the other voters, as their votes and replies have shown them. Time in the log never goes back, and timers fire by it.
/// So a leader must not follow its own clock where a majority's clocks disagree.
/// </summary>
internal sealed class PeerClocks(ServerState state)
{
    /// <summary>How far a leader's clock may be from the majority's. It covers the age of a reply, and the usual error of NTP.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ServerId, Reading> _readings = [];

    /// <summary>Notes a member's clock. The default value comes from a member of an earlier format, which sends none.</summary>
    public void Note(ServerId member, DateTime clock) => _readings[member] = new Reading(clock, state.Now);

    /// <summary>Forgets all clocks. Only a leader hears them, so those of an earlier term may have been set since.</summary>
    public void Clear() => _readings.Clear();

    /// <summary>Returns this server's clock, moved to within a second of the latest time that a majority's clocks have reached.</summary>
    public DateTime Bound(DateTime own)
    {
        if (state.Term.Role != RaftRole.Leader || _readings.Count == 0)
        {
            return own;
        }

        var reached = Quorum.Reached(state.Configuration, (Clocks: this, Own: own), static (all, voter) => all.Clocks.TicksOf(voter, all.Own));

        // New voters have not answered yet.
        if (reached == 0)
        {
            return own;
        }

        return new DateTime(Math.Clamp(own.Ticks, reached - Tolerance.Ticks, reached + Tolerance.Ticks), DateTimeKind.Utc);
    }

    private long TicksOf(ServerId voter, DateTime own)
    {
        if (voter == state.Id)
        {
            return own.Ticks;
        }

        if (!_readings.TryGetValue(voter, out var reading))
        {
            return 0;
        }

        return reading.Clock == default ? own.Ticks : TimerTable.Add(reading.Clock, state.Now - reading.At).Ticks;
    }

    private readonly record struct Reading(DateTime Clock, TimeSpan At);
}

using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Wire;

/// <summary>Tells the time of each entry while a log is read in order. A leader records it only once for each batch.</summary>
internal sealed class BatchTime
{
    private Term _term;
    private DateTime _time;

    /// <summary>Returns the time of the next entry in ticks, or 0 if the log does not have it.</summary>
    public long TicksOf(LogEntry next)
    {
        // The leader of another term may have run a build that records no times.
        if (next.Time != default || next.Term != _term)
        {
            _term = next.Term;
            _time = next.Time;
        }

        // Only a batch with a command is sure to have a time. For another entry, the last time may be that of an earlier batch.
        return next.Payload is Command or SessionCommand or FireTimer ? _time.Ticks : next.Time.Ticks;
    }
}

namespace AkkaRaft;

/// <summary>
/// A subscription cannot continue without a gap: the events after its position were discarded, or were lost in a restore. Read the state
/// again, and subscribe from now.
/// </summary>
public sealed class EventsNotKeptException : Exception
{
    internal EventsNotKeptException(long position, long oldest, long last)
        : base(position < oldest
            ? $"The events after position {position} are no longer kept; the oldest position is {oldest}. Read the state again, and"
                + " subscribe from now. To keep more events, raise akka-raft.event-retention."
            : $"No event has the position {position}; the last one is {last}. The cluster may have been restored from a backup. Read the"
                + " state again, and subscribe from now.")
    {
        Position = position;
        OldestPosition = oldest;
    }

    /// <summary>The position that the subscriber asked for or had reached.</summary>
    public long Position { get; }

    /// <summary>The oldest position from which a subscription can start.</summary>
    public long OldestPosition { get; }
}

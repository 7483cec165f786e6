using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>
/// A subscription cannot continue without a gap: the events after its position were discarded, or were lost in a restore.
/// Read the state again, and subscribe from now.
/// </summary>
public sealed class EventsCompactedException : RaftException
{
    private const string Remedy = "Read the state again, and subscribe from now.";

    private EventsCompactedException(string message, long position, long oldest)
        : base(message)
    {
        Position = position;
        OldestPosition = oldest;
    }

    /// <summary>The position that the subscriber asked for or had reached.</summary>
    public long Position { get; }

    /// <summary>The oldest position from which a subscription can start.</summary>
    public long OldestPosition { get; }

    internal static EventsCompactedException Gap(long position, long oldest, long last)
    {
        var message = position < oldest
            ? $"The events after position {position} are no longer kept; the oldest position is {oldest}. {Remedy}"
                + " To keep more events, raise akka-raft.event-retention or akka-raft.max-event-age."
            : $"No event has the position {position}; the last one is {last}. The cluster may have been restored from a backup. {Remedy}";
        return new EventsCompactedException(message, position, oldest);
    }

    private EventsCompactedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }
}

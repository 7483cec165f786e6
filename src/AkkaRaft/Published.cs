using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>An event that a state machine has published.</summary>
/// <typeparam name="TEvent">The type that the subscriber or handler asked for.</typeparam>
/// <param name="Event">The event.</param>
/// <param name="Position">
/// Its place among all events of the state machine. The first is 1, and positions jump forward after a restore. To continue a
/// subscription, pass the last one that you have processed.
/// </param>
/// <param name="Id">Identifies the event for deduplication. It is the same in every delivery, and no other event has it.</param>
/// <param name="Index">The entry that published it. Query with <see cref="Consistency.AtIndex"/> to see a state that includes it.</param>
/// <param name="Time">The state machine's time at that entry.</param>
public sealed record Published<TEvent>(TEvent Event, long Position, string Id, LogIndex Index, DateTimeOffset Time)
{
    /// <summary>The id of the entity that published the event; null unless the state machine runs in a region.</summary>
    public string? Entity { get; init; }

    /// <summary>
    /// For a handler, the number of this attempt at the event, starting at 1. Only the leader counts, in memory, so the number starts at 1
    /// again after each election. It is always 1 for a subscriber.
    /// </summary>
    public int Attempt { get; init; } = 1;
}

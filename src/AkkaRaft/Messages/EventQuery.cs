using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Messages;

/// <summary>A query that the server answers itself. It never reaches the state machine.</summary>
internal interface IServerQuery : IRaftWireMessage;

/// <summary>Waits for the events after a position. With a negative position, it returns at once, without events.</summary>
internal sealed record ReadEvents(long After, int MaxBytes) : IServerQuery
{
    /// <summary>
    /// The event handler that reads, or empty. If set, the read starts no earlier than this handler's position, and waits while the handler
    /// is held or not registered.
    /// </summary>
    public string Handler { get; init; } = "";

    /// <summary>If set, the reader wants only the events of this entity.</summary>
    public string Entity { get; init; } = "";
}

/// <summary>Some events, and the range of valid positions.</summary>
internal sealed record EventPage(IReadOnlyList<StoredEvent> Events, long Oldest, long Last) : IRaftWireMessage
{
    /// <summary>For the reader of one entity: the position to continue after, which may be another entity's. Otherwise 0.</summary>
    public long ReadUpTo { get; init; }

    /// <summary>The history of the server that answers. Subscribers of format 3 notice an empty cluster only by this.</summary>
    public long History { get; init; }

    /// <summary>Whether the reader's position is not among the valid ones.</summary>
    public bool IsGap => Events.Count == 0 && ReadUpTo == 0;
}

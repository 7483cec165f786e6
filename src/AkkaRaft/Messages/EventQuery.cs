using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Messages;

/// <summary>A query that the server answers itself. It never reaches the state machine.</summary>
internal interface IServerQuery : IRaftWireMessage;

/// <summary>Waits for the events after a position. With a negative position, it returns at once, without events.</summary>
internal sealed record ReadEvents(long After, int MaxBytes) : IServerQuery
{
    /// <summary>If set, the read starts no earlier than this handler's position, and waits while the handler is not registered.</summary>
    public string Handler { get; init; } = "";
}

/// <summary>Some events, and the range of valid positions. <c>Events</c> is empty only if the position is not among them.</summary>
internal sealed record EventPage(IReadOnlyList<StoredEvent> Events, long Oldest, long Last) : IRaftWireMessage;

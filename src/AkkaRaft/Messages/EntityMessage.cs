namespace AkkaRaft.Messages;

/// <summary>A command, query or event of one entity, in a group that holds many.</summary>
internal sealed record EntityMessage(string Id, object Message)
{
    /// <summary>
    /// Whether this command creates its entity only if it changes something. The log says so for each command, because earlier builds
    /// always created the entity, and a replay must do what they did.
    /// </summary>
    public bool CreatesOnlyOnChange { get; init; }
}

/// <summary>A query about all entities of a group. The group answers it without the user's code.</summary>
internal interface IGroupQuery;

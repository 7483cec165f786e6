namespace AkkaRaft.Messages;

/// <summary>A command, query or event of one entity, in a group that holds many.</summary>
internal sealed record EntityMessage(string Id, object Message)
{
    /// <summary>Returns the user's own message, whether or not it is wrapped for an entity.</summary>
    public static object ContentOf(object message) => (message as EntityMessage)?.Message ?? message;

    public override string ToString() => $"{Message} of '{Id}'";
}

/// <summary>A query about all entities of a group. The group answers it without the user's code.</summary>
internal interface IGroupQuery;

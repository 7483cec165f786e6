namespace AkkaRaft.Messages;

/// <summary>A command, query or event of one entity, in a group that holds many.</summary>
internal sealed record EntityMessage(string Id, object Message);

/// <summary>A query about all entities of a group. The group answers it without the user's code.</summary>
internal interface IGroupQuery;

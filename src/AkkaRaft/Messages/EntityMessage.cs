namespace AkkaRaft.Messages;

/// <summary>A command, query or event of one entity, in a group that holds many.</summary>
internal sealed record EntityMessage(string Id, object Message);

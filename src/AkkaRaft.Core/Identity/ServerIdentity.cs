namespace AkkaRaft.Core.Identity;

/// <summary>Identifies a server and its data.</summary>
/// <param name="Id">The server's name.</param>
/// <param name="Incarnation">The data directory's id. It must be on disk before the server starts.</param>
/// <param name="NewHistory">The history id to use if this server founds the cluster.</param>
internal sealed record ServerIdentity(ServerId Id, long Incarnation, long NewHistory);

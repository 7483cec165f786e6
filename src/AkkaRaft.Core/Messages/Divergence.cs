namespace AkkaRaft.Core.Messages;

/// <summary>How a server's state contradicts a digest in the log.</summary>
/// <param name="LastEqual">The last index at which the state was known to be right, or 0.</param>
/// <param name="Compared">The index at which it differs.</param>
/// <param name="Doubted">
/// The first entry between the two that the server has applied only in a later term, perhaps with later code; otherwise
/// <paramref name="Compared"/>. A leader that has not applied this entry itself cannot tell that the server's code is wrong.
/// </param>
internal sealed record Divergence(LogIndex LastEqual, LogIndex Compared, LogIndex Doubted);

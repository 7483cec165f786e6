namespace AkkaRaft.Server;

/// <summary>The cause of a refusal if a peer remembers more than this server's disk has. It concerns all servers on that disk.</summary>
/// <param name="proof">What is missing.</param>
#pragma warning disable CA1032, CA1064 // It is never thrown, and only tells the server's host what kind of refusal this is.
internal sealed class OutdatedCopyException(string proof) : Exception(proof);

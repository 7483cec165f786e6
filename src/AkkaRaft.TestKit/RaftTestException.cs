namespace AkkaRaft.TestKit;

/// <summary>A wait timed out, or a Raft invariant was violated.</summary>
public sealed class RaftTestException(string message) : Exception(message);

namespace AkkaRaft.TestKit;

/// <summary>Thrown when a wait times out or a Raft invariant is violated.</summary>
public sealed class RaftTestException(string message) : Exception(message);

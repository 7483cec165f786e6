namespace AkkaRaft.Core;

/// <summary>A server's state violates the protocol. The server must stop.</summary>
public sealed class InvariantViolationException(string message) : Exception(message);

namespace AkkaRaft.Simulation;

/// <summary>
/// The run has reached a case for which the library promises nothing: a server has applied a command, and shown its effect in an event or a
/// snapshot, but a majority has failed at it and left it out. The run ends there, and is counted.
/// </summary>
internal sealed class KnownLimitException(string facts) : Exception(facts);

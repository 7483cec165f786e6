namespace AkkaRaft.Simulation;

/// <summary>
/// The run has reached a limitation that the guide documents: a server exposed the effect of a command in an event or a snapshot, but was
/// unreachable when the others skipped that command. The run ends there, and is counted.
/// </summary>
internal sealed class KnownLimitException(string facts) : Exception(facts);

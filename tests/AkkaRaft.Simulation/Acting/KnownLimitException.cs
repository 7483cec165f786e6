namespace AkkaRaft.Simulation;

/// <summary>
/// The run has reached a limit that the guide names: a server has shown the effect of a command in an event or a snapshot, but was away
/// when the others skipped that command. The run ends there, and is counted.
/// </summary>
internal sealed class KnownLimitException(string facts) : Exception(facts);

namespace AkkaRaft.Simulation;

/// <summary>
/// The run has reached a case for which the library promises nothing: a server has shown the effect of a command, but a majority has failed
/// at it and left it out. That takes different builds, or a command that is not deterministic. The run ends there, and is counted.
/// </summary>
internal sealed class KnownLimitException(string facts) : Exception(facts);

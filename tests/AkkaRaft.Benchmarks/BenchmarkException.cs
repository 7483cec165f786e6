namespace AkkaRaft.Benchmarks;

/// <summary>Something is missing, or a process misbehaved. The message is for the user.</summary>
internal sealed class BenchmarkException(string message, Exception? cause = null) : Exception(message, cause);

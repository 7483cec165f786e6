namespace AkkaRaft.Node.Hosting;

/// <summary>An error that the user can correct, with a one-line message.</summary>
internal sealed class NodeException(string message, int exitCode, Exception? inner = null) : Exception(message, inner)
{
    public int ExitCode { get; } = exitCode;

    public IReadOnlyList<string> Unresponsive { get; init; } = [];
}

internal static class ExitCodes
{
    public const int Success = 0;
    public const int Failure = 1;
    public const int WrongUse = 2;

    /// <summary>The outcome is unknown: the write or change may still take effect.</summary>
    public const int InDoubt = 3;

    /// <summary>An unhandled exception, which is a bug.</summary>
    public const int Fault = 4;
}

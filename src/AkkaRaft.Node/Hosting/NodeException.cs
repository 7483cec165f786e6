using System.Net.Sockets;

namespace AkkaRaft.Node.Hosting;

/// <summary>An error that the user can correct, with a one-line message.</summary>
internal sealed class NodeException(string message, int exitCode, Exception? inner = null) : Exception(message, inner)
{
    public int ExitCode { get; } = exitCode;

    public IReadOnlyList<string> Unresponsive { get; init; } = [];

    /// <summary>Explains a failure to listen on a port. Returns null if the cause is not a socket error.</summary>
    public static NodeException? CannotListen(Exception failure, string endpoint, (string Port, string Both) settings) => failure switch
    {
        SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => new NodeException(
            $"The address {endpoint} is in use by another process. Stop that process, or set {settings.Port} to a free port.",
            ExitCodes.Failure),
        SocketException => new NodeException($"Cannot listen on {endpoint}: {failure.Message}. Check {settings.Both}.", ExitCodes.Failure),
        AggregateException all =>
            all.InnerExceptions.Select(each => CannotListen(each, endpoint, settings)).FirstOrDefault(error => error is not null),
        { InnerException: { } inner } => CannotListen(inner, endpoint, settings),
        _ => null,
    };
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

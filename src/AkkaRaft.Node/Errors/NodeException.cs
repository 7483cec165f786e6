using System.Net.Sockets;

namespace AkkaRaft.Node.Errors;

/// <summary>An error that the user can correct, with a one-line message.</summary>
internal sealed class NodeException(string message, int exitCode, Exception? inner = null) : Exception(message, inner)
{
    public int ExitCode { get; } = exitCode;

    public IReadOnlyList<string> Unresponsive { get; init; } = [];

    /// <summary>Explains a failure to listen on a port. Returns null if the cause is not a socket error.</summary>
    public static NodeException? CannotListen(Exception failure, string endpoint, ListenKeys keys) => failure switch
    {
        SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => new NodeException(
            $"The address {endpoint} is in use by another process. Stop that process, or set {keys.Port} to a free port.",
            ExitCodes.Failure),
        SocketException => new NodeException(
            $"Cannot listen on {endpoint}: {failure.Message}. Check {keys.HostAndPort}.", ExitCodes.Failure),
        AggregateException all =>
            all.InnerExceptions.Select(each => CannotListen(each, endpoint, keys)).FirstOrDefault(error => error is not null),
        { InnerException: { } inner } => CannotListen(inner, endpoint, keys),
        _ => null,
    };
}

/// <summary>The names of the settings that choose a listener's address, for error messages.</summary>
internal sealed record ListenKeys(string Port, string HostAndPort);

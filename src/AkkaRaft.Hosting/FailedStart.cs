using System.Net.Sockets;
using Akka.Configuration;
using Akka.Remote;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Hosting;

/// <summary>Explains the failures at startup that an operator can correct, and ends the process with exit code 1 after them.</summary>
internal static class FailedStart
{
    private static int _isWatching;
    private static volatile bool _isInterrupted;

    /// <summary>Notes that a host was told to stop before it had started. Its remaining services then throw, as Kestrel does.</summary>
    public static void OnInterrupted() => _isInterrupted = true;

    /// <summary>Returns the reason in one line, or null if the exception is a bug that deserves its stack trace.</summary>
    public static string? Explain(Exception failure) => failure switch
    {
        RaftStartException or RaftConfigurationException or ConfigurationException or ArgumentException { Source: "AkkaRaft" } =>
            PlainText.OneLine(failure.Message),
        _ => WhyCannotListen(failure),
    };

    /// <summary>Explains why Akka.Remote could not listen. Returns null for other failures.</summary>
    public static string? WhyCannotListen(Exception? failure)
    {
        // Akka.Remote names the address only in its message, which is "Failed to bind to [ADDRESS]. See InnerException for details."
        const string start = "Failed to bind to [";
        if (failure is not RemoteTransportException { InnerException: { } cause }
            || !failure.Message.StartsWith(start, StringComparison.Ordinal))
        {
            return failure is null ? null : WhyCannotListen(failure.InnerException);
        }

        var address = failure.Message[start.Length..failure.Message.LastIndexOf(']')].Replace("Unspecified/", "", StringComparison.Ordinal);
        return cause.GetBaseException() is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }
            ? $"The address {address} is in use by another process. Stop that process, or give this host another port."
            : $"The host cannot listen on {address}: {cause.GetBaseException().Message}. Use an address of this machine."
                + " To advertise another one, set BindAddress, or pass hostname and publicHostname to WithRemoting.";
    }

    /// <summary>
    /// Makes an unhandled failure to start end the process with exit code 1. The runtime would abort with a stack trace and a core dump. An
    /// interrupted start ends without an error. An application that catches the exception is not affected, and neither are other
    /// exceptions.
    /// </summary>
    public static void ExitIfUnhandled()
    {
        if (Interlocked.Exchange(ref _isWatching, 1) == 0)
        {
            AppDomain.CurrentDomain.UnhandledException += (_, unhandled) => Exit(unhandled.ExceptionObject as Exception);
        }
    }

    private static void Exit(Exception? failure)
    {
        if (failure is AggregateException { InnerExceptions: [var only] })
        {
            failure = only;
        }

        if (failure is OperationCanceledException && _isInterrupted)
        {
            Environment.Exit(Environment.ExitCode);
        }

        var why = failure is RaftStartException or RaftConfigurationException ? Explain(failure) : WhyCannotListen(failure);
        if (why is null)
        {
            return;
        }

        if (failure is not RaftStartException { IsLogged: true })
        {
            Console.Error.WriteLine($"Raft cannot start: {why}");
        }

        Environment.Exit(1);
    }
}

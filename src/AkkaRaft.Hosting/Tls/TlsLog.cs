using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Hosting.Tls;

/// <summary>Logs one line per refused TLS connection, in place of Akka.Remote's stack traces and byte dumps.</summary>
internal sealed partial class TlsLog(ActorSystem system)
{
    private const int MaxRemembered = 256;
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(10);
    private const string Unfinished = "did not finish the handshake";

    /// <summary>
    /// How long to ignore "closed" events after a refusal, because Akka.Remote reports a refused connection as closed too.
    /// </summary>
    private static readonly TimeSpan EchoOfRefusal = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, long> _writtenAt = new();
    private readonly BoundedLog _log = BoundedLog.For(system, typeof(TlsLog));

    /// <summary>
    /// When an outgoing connection was last refused. It starts one second in the past, so that the first event is not taken for an echo.
    /// </summary>
    private long _refusedOutgoingAt = Stopwatch.GetTimestamp() - Stopwatch.Frequency;

    public void Refused(string peer, bool isOutgoing, string why)
    {
        var now = Stopwatch.GetTimestamp();
        if (isOutgoing && why == Unfinished && Stopwatch.GetElapsedTime(Volatile.Read(ref _refusedOutgoingAt), now) < EchoOfRefusal)
        {
            return;
        }

        if (isOutgoing)
        {
            Volatile.Write(ref _refusedOutgoingAt, now);
        }

        // Ignore the port when detecting repeats, because it changes with every incoming connection.
        var what = $"{peer[..Math.Max(0, peer.LastIndexOf(':'))]} {why}";
        if (_writtenAt.TryGetValue(what, out var before) && Stopwatch.GetElapsedTime(before, now) < Quiet)
        {
            return;
        }

        if (_writtenAt.Count >= MaxRemembered)
        {
            _writtenAt.Clear();
        }

        _writtenAt[what] = now;
        _log.Warning("Refused a TLS connection {Direction} {Peer}: it {Why}.", isOutgoing ? "to" : "from", peer, why);
    }

    /// <summary>Handles a log event of Akka's transport. These events are its only report of a failed handshake.</summary>
    public void Translate(LogEvent line)
    {
        var text = $"{line.Message}";
        if (!OwnLines().IsMatch($"{text} {line.Cause}"))
        {
            system.EventStream.Publish(line);
        }

        var match = Peer().Match(text);
        if (line is not (Warning or Error) || !match.Success)
        {
            return;
        }

        var why = match.Groups["anonymous"].Success ? "presents no certificate" : WhyFailed((line as Error)?.Cause);
        if (why is not null)
        {
            Refused(match.Groups["remote"].Value, isOutgoing: line.LogSource.Contains("Client", StringComparison.Ordinal), why);
        }
    }

    [GeneratedRegex(
        "(TLS handshake failed on (channel|outbound)|Rejected incoming connection from .* due to TLS handshake|TLS exception on channel"
        + "|Error caught channel .*NotSslRecord|Mutual TLS required but)",
        RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex OwnLines();

    [GeneratedRegex(@"^(?<anonymous>Mutual TLS required but) .* from (?<remote>\S+)|->(?<remote>\S+)\]\(Id=")]
    private static partial Regex Peer();

    /// <summary>Describes why a handshake failed. Returns null if the cause is unknown or was logged by the certificate check.</summary>
    private static string? WhyFailed(Exception? cause) => cause switch
    {
        null => null,
        { InnerException: { } inner } => WhyFailed(inner),
        { Message: "Channel is closed" } => Unfinished,
        _ when cause.GetType().Name == "NotSslRecordException" => "does not speak TLS",
        _ when cause.Message.Contains("RemoteCertificateValidationCallback", StringComparison.Ordinal) => null,
        _ => $"failed the handshake ({CertificateCheck.OneLine(cause.Message)})",
    };
}

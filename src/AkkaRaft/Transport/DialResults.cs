using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Transport;

/// <summary>
/// Remembers how the last attempt to connect to each address has ended, for logs, statuses and errors. Akka.Remote never tells a sender
/// why its message was dropped. Thread-safe.
/// </summary>
internal sealed class DialResults(ActorSystem system)
{
    public const string Refused = "the connection was refused";
    public const string TimedOut = "the connection timed out";
    public const string NeedsTls = "it closed the connection without a handshake. It may require TLS, or forward to a node that is down";
    public const string LacksTls =
        "did not finish the handshake. It may not use TLS, have too many connections, or forward to a node that is down";
    public const string NeedsCertificate = "it refuses a caller without a certificate";
    public const string OwnTransport = "AkkaRaft's transport, which TLS and akka-raft.event-loop select";

    private const int MaxResults = 1024;

    /// <summary>An older failure says nothing about the present. With Akka's defaults, one attempt can take 15 s.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(20);
    private static readonly ConditionalWeakTable<ActorSystem, DialResults> BySystem = [];

    private readonly ConcurrentDictionary<Endpoint, Result> _results = new();
    private readonly ConcurrentDictionary<Endpoint, string> _logged = new();
    private readonly ConcurrentDictionary<Endpoint, int> _rotations = new();

    /// <summary>Whether the transport reports its attempts itself. It knows more than Akka's events say.</summary>
    public bool IsFedByTransport { get; set; }

    private TimeSpan Now => system.Scheduler.MonotonicClock;

    public static DialResults Of(ActorSystem system) => BySystem.GetValue(system, _ => new DialResults(system));

    public static string Describe(Exception failure) => failure.GetBaseException() switch
    {
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData } => "the name is unknown",
        SocketException { SocketErrorCode: SocketError.TryAgain } => "the name is unknown, because no name server could answer",
        SocketException { SocketErrorCode: SocketError.HostUnreachable or SocketError.NetworkUnreachable } => "there is no route to it",
        SocketException { SocketErrorCode: SocketError.ConnectionRefused } => Refused,
        SocketException { SocketErrorCode: SocketError.TimedOut } or TimeoutException or OperationCanceledException => TimedOut,

        // Akka's own transport keeps only the text of these two.
        { Message: var text } when text.Contains("refused", StringComparison.Ordinal) => Refused,
        { Message: var text } when text.Contains("timed out", StringComparison.Ordinal) => TimedOut,
        var other => FailureText.LineOf(other),
    };

    /// <summary>Appends the lines from <see cref="Explain"/> to a message that does not end with a period.</summary>
    public static string Append(string message, IEnumerable<string> failures) => string.Join("; ", failures.Prepend(message));

    public void OnFailed(Address node, string why) => Remember(node, new Result(Now, why));

    /// <summary>Records what the node at an address has said about itself in its handshake.</summary>
    public void OnGreeted(Address node, Address advertised, bool takesAnyAddress) =>
        Remember(node, new Result(Now, Failure: null, advertised, takesAnyAddress));

    /// <summary>Returns the advertised address of the node that an address leads to. If that is unknown, returns the argument.</summary>
    public Address NodeAt(Address dialed) => _results.GetValueOrDefault(new Endpoint(dialed))?.Advertised ?? dialed;

    /// <summary>Makes later connections to a name begin with the next of its addresses.</summary>
    public void Rotate(Address node) => _rotations.AddOrUpdate(new Endpoint(node), 1, static (_, rotations) => rotations + 1);

    /// <summary>Returns the addresses of a node's name in the order in which to try them.</summary>
    public IPAddress[] InOrder(Address node, IPAddress[] addresses)
    {
        var first = _rotations.GetValueOrDefault(new Endpoint(node)) % Math.Max(1, addresses.Length);
        return [.. addresses[first..], .. addresses[..first]];
    }

    /// <summary>Forgets a failure, because one of the two ends has connected.</summary>
    public void OnAssociated(Address node)
    {
        var endpoint = new Endpoint(node);
        if (_results.TryGetValue(endpoint, out var result) && result.Failure is not null)
        {
            _results.TryRemove(KeyValuePair.Create(endpoint, result));
        }

        if (WhyUnreachable(node, isClient: false) is null)
        {
            _logged.TryRemove(endpoint, out _);
        }
    }

    /// <summary>Returns a line for each of these nodes that is known to be unreachable. Only a client can use a forwarded port.</summary>
    public IReadOnlyList<string> Explain(IEnumerable<Address> nodes, bool isClient = false) =>
    [
        .. from node in nodes.Distinct()
           let why = WhyUnreachable(node, isClient)
           where why is not null
           select $"cannot connect to {new Endpoint(node)}: {why}",
    ];

    /// <summary>Logs why a silent peer is unreachable, if that is known and has changed.</summary>
    public void Report(Address peer)
    {
        var endpoint = new Endpoint(peer);
        if (WhyUnreachable(peer, isClient: false) is not { } why || _logged.GetValueOrDefault(endpoint) == why)
        {
            return;
        }

        // Nodes never start at the same moment, so a refusal is routine.
        _logged[endpoint] = why;
        var level = why.StartsWith(Refused, StringComparison.Ordinal) ? LogLevel.InfoLevel : LogLevel.WarningLevel;
        BoundedLog.For(system, typeof(DialResults)).Log(level, cause: null, "Cannot connect to {Peer}: {Why}", $"{endpoint}", why);
    }

    private string? WhyUnreachable(Address node, bool isClient) => _results.GetValueOrDefault(new Endpoint(node)) switch
    {
        null => null,
        { Advertised: null } failed => Now - failed.At < MaxAge ? failed.Failure : null,
        { Advertised.System: var name } when name != node.System =>
            $"its actor system is named '{name}', not '{node.System}'. Use {name}@{new Endpoint(node)}",
        { Advertised: var own } when new Endpoint(own) == new Endpoint(node) => null,
        { Advertised: var own } when !isClient =>
            $"it leads to the node at {new Endpoint(own)}, but members and proxies need each node's own address",
        { Advertised: var own, TakesAnyAddress: false } =>
            $"it leads to the node at {new Endpoint(own)}, and Akka's own transport answers only there. Use that address, or give the node"
            + $" {OwnTransport}",
        _ => null,
    };

    private void Remember(Address node, Result result)
    {
        if (_results.Count >= MaxResults)
        {
            _results.Clear();
            _logged.Clear();
            _rotations.Clear();
        }

        _results[new Endpoint(node)] = result;
    }

    private sealed record Result(TimeSpan At, string? Failure, Address? Advertised = null, bool TakesAnyAddress = false);

    /// <summary>An address without its protocol, which differs between the layers of Akka.Remote.</summary>
    private readonly record struct Endpoint(string? Host, int? Port)
    {
        public Endpoint(Address address)
            : this(address.Host, address.Port)
        {
        }

        public override string ToString() => $"{Host}:{Port}";
    }
}

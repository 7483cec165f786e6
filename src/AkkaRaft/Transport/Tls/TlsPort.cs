using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;

namespace AkkaRaft.Transport;

/// <summary>
/// Does the TLS handshakes of a <see cref="TcpTransport"/>, and gives each connection its role. It closes a connection when its certificate
/// loses that role. Thread-safe.
/// </summary>
internal sealed class TlsPort
{
    private readonly ActorSystem _system;
    private readonly TlsIdentity _identity;
    private readonly ConnectionGate _gate;
    private readonly AccessLog _access;
    private readonly BoundedLog _log;
    private readonly FairWorker _handshakes = new("akka-handshakes");

    /// <summary>How many connections clients may have. The rest of the port is kept for members that reconnect.</summary>
    private readonly int _maxClients;

    // Compare by reference, because Akka treats two connections between the same addresses as equal.
    private readonly ConcurrentDictionary<TcpConnection, Handshake> _peers = new(ReferenceEqualityComparer.Instance);
    private int _clients;

    public TlsPort(ActorSystem system, TlsTransportSetup setup)
    {
        var limits = GatedTransport.LimitsOf(system);
        _system = system;
        _identity = setup.Identity;
        IsMutual = setup.IsMutual;
        _access = AccessLog.OfRemoting(system);
        _gate = new ConnectionGate(limits, () => _access, TimeProvider.System);
        _maxClients = limits.Total - (limits.Total / 4);
        _log = BoundedLog.For(system, typeof(TlsPort));
    }

    /// <summary>Whether callers must present a certificate.</summary>
    public bool IsMutual { get; }

    /// <summary>Follows the changes of the files until it is cancelled.</summary>
    public Task WatchAsync(CancellationToken stop) => _identity.WatchAsync(_log, CheckAllAgain, stop);

    /// <summary>Returns who has opened a connection. If the caller is refused, this closes it and returns null.</summary>
    public async Task<RemoteCaller?> AcceptAsync(TcpConnection connection)
    {
        var ip = connection.RemoteAddress.Host!.Trim('[', ']');
        var handshake = new Handshake(_identity, host: null);

        // The gate closes a connection whose handshake takes too long, and logs that.
        if (handshake.Certificates.Own is not { } own || _gate.TryEnter(ip, connection.Close) is not { } ticket)
        {
            connection.Close();
            return null;
        }

        WhenClosed(connection, ticket.Dispose);
        if (!await TryAuthenticateAsync(connection, handshake, own).ConfigureAwait(false))
        {
            connection.Close();
            return null;
        }

        ticket.Admit();
        if (IsMutual)
        {
            Track(connection, handshake);
        }

        var certificate = handshake.Verdict is { } verdict ? $" with the certificate {verdict.Subject}" : "";
        var caller = new RemoteCaller(connection.Endpoint + certificate, handshake.Verdict is { Role: CertificateRole.Client });
        return !caller.HasClientRole || TryAddClient(connection, caller.Name) ? caller : null;
    }

    /// <summary>Completes the handshake of an outgoing connection.</summary>
    /// <exception cref="InvalidAssociationException">It has failed, and the connection is closed. The message says why.</exception>
    public async Task ConnectAsync(TcpConnection connection, CancellationToken deadline)
    {
        var host = connection.RemoteAddress.Host!;
        var handshake = new Handshake(_identity, host);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host.Trim('[', ']'),
            ClientCertificateContext = IsMutual ? handshake.Certificates.Own : null,
            RemoteCertificateValidationCallback = handshake.Validate,
            CertificateChainPolicy = CertificateCheck.OfflinePolicy(),
            AllowRenegotiation = false,
            AllowTlsResume = false,
        };
        try
        {
            using var timeout = deadline.Register(connection.Close);
            await connection.Encrypt().AuthenticateAsClientAsync(options, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception cause) when (IsFailedHandshake(cause))
        {
            var why = deadline.IsCancellationRequested
                ? "did not answer the handshake within akka.remote.dot-netty.tcp.connection-timeout"
                : handshake.WhyFailed(cause);
            connection.Close();
            var failure = deadline.IsCancellationRequested ? TcpTransport.SilentHandshake : $"it {why}";
            DialResults.Of(_system).OnFailed(connection.RemoteAddress, failure);
            LogRefusal(connection, isOutgoing: true, why);
            throw new InvalidAssociationException($"The TLS handshake with {connection.RemoteAddress} failed: it {why}.");
        }

        Track(connection, handshake);
    }

    /// <summary>
    /// Logs and returns why a node has closed the connection without a frame. With TLS 1.3, the caller's handshake ends before the node has
    /// seen its certificate, so this is how a refusal looks.
    /// </summary>
    public string OnTurnedAway(Address node)
    {
        var why = IsMutual && _identity.Current.Own?.TargetCertificate is { } own
            ? $"it refuses the caller with this certificate ({own.Subject}, signed by {own.Issuer}). Its log says why"
            : DialResults.NeedsCertificate;
        _log.Warning("{Node} closed the connection right after the TLS handshake: {Why}.", node, why);
        return why;
    }

    // SslStream throws InvalidOperationException or ArgumentException if its stream is closed before or during the handshake.
    private static bool IsFailedHandshake(Exception cause) =>
        TcpConnection.IsEnd(cause) || cause is CryptographicException or InvalidOperationException or ArgumentException;

    private static void WhenClosed(TcpConnection connection, Action action) =>
        connection.WhenClosed.ContinueWith(_ => action(), TaskScheduler.Default);

    private async Task<bool> TryAuthenticateAsync(TcpConnection connection, Handshake handshake, SslStreamCertificateContext own)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = own,
            ClientCertificateRequired = IsMutual,
            RemoteCertificateValidationCallback = IsMutual ? handshake.Validate : null,
            CertificateChainPolicy = CertificateCheck.OfflinePolicy(),
            AllowRenegotiation = false,

            // A resumed session has no intermediate certificates, which decide the role.
            AllowTlsResume = false,
        };
        try
        {
            switch (await connection.PeekAsync().ConfigureAwait(false))
            {
                case null:
                    // A health check that only connects is not worth a line.
                    return false;
                case not TcpConnection.TlsHandshakeType:
                    LogRefusal(connection, isOutgoing: false, "does not speak TLS");
                    return false;
            }

            await connection.EncryptAsServerAsync(options, _handshakes).ConfigureAwait(false);
            return !IsMutual || handshake.Verdict?.Role is not null;
        }
        catch (Exception cause) when (IsFailedHandshake(cause))
        {
            if (!connection.WhenClosed.IsCompleted)
            {
                LogRefusal(connection, isOutgoing: false, handshake.WhyFailed(cause));
            }

            return false;
        }
    }

    private bool TryAddClient(TcpConnection connection, string caller)
    {
        WhenClosed(connection, () => Interlocked.Decrement(ref _clients));
        if (Interlocked.Increment(ref _clients) > _maxClients)
        {
            var why = $"clients have {_maxClients} connections, and the rest is kept for members{GatedTransport.TotalAdvice}";
            _access.Refused(RefusalKind.Limit, AccessLog.CallerOf(caller), "a connection", why);
            connection.Close();
            return false;
        }

        return true;
    }

    private void Track(TcpConnection connection, Handshake handshake)
    {
        _peers[connection] = handshake;
        WhenClosed(connection, () => _peers.TryRemove(connection, out _));

        // The files may have changed during the handshake.
        if (!ReferenceEquals(handshake.Certificates, _identity.Current))
        {
            CheckAgain(connection, handshake);
        }
    }

    private void CheckAllAgain()
    {
        foreach (var (connection, handshake) in _peers)
        {
            CheckAgain(connection, handshake);
        }
    }

    private void CheckAgain(TcpConnection connection, Handshake handshake)
    {
        var verdict = _identity.Judge(handshake.Presented!, _identity.Current, isConnected: true);
        if (verdict.Role == handshake.Verdict!.Role)
        {
            return;
        }

        var why = verdict.Refusal ?? $"presents a certificate that now has another role ({verdict.Subject})";
        _access.Count(RefusalKind.Certificate);
        _log.About(why).Warning("Closed the TLS connection with {Peer}: it {Why}.", connection.Endpoint, why);
        connection.Close();
    }

    private void LogRefusal(TcpConnection connection, bool isOutgoing, string why)
    {
        if (isOutgoing)
        {
            _log.Warning("Refused a TLS connection to {Peer}: it {Why}.", connection.RemoteAddress, why);
            return;
        }

        // A caller chooses its port and the names in its certificate, so these must not make its lines count as different ones.
        _access.Count(RefusalKind.Certificate);
        var kind = why.Split('(')[0].TrimEnd("0123456789-: UTC".ToCharArray());
        _log.About(kind).Warning("Refused a TLS connection from {Peer}: it {Why}.", connection.Endpoint, why);
    }

    /// <summary>One handshake: the certificates that it uses, and what it has found out about the peer.</summary>
    private sealed class Handshake(TlsIdentity identity, string? host)
    {
        public TlsCertificates Certificates { get; } = identity.Current;

        public PresentedChain? Presented { get; private set; }

        public CertificateVerdict? Verdict { get; private set; }

        public bool Validate(object stream, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            Presented = PresentedChain.Of(certificate, chain, host);
            Verdict = identity.Judge(Presented, Certificates);
            return Verdict.Role is not null;
        }

        public string WhyFailed(Exception cause) => (Verdict?.Refusal, cause) switch
        {
            ({ } refusal, _) => refusal,
            _ when cause is CryptographicException unverified => CertificateCheck.WhyUnverified(unverified),
            (_, IOException) when host is null => "did not finish the handshake. It may not trust this node's certificate",
            (_, IOException) => DialResults.LacksTls,
            _ => $"failed the handshake ({PlainText.OfPeer(cause.GetBaseException().Message)})",
        };
    }
}

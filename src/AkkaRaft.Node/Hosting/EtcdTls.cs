using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using AkkaRaft.Diagnostics;
using AkkaRaft.Etcd.Services;
using AkkaRaft.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace AkkaRaft.Node.Hosting;

/// <summary>Makes the etcd port use the current TLS files for each connection, and ends the connections of a revoked certificate.</summary>
internal sealed class EtcdTls(TlsIdentity identity)
{
    private readonly ConcurrentDictionary<ConnectionContext, PresentedChain> _clients = new();

    /// <summary>The connection whose handshake is running. Kestrel does not pass it to the check of a certificate.</summary>
    private readonly AsyncLocal<ConnectionContext> _handshaking = new();
    private AccessLog? _log;

    public HttpsConnectionAdapterOptions Options => new()
    {
        // Kestrel needs a certificate to start. Each connection gets the current one instead.
        ServerCertificate = identity.Current.Own!.TargetCertificate,
        ClientCertificateMode = AsksForCertificates ? ClientCertificateMode.RequireCertificate : ClientCertificateMode.NoCertificate,
        ClientCertificateValidation = Validate,
        OnAuthenticate = OnAuthenticate,
    };

    private bool AsksForCertificates => identity.Files.ClientCa is not null;

    /// <summary>Follows the changes of the files until it is cancelled.</summary>
    public Task WatchAsync(ActorSystem system, CancellationToken stop)
    {
        _log = new AccessLog(system, AccessLog.EtcdPort);
        return identity.WatchAsync(BoundedLog.For(system, typeof(EtcdTls)), CheckAllAgain, stop);
    }

    private void OnAuthenticate(ConnectionContext connection, SslServerAuthenticationOptions tls)
    {
        tls.ServerCertificate = null;
        tls.ServerCertificateContext = identity.Current.Own;
        tls.CertificateChainPolicy = CertificateCheck.OfflinePolicy();
        if (!AsksForCertificates)
        {
            return;
        }

        // A resumed session has no intermediate certificates, so it could not be checked.
        tls.AllowTlsResume = false;
        _handshaking.Value = connection;
    }

    private bool Validate(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        // Add the connection before it is judged, or a change of the files in between would miss it.
        var connection = _handshaking.Value!;
        var presented = PresentedChain.Of(certificate, chain, host: null);
        _clients[connection] = presented;
        connection.Features.GetRequiredFeature<EtcdConnection>().Chain = presented.Certificates;
        connection.ConnectionClosed.Register(() => _clients.TryRemove(connection, out _));
        return Accepts(connection, presented, isConnected: false);
    }

    private void CheckAllAgain()
    {
        foreach (var (connection, presented) in _clients)
        {
            if (!Accepts(connection, presented, isConnected: true))
            {
                connection.Abort();
            }
        }
    }

    private bool Accepts(ConnectionContext connection, PresentedChain presented, bool isConnected)
    {
        if (identity.Judge(presented, identity.Current, isConnected).Refusal is not { } why)
        {
            return true;
        }

        _log?.Refused(RefusalKind.Certificate, AccessLog.CallerOf($"{connection.RemoteEndPoint}"), "a TLS connection", $"it {why}");
        return false;
    }
}

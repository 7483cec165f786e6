using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;

namespace AkkaRaft.Node.Tls;

internal static class TlsSetup
{
    private const string EnableKey = "akka.remote.dot-netty.tcp.enable-ssl";

    /// <summary>Akka.Remote 1.5.74 runs coordinated shutdown after some failed TLS handshakes. This keeps the system alive.</summary>
    private const string OutliveRefusals =
        """
        akka.coordinated-shutdown {
          terminate-actor-system = off
          run-by-actor-system-terminate = off
        }
        """;

    public static ActorSystem Start(string name, Config config, TlsIdentity? identity, bool mutual, params IEnumerable<Setup> more)
    {
        if (config.GetBoolean(EnableKey))
        {
            config = ConfigurationFactory.ParseString(OutliveRefusals).WithFallback(config);
        }

        if (identity is null)
        {
            return ActorSystem.Create(
                name, ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(config), RemotingLog.Filter(), .. more]));
        }

        var refusals = new TlsLog();
        var tls = new DotNettySslSetup(
            identity.Certificate, suppressValidation: false, mutual, validateCertificateHostname: identity.ValidateHostName, Validate);
        var bootstrap = BootstrapSetup.Create().WithConfig(config);
        var system = ActorSystem.Create(name, ActorSystemSetup.Create([bootstrap, tls, RemotingLog.Filter(TlsLog.OwnLines()), .. more]));
        refusals.ListenIn(system);
        return system;

        bool Validate(X509Certificate2? certificate, X509Chain? chain, string peer, SslPolicyErrors errors, ILoggingAdapter log)
        {
            var host = HostOf(peer);
            if (CertificateCheck.WhyRefused(certificate, chain, identity, host) is not { } why)
            {
                return true;
            }

            refusals.Refused(log, peer, host ?? TlsLog.HostOf(peer), host is not null, why);
            return false;
        }
    }

    /// <summary>Null for incoming connections, which Akka.Remote names by endpoint instead of <c>ssl.tcp://system@host:port</c>.</summary>
    private static string? HostOf(string peer) => Uri.TryCreate(peer, UriKind.Absolute, out var address) && address.Host.Length > 0
        ? address.Host
        : null;
}

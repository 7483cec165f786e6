using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Node.Hosting;

namespace AkkaRaft.Node.Tls;

/// <summary>Starts an actor system, with TLS if the process has a certificate.</summary>
internal static class TlsSetup
{
    /// <summary>Keeps the system alive when Akka.Remote 1.5.74 runs coordinated shutdown after a failed TLS handshake.</summary>
    private const string OutliveRefusals =
        "akka.coordinated-shutdown.terminate-actor-system = off\nakka.coordinated-shutdown.run-by-actor-system-terminate = off";

    public static ActorSystem Start(string name, Config config, TlsIdentity? identity, bool mutual, params IEnumerable<Setup> more)
    {
        var bootstrap = BootstrapSetup.Create().WithConfig(
            config.GetBoolean(NodeTls.EnableKey) ? ConfigurationFactory.ParseString(OutliveRefusals).WithFallback(config) : config);
        if (identity is null)
        {
            return ActorSystem.Create(name, ActorSystemSetup.Create([bootstrap, RemotingLog.Filter(), .. more]));
        }

        var refusals = new TlsLog();
        var tls = new DotNettySslSetup(identity.Certificate, suppressValidation: false, mutual, identity.Files.ValidateHostName, Validate);
        var system = ActorSystem.Create(name, ActorSystemSetup.Create([bootstrap, tls, RemotingLog.Filter(TlsLog.OwnLines()), .. more]));
        refusals.ListenIn(system);
        return system;

        bool Validate(X509Certificate2? certificate, X509Chain? chain, string peer, SslPolicyErrors errors, ILoggingAdapter log)
        {
            // For an outgoing connection, peer has the form ssl.tcp://system@host:port. For an incoming one, it is the remote endpoint.
            var target = Uri.TryCreate(peer, UriKind.Absolute, out var address) && address.Host.Length > 0 ? address : null;
            if (CertificateCheck.WhyRefused(certificate, chain, identity, target?.Host) is not { } why)
            {
                return true;
            }

            identity.LastRefusal = $"The node at {target?.Authority ?? peer} {why}.";
            refusals.Refused(log, peer, isOutgoing: target is not null, why);
            return false;
        }
    }
}

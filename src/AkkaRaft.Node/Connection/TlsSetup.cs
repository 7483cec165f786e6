using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Connection;

/// <summary>Starts an actor system, with TLS if it gets an identity.</summary>
internal static class TlsSetup
{
    public static ActorSystem Start(string name, Config config, TlsIdentity? identity, bool mutual, params IEnumerable<Setup> more)
    {
        var whole = identity is null ? config : config.WithFallback(TlsTransportSetup.Settings);
        var setups = ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(whole), RemotingLog.Filter(), .. more]);
        if (identity is not null)
        {
            var tls = new TlsTransportSetup(identity, mutual);
            setups = setups.And(tls).And(tls.Certificates);
        }

        // ActorSystem.Create does the same, but first looks for an App.config that it does not use. That loads the whole XML stack.
        var system = new ActorSystemImpl(name, whole, setups);
        system.Start();
        return system;
    }
}

using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Remote;
using AkkaRaft.Remote.Tls;
using AkkaRaft.Settings;

namespace AkkaRaft.Hosting;

/// <summary>Turns TLS on in a host, and refuses to start if it would not work.</summary>
internal static class HostedTls
{
    public static AkkaConfigurationBuilder AddTo(AkkaConfigurationBuilder akka, TlsFiles files)
    {
        if (akka.Setups.OfType<TlsTransportSetup>().Any())
        {
            throw new InvalidOperationException("WithRaftTls was called twice: an actor system has only one certificate.");
        }

        var setup = new TlsTransportSetup(Load(files), mutual: true);
        return akka.WithRaftDefaults(TlsTransportSetup.Settings)
            .AddSetup(setup)
            .AddSetup(setup.Certificates)
            .WithActors((system, _) => Check(system, isServer: false));
    }

    /// <summary>
    /// Checks that the application's settings leave TLS on, and that a server has a member's certificate for its address.
    /// </summary>
    /// <exception cref="RaftStartException">They do not.</exception>
    public static void Check(ActorSystem system, bool isServer)
    {
        if (system.Settings.Setup.Get<TlsTransportSetup>() is not { HasValue: true } setup)
        {
            return;
        }

        try
        {
            CheckSettings(system);
            if (isServer && ((ExtendedActorSystem)system).Provider.DefaultAddress.Host is { } host)
            {
                setup.Value.Identity.RequireMember(host);
            }
        }
        catch (Exception cause) when (cause is RaftConfigurationException or TlsFileException)
        {
            throw new HostFailures(system).CannotStart(cause.Message, cause);
        }
    }

    private static TlsIdentity Load(TlsFiles files)
    {
        try
        {
            return TlsIdentity.Load(files);
        }
        catch (TlsFileException cause)
        {
            throw new RaftStartException(cause.Message, cause, isLogged: false);
        }
    }

    private static void CheckSettings(ActorSystem system)
    {
        const string remedy = "Remove the setting, or the call of WithRaftTls";
        var reader = new SettingsReader(system.Settings.Config);
        reader.Require(reader.Switch(RemotePort.TlsKey), RemotePort.TlsKey, $"WithRaftTls needs it to be on. {remedy}");
        var usesOwnTransport = reader.Text(TcpTransport.ClassKey) == TcpTransport.ClassName;
        reader.Require(usesOwnTransport, TcpTransport.ClassKey, $"WithRaftTls needs its own transport. {remedy}");
        if (system.Settings.Setup.Get<DotNettySslSetup>().HasValue)
        {
            throw new RaftConfigurationException(nameof(DotNettySslSetup), "set", $"WithRaftTls brings its own certificate. {remedy}");
        }
    }
}

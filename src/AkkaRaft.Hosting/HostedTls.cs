using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Transport;

namespace AkkaRaft.Hosting;

/// <summary>Turns TLS on in a host, and refuses to start if it would not work.</summary>
internal static class HostedTls
{
    public const string HowToRead = "Add that HOCON before WithRaft, and do not call WithRaftTls too";

    public static TlsTransportSetup? SetupOf(AkkaConfigurationBuilder akka) => akka.Setups.OfType<TlsTransportSetup>().FirstOrDefault();

    public static AkkaConfigurationBuilder AddTo(AkkaConfigurationBuilder akka, TlsFiles files)
    {
        if (SetupOf(akka) is not null)
        {
            throw new InvalidOperationException(
                $"WithRaftTls was called twice, or {NodeTls.Section} is set too: an actor system has only one certificate.");
        }

        return Add(akka, new TlsTransportSetup(Load(files), mutual: true));
    }

    /// <summary>Turns TLS on if the HOCON has <c>akka-raft.tls</c>.</summary>
    public static void AddFromHocon(AkkaConfigurationBuilder akka) => HostSettings.Read(akka, config =>
    {
        if (SetupOf(akka) is null && NodeTls.SetupIn(config) is { } setup)
        {
            Add(akka, setup);
        }
    });

    /// <summary>Runs <see cref="NodeTls.Check"/>.</summary>
    /// <exception cref="RaftStartException">It has failed.</exception>
    public static void Check(ActorSystem system, bool isServer)
    {
        try
        {
            NodeTls.Check(system, isServer, HowToRead);
        }
        catch (RaftConfigurationException cause)
        {
            throw new HostFailures(system).CannotStart(cause.Message, cause);
        }
    }

    private static AkkaConfigurationBuilder Add(AkkaConfigurationBuilder akka, TlsTransportSetup setup) => akka
        .WithRaftDefaults(TlsTransportSetup.Settings)
        .AddSetup(setup)
        .AddSetup(setup.Certificates)
        .WithActors((system, _) => Check(system, isServer: false));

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
}

using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>Reads a node's TLS settings and loads its certificate.</summary>
internal static class NodeTls
{
    public const string Section = "akka-raft.tls";
    private const string HostNameKey = Section + ".validate-host-name";
    private const string MutualKey = "akka.remote.dot-netty.tcp.ssl.require-mutual-authentication";

    /// <summary>Returns the configured PEM files, or null if there are none.</summary>
    public static TlsFiles? FilesIn(Config config)
    {
        NodeSection.Check(config, Section, "ca", "client-ca", "crl", "certificate", "key", "validate-host-name");
        if (!IsSet(config))
        {
            return null;
        }

        if (!RemotePort.HasTls(config))
        {
            throw new RaftConfigurationException(RemotePort.TlsKey, "off", $"it must be on when {Section} is set");
        }

        var validateHostName = new SettingsReader(config).Switch(HostNameKey, byDefault: false);
        var files = new TlsFiles(Required("ca"), Required("certificate"), Required("key"), validateHostName)
        {
            ClientCa = Optional("client-ca"),
            Crl = Optional("crl"),
        };
        return IsMutual(config) || files is { ClientCa: null, Crl: null }
            ? files
            : throw new RaftConfigurationException(MutualKey, "off", $"it must be on when {(files.ClientCa ?? files.Crl)!.Name} is set");

        TlsFile? Optional(string key) =>
            config.GetString($"{Section}.{key}") is { Length: > 0 } path ? new TlsFile($"{Section}.{key}", path) : null;

        TlsFile Required(string key) =>
            Optional(key) ?? throw new RaftConfigurationException($"{Section}.{key}", "missing", "the path of a PEM file is expected");
    }

    public static bool IsMutual(Config config) => new SettingsReader(config).Switch(MutualKey, byDefault: true);

    /// <summary>Loads the configured files, or returns null if there are none.</summary>
    /// <exception cref="RaftConfigurationException">A setting is invalid, or a file cannot be used.</exception>
    public static TlsTransportSetup? SetupIn(Config config)
    {
        try
        {
            return FilesIn(config) is { } files ? new TlsTransportSetup(TlsIdentity.Load(files), IsMutual(config)) : null;
        }
        catch (TlsFileException failure)
        {
            throw new RaftConfigurationException(failure.Message, failure);
        }
    }

    /// <summary>Throws unless the transport gets the files that HOCON names. Ignoring a revocation list would let callers in.</summary>
    public static void RequireRead(Config config, TlsTransportSetup? setup, string howToRead)
    {
        if (FilesIn(config) is { } files && files != setup?.Identity.Files)
        {
            throw new RaftConfigurationException(Section, "set", $"it has not been read. {howToRead}");
        }
    }

    /// <summary>
    /// Checks that the application's settings leave TLS on, and that a server has a member's certificate for its address.
    /// </summary>
    /// <exception cref="RaftConfigurationException">They do not.</exception>
    public static void Check(ActorSystem system, bool isServer, string howToRead)
    {
        var setup = system.Settings.Setup.Get<TlsTransportSetup>() is { HasValue: true } found ? found.Value : null;
        RequireRead(system.Settings.Config, setup, howToRead);
        if (setup is null)
        {
            return;
        }

        CheckSettings(system);
        try
        {
            if (isServer && ((ExtendedActorSystem)system).Provider.DefaultAddress.Host is { } host)
            {
                setup.Identity.RequireMember(host);
            }
        }
        catch (TlsFileException failure)
        {
            throw new RaftConfigurationException(failure.Message, failure);
        }
    }

    private static bool IsSet(Config config) => KeyChecks.KeysOf(config, Section).Count > 0;

    private static void CheckSettings(ActorSystem system)
    {
        var reader = new SettingsReader(system.Settings.Config);
        var source = IsSet(reader.Config) ? Section : "WithRaftTls";
        var remedy = $"Remove the setting, or {source}";
        reader.Require(reader.Switch(RemotePort.TlsKey), RemotePort.TlsKey, $"{source} needs it to be on. {remedy}");
        var usesOwnTransport = reader.Text(TcpTransport.ClassKey) == TcpTransport.ClassName;
        reader.Require(usesOwnTransport, TcpTransport.ClassKey, $"{source} needs its own transport. {remedy}");
        if (system.Settings.Setup.Get<DotNettySslSetup>().HasValue)
        {
            throw new RaftConfigurationException(nameof(DotNettySslSetup), "set", $"{source} brings its own certificate. {remedy}");
        }
    }
}

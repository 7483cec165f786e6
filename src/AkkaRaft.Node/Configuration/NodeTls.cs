using Akka.Configuration;
using AkkaRaft.Remote.Tls;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Configuration;

/// <summary>Reads a node's TLS settings and loads its certificate.</summary>
internal static class NodeTls
{
    private const string Section = "akkaraft.tls";
    private const string HostNameKey = Section + ".validate-host-name";
    private const string MutualKey = "akka.remote.dot-netty.tcp.ssl.require-mutual-authentication";

    /// <summary>Returns the configured PEM files, or null if the node uses plaintext.</summary>
    public static TlsFiles? FilesIn(Config config)
    {
        NodeSection.Check(config, Section, "ca", "client-ca", "crl", "certificate", "key", "validate-host-name");
        var hasSection = config.GetValue(Section) is not null;
        if (RemotePort.HasTls(config) != hasSection)
        {
            throw hasSection
                ? new RaftConfigurationException(RemotePort.TlsKey, "off", $"it must be on when {Section} is set")
                : new RaftConfigurationException(RemotePort.TlsKey, "on", $"{Section} must then name the files, as in hocon/tls.conf");
        }

        if (!hasSection)
        {
            return null;
        }

        var validateHostName = SwitchReader.Of(config, HostNameKey, byDefault: false);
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

    public static bool IsMutual(Config config) => SwitchReader.Of(config, MutualKey, byDefault: true);

    /// <summary>Loads this node's certificate, and throws if peers that trust the same CA would refuse it.</summary>
    public static TlsIdentity Load(TlsFiles files, string? host)
    {
        var identity = TlsIdentity.Load(files);
        identity.RequireMember(host ?? "");
        return identity;
    }
}

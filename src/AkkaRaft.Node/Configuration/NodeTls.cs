using Akka.Configuration;
using AkkaRaft.Hosting.Tls;

namespace AkkaRaft.Node.Configuration;

/// <summary>Reads a node's TLS settings and loads its certificate.</summary>
internal static class NodeTls
{
    private const string Section = "akkaraft.tls";
    private const string HostNameKey = Section + ".validate-host-name";
    private const string MutualKey = "akka.remote.dot-netty.tcp.ssl.require-mutual-authentication";

    /// <summary>Returns the configured PEM files, or null if the node uses plaintext or Akka.Remote's own certificate settings.</summary>
    public static TlsFiles? FilesIn(Config config)
    {
        NodeSection.Check(config, Section, "ca", "certificate", "key", "validate-host-name");
        if (config.GetValue(Section) is null)
        {
            return null;
        }

        if (!config.GetBoolean(TlsTransport.EnableKey))
        {
            throw new RaftConfigurationException(TlsTransport.EnableKey, "off", $"it must be on when {Section} is set");
        }

        return new TlsFiles(FileAt("ca"), FileAt("certificate"), FileAt("key"), SwitchReader.Of(config, HostNameKey, byDefault: false));

        TlsFile FileAt(string key) => config.GetString($"{Section}.{key}") is { Length: > 0 } path
            ? new TlsFile($"{Section}.{key}", path)
            : throw new RaftConfigurationException($"{Section}.{key}", "missing", "the path of a PEM file is expected");
    }

    public static bool IsMutual(Config config) => SwitchReader.Of(config, MutualKey, byDefault: true);

    /// <summary>Loads this node's certificate, and throws if peers that trust the same CA would refuse it.</summary>
    public static TlsIdentity Load(TlsFiles files, string? host)
    {
        var identity = TlsIdentity.Load(files);
        try
        {
            identity.RequireAccepted(host ?? "");
            identity.RequireAccepted(host: null);
            return identity;
        }
        catch (TlsFileException)
        {
            identity.Dispose();
            throw;
        }
    }
}

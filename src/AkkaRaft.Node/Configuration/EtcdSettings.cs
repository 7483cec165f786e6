using System.Net;
using Akka.Configuration;
using AkkaRaft.Etcd;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Configuration;

/// <summary>The etcd endpoint's settings. <c>Tls</c> is null without TLS.</summary>
internal sealed record EtcdSettings(IPEndPoint Endpoint, EtcdOptions Options, TlsIdentity? Tls)
{
    public const string Key = "etcd";
    public const string Section = "akkaraft." + Key;

    // A request is held in memory as a whole, so its limit has an upper bound too.
    private const int LargestRequestBytes = 64 * 1024 * 1024;

    private static readonly Config Defaults = """
        akkaraft.etcd {
          port = 0, hostname = "127.0.0.1", advertise-url = "", cert-file = "", key-file = "", trusted-ca-file = "", client-crl-file = ""
          max-request-size = 1536KiB, max-txn-ops = 128, max-streams = 10000, max-watches = 100000, progress-interval = 10m
          max-connections = 10000, max-pending-connections = 64, allow-unauthenticated = off, allow-anonymous-status = off
        }
        """;

    /// <summary>Reads and checks the settings. Returns null if the etcd API is off.</summary>
    public static EtcdSettings? In(Config config)
    {
        NodeSection.Check(config, Section, [.. Defaults.GetValue(Section).GetObject().Items.Keys]);
        var reader = new SettingsReader(config.WithFallback(Defaults));
        var port = reader.Number($"{Section}.port", min: 0);
        reader.Require(port <= IPEndPoint.MaxPort, $"{Section}.port", "a port from 1 to 65535 is expected, or 0 for no etcd API");
        return port == 0 ? null : Read(reader, port);
    }

    private static EtcdSettings Read(SettingsReader reader, int port)
    {
        var host = reader.Text($"{Section}.hostname");
        var url = reader.Text($"{Section}.advertise-url");
        var isAddress = IPAddress.TryParse(host == "localhost" ? "127.0.0.1" : host, out var address);
        reader.Require(isAddress, $"{Section}.hostname", "an IP address is expected");

        // Without a URL, the node advertises its address. Clients cannot connect to 0.0.0.0 or ::.
        var isReachable = url.Length == 0
            ? address!.GetAddressBytes().Any(part => part != 0)
            : url.StartsWith("http://") || url.StartsWith("https://");
        reader.Require(
            isReachable, $"{Section}.advertise-url", "it must be a URL that clients can reach, such as \"https://10.0.0.1:2379\"");
        var options = new EtcdOptions
        {
            AdvertiseUrl = url.Length > 0 ? url : null,
            MaxRequestBytes = (int)reader.Size($"{Section}.max-request-size", max: LargestRequestBytes),
            MaxTxnOperations = reader.Number($"{Section}.max-txn-ops"),
            MaxConnections = reader.Number($"{Section}.max-connections"),
            MaxPendingConnections = reader.Number($"{Section}.max-pending-connections"),
            AllowUnauthenticated = reader.Switch($"{Section}.allow-unauthenticated"),
            AllowAnonymousStatus = reader.Switch($"{Section}.allow-anonymous-status"),
            MaxStreamsPerConnection = reader.Number($"{Section}.max-streams"),
            MaxWatchesPerConnection = reader.Number($"{Section}.max-watches"),
            ProgressInterval = reader.Time($"{Section}.progress-interval"),
        };
        const int maxOperations = Transaction.MaxOperations;
        reader.Require(options.MaxTxnOperations <= maxOperations, $"{Section}.max-txn-ops", $"at most {maxOperations} is expected");
        return new EtcdSettings(new IPEndPoint(address!, port), options, TlsOf(reader));
    }

    private static TlsIdentity? TlsOf(SettingsReader reader)
    {
        var files = new TlsFiles(Ca: null, FileAt("cert-file"), FileAt("key-file"), ValidateHostName: false)
        {
            ClientCa = FileAt("trusted-ca-file"),
            Crl = FileAt("client-crl-file"),
        };
        if (!files.All.Any())
        {
            return null;
        }

        reader.Require(files.Certificate is not null, $"{Section}.cert-file", "TLS needs the server's certificate");
        reader.Require(files.Key is not null, $"{Section}.key-file", "TLS needs the key of the server's certificate");
        reader.Require(
            files.Crl is null || files.ClientCa is not null, $"{Section}.trusted-ca-file", "client-crl-file needs the clients' CA");

        // A certificate that is revoked on the Akka port must not get in on this one.
        if (files is { ClientCa: not null, Crl: null } && NodeTls.FilesIn(reader.Config)?.Crl is { } ofNode)
        {
            files = files with { Crl = ofNode, IsCrlShared = true };
        }

        try
        {
            var identity = TlsIdentity.Load(files);
            identity.Label = "the certificate of the etcd port";
            return identity;
        }
        catch (TlsFileException failure)
        {
            throw reader.Wrong(failure.File.Name, failure.Reason, failure);
        }

        TlsFile? FileAt(string key) =>
            reader.Text($"{Section}.{key}") is { Length: > 0 } path ? new TlsFile($"{Section}.{key}", path) : null;
    }
}

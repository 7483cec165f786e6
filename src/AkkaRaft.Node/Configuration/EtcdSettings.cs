using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using AkkaRaft.Etcd;
using AkkaRaft.Hosting.Tls;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Configuration;

/// <summary>The etcd endpoint's settings. <c>Chain</c> starts with the server's certificate, and is empty without TLS.</summary>
internal sealed record EtcdSettings(
    IPEndPoint Endpoint, EtcdOptions Options, X509Certificate2Collection Chain, X509Certificate2Collection ClientCas)
{
    public const string Key = "etcd";
    public const string Section = "akkaraft." + Key;

    // A request is held in memory as a whole, so its limit has an upper bound too.
    private const int LargestRequestBytes = 64 * 1024 * 1024;

    private static readonly Config Defaults = """
        akkaraft.etcd {
          port = 0, hostname = "127.0.0.1", advertise-url = "", cert-file = "", key-file = "", trusted-ca-file = ""
          max-request-size = 1536KiB, max-txn-ops = 128, max-streams = 10000, max-watches = 100000, progress-interval = 10m
          max-connections = 10000, max-pending-connections = 64, allow-anyone = off, allow-anonymous-status = off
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
            AllowAnyone = reader.Switch($"{Section}.allow-anyone"),
            AllowAnonymousStatus = reader.Switch($"{Section}.allow-anonymous-status"),
            MaxStreamsPerConnection = reader.Number($"{Section}.max-streams"),
            MaxWatchesPerConnection = reader.Number($"{Section}.max-watches"),
            ProgressInterval = reader.Time($"{Section}.progress-interval"),
        };
        const int maxOperations = Transaction.MaxOperations;
        reader.Require(options.MaxTxnOperations <= maxOperations, $"{Section}.max-txn-ops", $"at most {maxOperations} is expected");
        var chain = Certificates(reader, $"{Section}.cert-file");
        var clientCas = Certificates(reader, $"{Section}.trusted-ca-file");
        var keyFile = reader.Text($"{Section}.key-file");
        if (chain.Count > 0 || clientCas.Count > 0 || keyFile.Length > 0)
        {
            reader.Require(chain.Count > 0, $"{Section}.cert-file", "TLS needs the server's certificate");
            var whyInvalid = CertificateCheck.WhyNotToday(chain[0]);
            reader.Require(whyInvalid is null, $"{Section}.cert-file", $"the certificate {whyInvalid}. Use one that is valid today");
            ReadPem(reader, $"{Section}.key-file", () =>
            {
                // Convert to PKCS #12, because Windows cannot use a PEM-loaded key for TLS.
                using var pem = X509Certificate2.CreateFromPemFile(reader.Text($"{Section}.cert-file"), keyFile);
                chain[0] = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null);
            });
        }

        return new EtcdSettings(new IPEndPoint(address!, port), options, chain, clientCas);
    }

    private static X509Certificate2Collection Certificates(SettingsReader reader, string key)
    {
        var certificates = new X509Certificate2Collection();
        if (reader.Text(key) is { Length: > 0 } path)
        {
            ReadPem(reader, key, () => certificates.ImportFromPemFile(path));
            reader.Require(certificates.Count > 0, key, "a PEM file with a certificate is expected");
        }

        return certificates;
    }

    private static void ReadPem(SettingsReader reader, string key, Action read)
    {
        try
        {
            read();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw reader.Wrong(key, $"a readable PEM file is expected ({cause.Message.TrimEnd('.')})", cause);
        }
    }
}

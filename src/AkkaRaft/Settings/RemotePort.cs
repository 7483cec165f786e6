using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Says whether the port of Akka.Remote asks its callers for a certificate. Encryption alone keeps nobody out.</summary>
internal static class RemotePort
{
    public const string HostKey = $"{AkkaChecks.Tcp}.hostname";
    public const string TlsKey = $"{AkkaChecks.Tcp}.enable-ssl";
    public const string TotalKey = "akka-raft.max-connections";
    public const string PendingKey = "akka-raft.max-pending-connections";

    private const string MutualKey = $"{AkkaChecks.Tcp}.ssl.require-mutual-authentication";
    private const string SuppressKey = $"{AkkaChecks.Tcp}.ssl.suppress-validation";
    private const string AllowPlaintextKey = "akka-raft.allow-plaintext";

    /// <summary>
    /// Checks the values of the port's own keys. They are read only later or on a public address, but a mistake must stop any start.
    /// </summary>
    public static void CheckValues(SettingsReader reader)
    {
        reader.Switch(AllowPlaintextKey);
        reader.Number(TotalKey);
        reader.Number(PendingKey);
    }

    public static bool HasTls(Config config) => new SettingsReader(config).Switch(TlsKey, byDefault: false);

    /// <summary>Returns the setting that lets anyone in, or null if callers need a valid certificate.</summary>
    public static InsecureSetting? WhyOpen(Config config)
    {
        if (!HasTls(config))
        {
            return new InsecureSetting(TlsKey, "off", "Turn TLS on");
        }

        var reader = new SettingsReader(config);
        if (!reader.Switch(MutualKey, byDefault: true))
        {
            return new InsecureSetting(MutualKey, "off", $"Set {MutualKey} = on");
        }

        return reader.Switch(SuppressKey, byDefault: false) ? new InsecureSetting(SuppressKey, "on", $"Set {SuppressKey} = off") : null;
    }

    /// <summary>
    /// Throws unless the user has allowed an open port. Call this for a port that other machines can reach. <c>where</c> says where the
    /// port is.
    /// </summary>
    /// <exception cref="RaftConfigurationException">The user has not allowed that.</exception>
    public static void RequireAllowPlaintext(SettingsReader reader, InsecureSetting insecure, string where)
    {
        if (!reader.Switch(AllowPlaintextKey))
        {
            throw new RaftConfigurationException(
                insecure.Key, insecure.Value, $"{where}, which is not loopback. {insecure.Remedy}, or set {AllowPlaintextKey} = on");
        }
    }
}

/// <summary>A setting that opens a port to anyone, and how to close it.</summary>
internal sealed record InsecureSetting(string Key, string Value, string Remedy);

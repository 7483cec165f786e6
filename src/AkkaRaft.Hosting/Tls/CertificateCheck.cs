using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Hosting.Tls;

/// <summary>Validates certificates against the configured CAs, and says in words what is wrong.</summary>
internal static class CertificateCheck
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>
    /// Returns why a peer is refused, such as "presents no certificate", or null if its certificate is valid. <paramref name="host"/> is
    /// null for incoming connections.
    /// </summary>
    public static string? WhyRefused(X509Certificate2? certificate, X509Chain? sent, TlsIdentity identity, string? host)
    {
        if (certificate is null)
        {
            return "presents no certificate";
        }

        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(identity.Authorities);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ApplicationPolicy.Add(new(host is null ? ClientAuthentication : ServerAuthentication));
        chain.ChainPolicy.ExtraStore.AddRange(sent?.ChainElements.Skip(1).Select(element => element.Certificate).ToArray() ?? []);
        var isValid = chain.Build(certificate);
        var faults = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (flags, status) => flags | status.Status);
        var name = OneLine(certificate.Subject);
        var issuer = OneLine(certificate.Issuer);

        // One certificate can have several faults. Report the one that the operator has to fix first.
        if ((faults & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain)) != 0)
        {
            return $"presents a certificate from another CA ({name}, signed by {issuer})";
        }

        if (faults.HasFlag(X509ChainStatusFlags.NotValidForUsage))
        {
            return $"presents a certificate that is not valid for TLS {(host is null ? "clients" : "servers")} ({name})";
        }

        if (WhyNotToday(certificate) is { } why)
        {
            return $"presents a certificate that {why} ({name})";
        }

        if (faults == X509ChainStatusFlags.NotTimeValid)
        {
            return $"presents a certificate from a CA that has expired ({name}, signed by {issuer})";
        }

        if (!isValid)
        {
            return $"presents a certificate that cannot be trusted ({name}: {faults})";
        }

        if (host is not null && identity.Files.ValidateHostName
            && !certificate.MatchesHostname(host.Trim('[', ']'), allowCommonName: false))
        {
            return $"presents a certificate for another host name ({name} is valid for {HostsOf(certificate)}, not for {host})";
        }

        return null;
    }

    public static string? WhyNotToday(X509Certificate2 certificate) => DateTime.Now switch
    {
        var now when now > certificate.NotAfter => $"expired on {ToText(certificate.NotAfter)}",
        var now when now < certificate.NotBefore => $"is not valid before {ToText(certificate.NotBefore)}",
        _ => null,
    };

    /// <summary>Makes text from a peer safe for the log: it cannot forge lines or flood the log.</summary>
    public static string OneLine(string text)
    {
        const int most = 200;
        var clean = new string([.. text.Select(character => char.IsControl(character) ? ' ' : character)]);
        return clean.Length <= most ? clean : clean[..most] + "...";
    }

    private static string HostsOf(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(extension => extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select(ip => ip.ToString())));
        return OneLine(string.Join(", ", names.DefaultIfEmpty("no host")));
    }

    private static string ToText(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}

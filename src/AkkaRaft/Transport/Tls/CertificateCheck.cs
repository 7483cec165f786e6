using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Transport;

/// <summary>Finds the role of a peer's certificate, or says in words what is wrong with it.</summary>
internal static class CertificateCheck
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>
    /// The findings of .NET that are judged here instead. It accepts only a root as the anchor of a chain, and does not check the dates of
    /// the last certificate of any other chain (tests/Upstream/dotnet-chain-ignores-the-dates-of-a-trusted-intermediate.sh).
    /// </summary>
    private const X509ChainStatusFlags JudgedHere =
        X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.NotTimeValid;

    /// <summary>A policy that neither reads the machine's store nor downloads anything.</summary>
    public static X509ChainPolicy OfflinePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    /// <summary>
    /// Judges a peer. The nearest trusted CA above its certificate decides the role, so the two CAs may be intermediate ones.
    /// </summary>
    /// <param name="presented">What the peer has sent.</param>
    /// <param name="trusted">The CAs and the revoked certificates.</param>
    /// <param name="validateHostName">Whether a dialed node's certificate must match its host.</param>
    /// <param name="isConnected">
    /// Whether the handshake was earlier. A connection outlives the dates of its certificates, as in etcd.
    /// </param>
    public static CertificateVerdict Judge(PresentedChain presented, TlsCertificates trusted, bool validateHostName, bool isConnected)
    {
        if (presented.Certificates.Count == 0)
        {
            return new CertificateVerdict(IssuedAs: null, Subject: "", "presents no certificate");
        }

        var sent = presented.Certificates.Select(X509CertificateLoader.LoadCertificate).ToList();
        using var chain = new X509Chain { ChainPolicy = PolicyFor(sent, trusted, presented.Host) };
        try
        {
            chain.Build(sent[0]);
            var elements = chain.ChainElements.ToList();
            var anchor = elements.FindIndex(element => trusted.RoleUnder(element.Certificate) is not null);
            var subject = PlainText.OfPeer(sent[0].Subject);
            if (anchor < 0)
            {
                var foreign = $"presents a certificate from another CA ({subject}, signed by {PlainText.OfPeer(sent[0].Issuer)})";
                return new CertificateVerdict(IssuedAs: null, subject, foreign);
            }

            var role = trusted.RoleUnder(elements[anchor].Certificate);
            var path = elements[..(anchor + 1)];
            var why = WhyInvalid(path, trusted, presented.Host, isConnected) ?? WhyNoNode(sent[0], role, presented.Host, validateHostName);
            return new CertificateVerdict(role, subject, why);
        }
        catch (CryptographicException failure)
        {
            return new CertificateVerdict(IssuedAs: null, PlainText.OfPeer(sent[0].Subject), WhyUnverified(failure));
        }
        finally
        {
            foreach (var certificate in sent.Concat(chain.ChainElements.Select(element => element.Certificate)))
            {
                certificate.Dispose();
            }
        }
    }

    /// <summary>On Linux, .NET can throw for a wrong signature, with a message that does not say so.</summary>
    public static string WhyUnverified(CryptographicException failure) =>
        "presents a certificate that cannot be verified. It may be from another CA with the same name"
        + $" ({PlainText.OfPeer(failure.Message)})";

    public static string? WhyNotToday(X509Certificate2 certificate) => DateTime.Now switch
    {
        var now when now > certificate.NotAfter => $"expired on {ToText(certificate.NotAfter)}",
        var now when now < certificate.NotBefore => $"is not valid before {ToText(certificate.NotBefore)}",
        _ => null,
    };

    private static X509ChainPolicy PolicyFor(List<X509Certificate2> sent, TlsCertificates trusted, string? host)
    {
        var policy = OfflinePolicy();
        policy.ApplicationPolicy.Add(new(host is null ? ClientAuthentication : ServerAuthentication));
        policy.CustomTrustStore.AddRange(trusted.AllAuthorities.ToArray());
        policy.ExtraStore.AddRange(trusted.AllAuthorities.ToArray());

        // Nothing vouches for an anchor, so the chain must get our copy of it. The peer's could have other dates and constraints.
        policy.ExtraStore.AddRange(sent.Skip(1).Where(each => trusted.RoleUnder(each) is null).ToArray());
        return policy;
    }

    /// <summary>Checks the certificates from the peer's up to the anchor. Of several errors, it reports the one to fix first.</summary>
    private static string? WhyInvalid(List<X509ChainElement> path, TlsCertificates trusted, string? host, bool isConnected)
    {
        var certificate = path[0].Certificate;
        var name = PlainText.OfPeer(certificate.Subject);
        var errors = path.SelectMany(element => element.ChainElementStatus)
            .Aggregate(X509ChainStatusFlags.NoError, (flags, status) => flags | status.Status) & ~JudgedHere;
        if (errors.HasFlag(X509ChainStatusFlags.NotValidForUsage))
        {
            return $"presents a certificate that is not valid for TLS {(host is null ? "clients" : "servers")} ({name})";
        }

        if (path.Find(element => trusted.IsRevoked(element.Certificate))?.Certificate is { } revoked)
        {
            return $"presents a certificate that is revoked ({PlainText.OfPeer(revoked.Subject)}, serial number {revoked.SerialNumber})";
        }

        if (!isConnected && WhyNotToday(certificate) is { } why)
        {
            return $"presents a certificate that {why} ({name})";
        }

        if (!isConnected && path.Select(element => WhyNotToday(element.Certificate)).OfType<string>().FirstOrDefault() is { } whyNotCa)
        {
            return $"presents a certificate from a CA that {whyNotCa} ({name}, signed by {PlainText.OfPeer(certificate.Issuer)})";
        }

        return errors == X509ChainStatusFlags.NoError ? null : $"presents a certificate that cannot be trusted ({name}: {errors})";
    }

    /// <summary>Checks that a node which this process has dialed is a member, and is the one that was meant.</summary>
    private static string? WhyNoNode(X509Certificate2 certificate, CertificateRole? role, string? host, bool validateHostName)
    {
        var name = PlainText.OfPeer(certificate.Subject);
        if (host is not null && role != CertificateRole.Member)
        {
            return $"presents a client's certificate ({name}, signed by {PlainText.OfPeer(certificate.Issuer)})";
        }

        if (host is not null && validateHostName && !certificate.MatchesHostname(host.Trim('[', ']'), allowCommonName: false))
        {
            return $"presents a certificate for another host name ({name} is valid for {HostsOf(certificate)}, not for {host})";
        }

        return null;
    }

    private static string HostsOf(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(extension => extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select(ip => ip.ToString())));
        return PlainText.OfPeer(string.Join(", ", names.DefaultIfEmpty("no host")));
    }

    private static string ToText(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}

/// <summary>The outcome of a <see cref="CertificateCheck"/>.</summary>
/// <param name="IssuedAs">The role under the nearest trusted CA, or null if there is no such CA.</param>
/// <param name="Subject">The subject of its certificate, safe for the log.</param>
/// <param name="Refusal">Why it is refused, such as "presents no certificate"; otherwise null.</param>
internal sealed record CertificateVerdict(CertificateRole? IssuedAs, string Subject, string? Refusal)
{
    /// <summary>The peer's role, or null if it is refused.</summary>
    public CertificateRole? Role => Refusal is null ? IssuedAs : null;
}

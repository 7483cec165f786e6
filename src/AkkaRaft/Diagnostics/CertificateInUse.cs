using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>The validity of a TLS certificate that the process has loaded. <c>Role</c> says what it is for: "the CA certificate".</summary>
internal sealed record CertificateInUse(string Role, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    public const string OwnRole = "the node's certificate";
    private const string TlsKey = "akka.remote.dot-netty.tcp.enable-ssl";
    private const string Section = "akka.remote.dot-netty.tcp.ssl.certificate";
    private static readonly TimeSpan LongestNotice = TimeSpan.FromDays(30);

    public static CertificateInUse Of(string role, X509Certificate2 certificate) => new(role, certificate.NotBefore, certificate.NotAfter);

    /// <summary>Returns Akka.Remote's certificates, unless TLS is off or they are in the machine's store.</summary>
    public static IReadOnlyList<ICertificateSource> OfRemoting(ActorSystem system)
    {
        var config = system.Settings.Config;
        if (!config.GetBoolean(TlsKey))
        {
            return [];
        }

        if (system.Settings.Setup.Get<RemotingCertificates>() is { HasValue: true } known)
        {
            return [known.Value.Source];
        }

        if (system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true } setup)
        {
            return [new AkkasCertificate(setup.Value.Certificate)];
        }

        if (config.GetString($"{Section}.path") is not { Length: > 0 } path)
        {
            return [];
        }

        try
        {
            using var certificate = X509CertificateLoader.LoadPkcs12FromFile(path, config.GetString($"{Section}.password"));
            return [new AkkasCertificate(certificate)];
        }
        catch (CryptographicException failure)
        {
            BoundedLog.For(system).Warning("AkkaRaft cannot read {0}, and will not warn before it expires: {1}", path, failure.Message);
            return [];
        }
    }

    /// <summary>Describes the certificates of a server or a region's node that expire soon. Returns null if there are none.</summary>
    public static string? WhatExpires(IReadOnlyList<ICertificateSource> sources, ServerId owner, DateTimeOffset now)
    {
        var warnings = sources.SelectMany(source => source.InUse).Select(certificate => certificate.Warning(now)).OfType<string>().ToList();
        var restart = sources.Any(source => source is AkkasCertificate) ? $", and restart {owner}" : "";
        return warnings.Count == 0 ? null : $"on {owner}, {string.Join(", and ", warnings.Distinct())}. Replace it{restart}";
    }

    /// <summary>Describes the files that have changed, but cannot be used. Returns null if there are none.</summary>
    public static string? WhatIsNotLoaded(IReadOnlyList<ICertificateSource> sources, ServerId owner)
    {
        var failures = string.Join(' ', sources.Select(source => source.Failure).OfType<string>().Distinct());
        return failures.Length == 0 ? null : $"{owner} still uses its earlier TLS files. {failures.TrimEnd('.')}";
    }

    /// <summary>
    /// Returns a warning if the certificate expires soon, or null. A short-lived certificate gets a short notice, because its renewal is
    /// routine.
    /// </summary>
    public string? Warning(DateTimeOffset now)
    {
        var left = NotAfter - now;
        if (left > LongestNotice || left > (NotAfter - NotBefore) / 5)
        {
            return null;
        }

        var date = NotAfter.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        return $"{Role} {(left > TimeSpan.Zero ? "expires" : "expired")} on {date}";
    }

    /// <summary>The certificate of Akka's own TLS transport, as it was at the start.</summary>
    private sealed class AkkasCertificate(X509Certificate2 certificate) : ICertificateSource
    {
        public IReadOnlyList<CertificateInUse> InUse { get; } = [Of(OwnRole, certificate)];

        public string? Failure => null;
    }
}

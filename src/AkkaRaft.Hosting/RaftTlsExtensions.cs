using Akka.Hosting;
using AkkaRaft.Hosting.Tls;

namespace AkkaRaft.Hosting;

/// <summary>Adds mutual TLS with a private CA to Akka.Hosting.</summary>
public static class RaftTlsExtensions
{
    /// <summary>
    /// Encrypts all remoting of the actor system, and accepts only peers with a certificate from your CA. Call it on servers and clients.
    /// Addresses then begin with <c>akka.ssl.tcp</c>. A refused connection is logged, and does not shut down the actor system.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="caFile">A PEM file with the trusted CA certificates, including intermediate ones. No other CA is trusted.</param>
    /// <param name="certificateFile">This host's certificate: a PEM file, or a PFX file if there is no <paramref name="keyFile"/>.</param>
    /// <param name="keyFile">A PEM file with the certificate's key.</param>
    /// <param name="password">The password of the PFX file or of the key, if it has one.</param>
    /// <param name="validateHostName">
    /// Whether the certificate of a node that this host connects to must match the host in its address. Incoming connections are never
    /// checked for a name. So even with this on, any certificate from the CA can act as a member, also a client's.
    /// </param>
    /// <remarks>The files are read once, so restart the host to renew a certificate.</remarks>
    /// <exception cref="RaftStartException">A file cannot be used, or peers would refuse the certificate.</exception>
    public static AkkaConfigurationBuilder WithRaftTls(
        this AkkaConfigurationBuilder akka,
        string caFile,
        string certificateFile,
        string? keyFile = null,
        string? password = null,
        bool validateHostName = false)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(caFile);
        ArgumentNullException.ThrowIfNull(certificateFile);
        var key = keyFile is null ? null : Named(nameof(keyFile), keyFile);
        var files = new TlsFiles(Named(nameof(caFile), caFile), Named(nameof(certificateFile), certificateFile), key, validateHostName);
        return HostedTls.AddTo(akka, password is null ? files : files with { Password = password });

        static TlsFile Named(string parameter, string path) => new($"The {parameter} of {nameof(WithRaftTls)}", path);
    }
}

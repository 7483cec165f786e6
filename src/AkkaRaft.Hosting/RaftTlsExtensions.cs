using Akka.Hosting;
using AkkaRaft.Transport;

namespace AkkaRaft.Hosting;

/// <summary>Adds mutual TLS with a private CA to Akka.Hosting.</summary>
public static class RaftTlsExtensions
{
    /// <summary>
    /// Encrypts all remoting of the actor system, and accepts only peers with a certificate from your CA. Call it on servers and clients.
    /// Addresses then begin with <c>akka.ssl.tcp</c>. A refused connection is logged, and does not shut down the actor system.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="caFile">
    /// A PEM file with the CAs of members and operators. Each can be a root or an intermediate CA. The machine's store is not used.
    /// </param>
    /// <param name="certificateFile">
    /// This host's certificate and any intermediate ones: a PEM file, or a PFX file if there is no <paramref name="keyFile"/>.
    /// </param>
    /// <param name="keyFile">A PEM file with the certificate's key.</param>
    /// <param name="password">The password of the PFX file or of the key, if it has one.</param>
    /// <param name="validateHostName">
    /// Whether the certificate of a node that this host connects to must match the host in its address. Incoming connections are never
    /// checked for a name.
    /// </param>
    /// <param name="clientCaFile">
    /// A PEM file with the CAs of clients. Their certificates can only propose, query, subscribe and ask for the status. They cannot reach
    /// your actors or join an Akka.Cluster. A host that is only a client does not need this file.
    /// </param>
    /// <param name="crlFile">A PEM file with the revocation lists of the CAs. A revoked certificate's connections are closed.</param>
    /// <remarks>
    /// A change of the files takes effect within about two seconds. If a changed file cannot be used, its earlier content stays in use, and
    /// servers report <see cref="ProblemKind.CertificateNotLoaded"/>.
    /// </remarks>
    /// <exception cref="RaftStartException">
    /// A file cannot be used. The host's start also fails if a server lacks a member's certificate.
    /// </exception>
    public static AkkaConfigurationBuilder WithRaftTls(
        this AkkaConfigurationBuilder akka,
        string caFile,
        string certificateFile,
        string? keyFile = null,
        string? password = null,
        bool validateHostName = false,
        string? clientCaFile = null,
        string? crlFile = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(caFile);
        ArgumentNullException.ThrowIfNull(certificateFile);
        var ca = Named(nameof(caFile), caFile);
        var key = Optional(nameof(keyFile), keyFile);
        var files = new TlsFiles(ca, Named(nameof(certificateFile), certificateFile), key, validateHostName)
        {
            ClientCa = Optional(nameof(clientCaFile), clientCaFile),
            Crl = Optional(nameof(crlFile), crlFile),
        };
        return HostedTls.AddTo(akka, password is null ? files : files with { Password = password });

        static TlsFile Named(string parameter, string path) => new($"The {parameter} of {nameof(WithRaftTls)}", path);

        // A setting that is left empty in appsettings.json or in the environment is an empty string.
        static TlsFile? Optional(string parameter, string? path) => string.IsNullOrEmpty(path) ? null : Named(parameter, path);
    }
}

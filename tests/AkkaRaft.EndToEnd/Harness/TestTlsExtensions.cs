using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>The part of <see cref="TestTls"/> that needs the program's own types.</summary>
internal static class TestTlsExtensions
{
    /// <summary>Loads the identity of a caller.</summary>
    public static TlsIdentity Identity(this TestTls tls, string name = "client") => TlsIdentity.Load(new TlsFiles(
        new TlsFile("ca", tls.FileOf("ca.pem")),
        new TlsFile("cert", tls.FileOf($"{name}.pem")),
        new TlsFile("key", tls.FileOf($"{name}.key")),
        ValidateHostName: true));
}

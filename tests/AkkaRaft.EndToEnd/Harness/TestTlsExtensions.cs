using AkkaRaft.Hosting.Tls;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>The part of <see cref="TestTls"/> that needs the program's own types.</summary>
internal static class TestTlsExtensions
{
    /// <summary>Loads the client's identity. The connection that uses it disposes of it.</summary>
    public static TlsIdentity Identity(this TestTls tls) => TlsIdentity.Load(new TlsFiles(
        new TlsFile("ca", tls.FileOf("ca.pem")),
        new TlsFile("cert", tls.FileOf("client.pem")),
        new TlsFile("key", tls.FileOf("client.key")),
        ValidateHostName: true));
}

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>The PEM files of a cluster with TLS: a throwaway CA and a certificate for each node, and the same for the client.</summary>
/// <param name="Folder">Where the files are.</param>
internal sealed record Certificates(string Folder)
{
    /// <summary>The name of the client's certificate. A node's certificate has the node's name.</summary>
    public const string Client = "client";

    /// <summary>The address for which all certificates are valid.</summary>
    public const string Host = "127.0.0.1";

    public string Ca => CertificateOf("ca");

    public string ClientCa => CertificateOf("client-ca");

    /// <summary>Creates the folder and its files.</summary>
    public static Certificates Issue(string folder, ClusterSettings? settings = null)
    {
        var files = new Certificates(Directory.CreateDirectory(folder).FullName);
        using var authority = new TestAuthority("benchmark");
        File.WriteAllText(files.Ca, authority.Pem);
        using var ofClients = new TestAuthority("clients");
        File.WriteAllText(files.ClientCa, ofClients.Pem);
        ofClients.Issue(folder, Client, Host);
        for (var node = 1; node <= ClusterSettings.Nodes; node++)
        {
            authority.Issue(folder, $"node{node}", settings?.Machines is null ? Host : $"{Host},{settings.HostOf(node - 1)}");
        }

        return files;
    }

    public string CertificateOf(string name) => Path.Combine(Folder, $"{name}.pem");

    public string KeyOf(string name) => Path.Combine(Folder, $"{name}.key");

    /// <summary>Returns the options with which an HTTP client trusts the nodes, and presents the client's certificate.</summary>
    public SslClientAuthenticationOptions ClientOptions()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(Ca);
        var own = X509Certificate2.CreateFromPemFile(CertificateOf(Client), KeyOf(Client));
        return new SslClientAuthenticationOptions { CertificateChainPolicy = policy, ClientCertificates = [own] };
    }
}

using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Commands.Import;

/// <summary>The command <c>import</c>, which copies a running etcd into an empty cluster.</summary>
internal sealed class ImportCommand
{
    public const string UserOption = "--etcd-user";
    public const string CaOption = "--etcd-cacert";
    private const string UserVariable = "ETCDCTL_USER";

    private readonly Option<string> _endpoints = new("--from-etcd")
    {
        Description = "The client URLs of etcd, separated by commas.",
        HelpName = "ENDPOINTS",
        Required = true,
    };

    private readonly Option<string?> _user = Parameters.TextOption(UserOption, $"NAME:PASSWORD for etcd (default: ${UserVariable}).");
    private readonly Option<string?> _ca = Parameters.TextOption(CaOption, "The CA of etcd's certificates, a PEM file.");
    private readonly Option<string?> _certificate = Parameters.TextOption("--etcd-cert", "A client certificate for etcd, a PEM file.");
    private readonly Option<string?> _key = Parameters.TextOption("--etcd-key", "The key of that certificate, a PEM file.");

    public static Command Create()
    {
        var import = new ImportCommand();
        return ClientCall.Define(
            "import",
            "Copies the keys and leases of a running etcd into an empty cluster. Keys keep their revisions.",
            [import._endpoints.NotEmpty(), import._user, import._ca, import._certificate, import._key],
            import.RunAsync);
    }

    private static void Print(ClientCall call, ImportSummary summary, IReadOnlyList<EtcdUser> users, IReadOnlyList<EtcdRole> roles)
    {
        var (keys, leases, sourceRevision, latestSourceRevision, revision) = summary;
        List<string> lines =
            [$"Imported and verified {keys} keys and {leases} leases of revision {sourceRevision}. The store is at revision {revision}."];
        if (latestSourceRevision > sourceRevision)
        {
            lines.Add($"Warning: etcd has moved on to revision {latestSourceRevision} meanwhile. Those changes were not copied.");
        }

        if (users.Count + roles.Count > 0)
        {
            lines.Add("Passwords cannot be read from etcd. Create these with etcdctl, and then enable authentication if it was on:");
            lines.AddRange(roles.Select(role => $"  role {role.Name}: {Listed(role.Permissions, "no permissions")}"));
            lines.AddRange(users.Select(user => $"  user {user.Name}: {Listed(user.Roles, "no roles")}"));
        }

        var json = new
        {
            keys,
            leases,
            sourceRevision,
            latestSourceRevision,
            revision,
            users = users.Select(user => new { name = user.Name, roles = user.Roles }),
            roles = roles.Select(role => new { name = role.Name, permissions = role.Permissions }),
        };
        call.Print(string.Join(Environment.NewLine, lines), json);

        static string Listed(IReadOnlyList<string> items, string none) => items.Count > 0 ? string.Join(", ", items) : none;
    }

    private async Task RunAsync(ClientCall call)
    {
        using var source = new EtcdSource(EndpointsOf(call), TlsOf(call), call.Timeout);
        if (UserOf(call) is { } user)
        {
            await source.LogInAsync(user);
        }

        var users = await source.ListUsersAsync();
        var roles = await source.ListRolesAsync();

        // A session lets the import continue through a failover of the cluster.
        var target = call.Connect(isForOneCommand: false).KeyValue;
        using var interrupts = new Interrupts();
        var summary = await WorkProgress.ShowAsync(
            call.Json, progress => new EtcdImport(source, target, progress).RunAsync(interrupts.Token));
        Print(call, summary, users, roles);
    }

    private List<Uri> EndpointsOf(ClientCall call)
    {
        var scheme = call.Get(_ca) is null && call.Get(_certificate) is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps;
        return [.. call.Get(_endpoints)!.Split(',', StringSplitOptions.TrimEntries).Select(Parse)];

        Uri Parse(string text) =>
            Uri.TryCreate(text.Contains("://") ? text : $"{scheme}://{text}", UriKind.Absolute, out var url)
                && url.Scheme is "http" or "https"
                ? url
                : throw new NodeException($"'{text}' is not an endpoint of etcd, like https://10.0.0.1:2379.", ExitCodes.WrongUse);
    }

    private Credentials? UserOf(ClientCall call) =>
        (call.Get(_user) ?? Environment.GetEnvironmentVariable(UserVariable))?.Split(':', 2) switch
        {
            null or [""] => null,
            [var name, var password] => new Credentials(name, password),
            _ => throw new NodeException($"{UserOption} needs NAME:PASSWORD.", ExitCodes.WrongUse),
        };

    private static string PemOf(string path) => InputFile.TextOf(InputFile.Read(path, TlsReader.MaxFileBytes));

    private SslClientAuthenticationOptions TlsOf(ClientCall call)
    {
        var tls = new SslClientAuthenticationOptions();
        try
        {
            if (call.Get(_ca) is { } ca)
            {
                tls.CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    RevocationMode = X509RevocationMode.NoCheck,
                };
                tls.CertificateChainPolicy.CustomTrustStore.ImportFromPem(PemOf(ca));
            }

            if (call.Get(_certificate) is { } certificate)
            {
                // Convert to PKCS #12, because Windows cannot use a PEM-loaded key for TLS.
                using var pem = X509Certificate2.CreateFromPem(PemOf(certificate), PemOf(call.Get(_key) ?? certificate));
                tls.ClientCertificates = [X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), password: null)];
            }

            return tls;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            var options = $"{CaOption}, {_certificate.Name} and {_key.Name}";
            throw new NodeException($"{options} must be readable PEM files: {cause.Message}", ExitCodes.WrongUse, cause);
        }
    }
}

using System.CommandLine;
using System.Net.Security;
using System.Security.Authentication;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Errors;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Commands.Import;

/// <summary>The options that say how to reach etcd. Each falls back to the variable that etcdctl reads for it.</summary>
internal sealed class SourceOptions
{
    public const string UserOption = "--etcd-user";
    public const string CaOption = "--etcd-cacert";
    private const string EndpointsVariable = "ETCDCTL_ENDPOINTS";
    private const string UserVariable = "ETCDCTL_USER";
    private const string PasswordVariable = "ETCDCTL_PASSWORD";
    private const string CaVariable = "ETCDCTL_CACERT";
    private const string CertificateVariable = "ETCDCTL_CERT";
    private const string KeyVariable = "ETCDCTL_KEY";

    private readonly Option<string?> _endpoints =
        Parameters.TextOption("--from-etcd", $"The client URLs of etcd, separated by commas (default: ${EndpointsVariable}).");

    private readonly Option<string?> _user =
        Parameters.TextOption(UserOption, $"NAME:PASSWORD for etcd, or NAME with ${PasswordVariable} (default: ${UserVariable}).");

    private readonly Option<string?> _ca =
        Parameters.TextOption(CaOption, $"The CA of etcd's certificates, a PEM file (default: ${CaVariable}).");

    private readonly Option<string?> _certificate =
        Parameters.TextOption("--etcd-cert", $"A client certificate for etcd, a PEM file (default: ${CertificateVariable}).");

    private readonly Option<string?> _key =
        Parameters.TextOption("--etcd-key", $"The key of that certificate, a PEM file (default: ${KeyVariable}).");

    public SourceOptions() => _endpoints.HelpName = "ENDPOINTS";

    public IEnumerable<Option> All => [_endpoints, _user, _ca, _certificate, _key];

    public EtcdSource SourceOf(ClientCall call)
    {
        var files = new TlsFiles(
            FileOf(call, _ca, CaVariable), FileOf(call, _certificate, CertificateVariable), FileOf(call, _key, KeyVariable),
            ValidateHostName: true);
        var scheme = files is { Ca: null, Certificate: null } ? Uri.UriSchemeHttp : Uri.UriSchemeHttps;
        return new EtcdSource(EndpointsOf(call, scheme), TlsOf(files), UserOf(call), call.Timeout);
    }

    private static string? ValueOf(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value ? value : null;

    private static TlsFile? FileOf(ClientCall call, Option<string?> option, string variable) => (call.Get(option), ValueOf(variable)) switch
    {
        ({ } path, _) => new TlsFile(option.Name, path),
        (_, { } path) => new TlsFile(variable, path),
        _ => null,
    };

    private static SslClientAuthenticationOptions TlsOf(TlsFiles files)
    {
        var reader = new TlsReader(files);
        var authorities = reader.Authorities(files.Ca);
        var tls = new SslClientAuthenticationOptions { ClientCertificateContext = reader.Own(authorities) };
        if (files.Ca is null)
        {
            // Like etcdctl, trust the machine's CAs.
            return tls;
        }

        // Like etcdctl, and unlike .NET's own check, this accepts an intermediate CA without its root.
        var trusted = new TlsCertificates(authorities, ClientAuthorities: [], Revocations: [], Own: null);
        tls.CertificateChainPolicy = CertificateCheck.OfflinePolicy();
        tls.RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
        {
            var presented = PresentedChain.Of(certificate, chain, ((SslStream)stream).TargetHostName);
            var why = errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                ? "presents a certificate for another host name"
                : CertificateCheck.Judge(presented, trusted, validateHostName: false, isConnected: false).Refusal;
            return why is null ? true : throw new AuthenticationException($"it {why}");
        };
        return tls;
    }

    private List<Uri> EndpointsOf(ClientCall call, string scheme)
    {
        var endpoints = call.Get(_endpoints) ?? ValueOf(EndpointsVariable)
            ?? throw new NodeException($"Name the client URLs of etcd with {_endpoints.Name} or {EndpointsVariable}.", ExitCodes.WrongUse);
        return [.. endpoints.Split(',', StringSplitOptions.TrimEntries).Select(Parse)];

        Uri Parse(string text) =>
            Uri.TryCreate(text.Contains("://") ? text : $"{scheme}://{text}", UriKind.Absolute, out var url)
                && url.Scheme is "http" or "https"
                ? url
                : throw new NodeException($"'{text}' is not an endpoint of etcd, like https://10.0.0.1:2379.", ExitCodes.WrongUse);
    }

    private Credentials? UserOf(ClientCall call)
    {
        var user = call.Get(_user) ?? ValueOf(UserVariable);
        return (user?.Split(':', 2), ValueOf(PasswordVariable)) switch
        {
            (null, _) => null,
            ([var name, var password], _) => new Credentials(name, password),
            ([var name], { } password) => new Credentials(name, password),
            _ => throw new NodeException(
                $"The user of etcd has no password. Pass {UserOption} NAME:PASSWORD, or set {PasswordVariable}.", ExitCodes.WrongUse),
        };
    }
}

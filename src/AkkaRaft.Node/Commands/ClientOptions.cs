using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics;
using Akka.Actor;

namespace AkkaRaft.Node.Commands;

internal sealed class ClientOptions
{
    private const string TlsCa = "--tls-ca";
    private const string TlsCertificate = "--tls-cert";
    private const string TlsKey = "--tls-key";
    private const string TlsHostName = "--tls-validate-host-name";
    private const string TimeoutName = "--timeout";
    private const double DefaultTimeoutSeconds = 10;

    /// <summary>The largest share of the timeout that is reserved for <see cref="WhyUnresponsiveAsync"/>.</summary>
    private const double DiagnosisPart = 0.25;
    private static readonly TimeSpan MaxDiagnosis = TimeSpan.FromSeconds(2);

    private readonly Option<string[]> _contact = new("--contact")
    {
        Description = "A node to start from: host:port, system@host:port, or akka.tcp://system@host:port/user/raft, akka.ssl.tcp with TLS;"
            + $" more than one may be given. Default: --contact {string.Join(' ', ContactPoint.Defaults)}.",
        HelpName = "NODE ...",
        AllowMultipleArgumentsPerToken = true,
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print one JSON object instead of text." };

    private readonly Option<double?> _timeout = Numbers.Option(
        TimeoutName,
        $"Timeout in seconds, including the time to diagnose unresponsive nodes (default: {DefaultTimeoutSeconds}).",
        0.001,
        3600);

    private readonly Option<string?> _clusterId = new("--cluster-id")
    {
        Description = "Use only nodes of this cluster (default: the cluster of the first node that responds).",
    };

    private readonly Option<string?> _tlsCa = new(TlsCa)
    {
        Description = "Use TLS, and trust node certificates signed by the CA in this PEM file.",
    };

    private readonly Option<string?> _tlsCertificate = new(TlsCertificate) { Description = "The client's own certificate, a PEM file." };

    private readonly Option<string?> _tlsKey = new(TlsKey) { Description = "The key of the client's certificate, a PEM file." };

    private readonly Option<bool> _tlsHostName = new(TlsHostName)
    {
        Description = "Require a node's certificate to match the host in its address.",
    };

    private (string Name, TimeSpan Took)? _system;

    public ClientOptions AddTo(Command command)
    {
        _contact.NotEmpty();
        _tlsCa.NotEmpty();
        _tlsCertificate.NotEmpty();
        _tlsKey.NotEmpty();
        foreach (var option in new Option[] { _contact, _clusterId, _json, _timeout, _tlsCa, _tlsCertificate, _tlsKey, _tlsHostName })
        {
            command.Add(option);
        }

        return this;
    }

    public ClusterConnection StartSession(ParseResult parsed, bool isForOneCommand = true)
    {
        var contacts = Contacts(parsed);
        var identity = FilesIn(parsed) is { } files ? TlsIdentity.Load(files) : null;
        try
        {
            return ClusterConnection.Start(contacts, Timeout(parsed), identity, parsed.GetValue(_clusterId) ?? "", isForOneCommand);
        }
        catch (ArgumentException failure)
        {
            throw new NodeException($"The contacts cannot be used: {failure.Message}", ExitCodes.WrongUse, failure);
        }
    }

    public IReadOnlyList<string> Contacts(ParseResult parsed) =>
        [.. (parsed.GetValue(_contact) is { Length: > 0 } given ? given : ContactPoint.Defaults)
            .Select(contact => PathOf(parsed, contact)).Distinct()];

    public string PathOf(ParseResult parsed, string contact)
    {
        var tls = parsed.GetValue(_tlsCa) is not null;
        var path = ContactPoint.Parse(contact, tls, (_system ??= FindSystem(parsed, tls)).Name);
        return ContactPoint.IsTls(path) == tls ? path : throw new NodeException(
            tls ? $"'{contact}' is an address without TLS, but {TlsCa} is set. Use akka.ssl.tcp:// or host:port."
                : $"'{contact}' is an address with TLS. Pass {TlsCa}, {TlsCertificate} and {TlsKey}.",
            ExitCodes.WrongUse);
    }

    public bool Json(ParseResult parsed) => parsed.GetValue(_json);

    public bool Json(CommandResult result) => result.GetValue(_json);

    public bool HasTimeout(ParseResult parsed) => parsed.GetValue(_timeout) is not null;

    /// <summary>How long requests are tried. The rest of the command's timeout is for <see cref="WhyUnresponsiveAsync"/>.</summary>
    public TimeSpan Timeout(ParseResult parsed) => WholeTimeout(parsed) - DiagnosisTime(parsed) - (_system?.Took ?? TimeSpan.Zero);

    /// <summary>Checks whether a TLS or address mismatch explains why contacts did not respond.</summary>
    public static async Task<IEnumerable<string>> WhyUnresponsiveAsync(ParseResult parsed, IEnumerable<string> contacts)
    {
        using var identity = FilesIn(parsed) is { } files ? TlsIdentity.Load(files) : null;
        using var deadline = new CancellationTokenSource(DiagnosisTime(parsed));

        // A node that answers without TLS would log a TLS handshake as a damaged frame.
        var reasons = await Task.WhenAll(contacts.Select(async contact =>
            identity is null && await NameProbe.AskAsync(contact, deadline.Token) is { } own
                ? NameProbe.WhyUnresponsive(contact, own)
                : await TlsProbe.WhyUnresponsiveAsync(contact, identity, deadline.Token)));
        return reasons.OfType<string>();
    }

    /// <summary>Applications name their own actor systems. If no contact includes the name, ask the nodes.</summary>
    private (string Name, TimeSpan Took) FindSystem(ParseResult parsed, bool tls)
    {
        var given = parsed.GetValue(_contact) ?? [];
        if (Array.Find(given, contact => contact.Contains('@')) is { } named)
        {
            return (ActorPath.Parse(ContactPoint.Parse(named)).Address.System, TimeSpan.Zero);
        }

        if (tls || given.Length == 0)
        {
            return (ContactPoint.SystemName, TimeSpan.Zero);
        }

        var (limit, clock) = (DiagnosisTime(parsed), Stopwatch.StartNew());
        var name = NameProbe.SystemNameAsync([.. given.Select(contact => ContactPoint.Parse(contact))], limit).GetAwaiter().GetResult();
        return (name ?? ContactPoint.SystemName, clock.Elapsed < limit ? clock.Elapsed : limit);
    }

    private static TimeSpan WholeTimeout(ParseResult parsed) =>
        TimeSpan.FromSeconds(parsed.GetValue<double?>(TimeoutName) ?? DefaultTimeoutSeconds);

    private static TimeSpan DiagnosisTime(ParseResult parsed) =>
        WholeTimeout(parsed) * DiagnosisPart is var part && part < MaxDiagnosis ? part : MaxDiagnosis;

    private static TlsFiles? FilesIn(ParseResult parsed)
    {
        var (ca, certificate, key) = (FileAt(TlsCa), FileAt(TlsCertificate), FileAt(TlsKey));
        var validateHostName = parsed.GetValue<bool>(TlsHostName);
        var missing = certificate is null != key is null ? certificate is null ? TlsCertificate : TlsKey
            : ca is null && (certificate is not null || validateHostName) ? TlsCa
            : null;
        return missing is not null ? throw new NodeException($"{missing} is missing: the other TLS options need it.", ExitCodes.WrongUse)
            : ca is null ? null
            : new TlsFiles(ca, certificate, key, validateHostName);

        TlsFile? FileAt(string option) => parsed.GetValue<string?>(option) is { } path ? new TlsFile(option, path) : null;
    }
}

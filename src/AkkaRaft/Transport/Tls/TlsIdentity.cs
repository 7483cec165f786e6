using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Transport;

/// <summary>
/// A listener's certificate and what it trusts, kept up to date with the files. A file that cannot be used leaves its old content in use.
/// Thread-safe.
/// </summary>
internal sealed class TlsIdentity : ICertificateSource
{
    /// <summary>How often the files are read. Notifications of the file system miss the links that Kubernetes swaps.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _reloading = new();
    private volatile TlsCertificates _current;
    private volatile string? _failure;

    /// <summary>The role that the process's certificate must keep. Null if no trusted CA has issued it, as is usual for a client.</summary>
    private CertificateRole? _role;

    /// <summary>The name under which peers dial this process, if it runs a server.</summary>
    private string? _host;

    private string _lastSeen;
    private string _lastLoaded;
    private string? _lastExpiry;

    private TlsIdentity(TlsFiles files, TlsReader reader)
    {
        var authorities = reader.Authorities(files.Ca);
        var clientAuthorities = reader.Authorities(files.ClientCa);
        X509Certificate2[] all = [.. authorities, .. clientAuthorities];
        Files = files;
        _current = new TlsCertificates(authorities, clientAuthorities, reader.Revocations(all), reader.Own(all));
        _lastSeen = reader.Digest;
        _lastLoaded = _lastSeen;
        RequireUsable(_current);
        _role = _current.Own is { } own ? Judge(PresentedChain.Of(own, host: null), _current).Role : null;
    }

    public TlsFiles Files { get; }

    public TlsCertificates Current => _current;

    public string? Failure => _failure;

    /// <summary>Whether the process's own certificate is from the members' CA.</summary>
    public bool IsMember => _role == CertificateRole.Member;

    /// <summary>Names the process's certificate in a message: "the node's certificate".</summary>
    public string Label { get; set; } = CertificateInUse.OwnRole;

    public IReadOnlyList<CertificateInUse> InUse =>
    [
        .. Current.Own is { } own ? [CertificateInUse.Of(Label, own.TargetCertificate)] : Array.Empty<CertificateInUse>(),
        .. Current.AllAuthorities.Concat(Current.Own?.IntermediateCertificates ?? [])
            .Select(each => CertificateInUse.Of($"the CA certificate {each.Subject}", each)),
        .. Current.Revocations.Select(list => list.Validity).OfType<CertificateInUse>(),
    ];

    /// <exception cref="TlsFileException">A file cannot be used.</exception>
    public static TlsIdentity Load(TlsFiles files) => new(files, new TlsReader(files));

    public CertificateVerdict Judge(PresentedChain presented, TlsCertificates trusted, bool isConnected = false) =>
        CertificateCheck.Judge(presented, trusted, Files.ValidateHostName, isConnected);

    /// <summary>Throws unless peers with the same CAs take this process for a member. Later certificates must meet that too.</summary>
    /// <param name="host">The name under which peers connect to this process.</param>
    /// <exception cref="TlsFileException">Peers would refuse the certificate.</exception>
    public void RequireMember(string host)
    {
        using var scope = _reloading.EnterScope();
        _role = CertificateRole.Member;
        _host = host;
        RequireUsable(_current);
    }

    /// <summary>Reloads the files until it is cancelled, and calls <paramref name="onChanged"/> after each change.</summary>
    public async Task WatchAsync(ILoggingAdapter log, Action onChanged, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(PollInterval);
        await using var stopping = stop.Register(timer.Dispose).ConfigureAwait(false);
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false))
        {
            try
            {
                if (Reload())
                {
                    onChanged();
                    LogChange(log);
                }

                WarnOfExpiry(log);
            }
            catch (Exception cause)
            {
                // If this loop ended, certificates would silently no longer be renewed or revoked.
                _failure = $"The TLS files could not be loaded: {cause.Message}";
                log.Error(cause, "The TLS files could not be loaded.");
            }
        }
    }

    /// <summary>Reads the files once. Returns whether the certificates or the <see cref="Failure"/> have changed.</summary>
    public bool Reload()
    {
        using var scope = _reloading.EnterScope();
        var reader = new TlsReader(Files);

        // Wait until the files are the same twice. A certificate and its key are replaced one after the other.
        var digest = reader.Digest;
        var isSettled = digest == _lastSeen;
        _lastSeen = digest;

        // After a failure, try again even without a change. A certificate from a CA with a fast clock is only valid a moment later.
        if (!isSettled || (digest == _lastLoaded && _failure is null))
        {
            return false;
        }

        List<string> failures = [];
        _current = BestOf(reader, failures);
        var failure = failures.Count == 0 ? null : string.Join(' ', failures);
        var hasChanged = digest != _lastLoaded || failure != _failure;
        _lastLoaded = digest;
        _failure = failure;
        return hasChanged;
    }

    /// <summary>Takes as much from the files as can be used. A wrong certificate must not hold up a revocation.</summary>
    private TlsCertificates BestOf(TlsReader reader, List<string> failures)
    {
        var old = _current;
        var trusted = old with
        {
            Authorities = OrElse(() => reader.Authorities(Files.Ca), old.Authorities),
            ClientAuthorities = OrElse(() => reader.Authorities(Files.ClientCa), old.ClientAuthorities),
        };
        var revoked = OrElse(() => reader.Revocations(trusted.AllAuthorities.Concat(old.AllAuthorities)), old.Revocations);
        var own = OrElse(() => reader.Own(trusted.AllAuthorities), old.Own);
        var whole = trusted with { Revocations = revoked, Own = own };
        if (WhyUnusable(whole) is not { } why)
        {
            return whole;
        }

        // The certificate and the CAs do not fit together, so at most one of them can be new.
        failures.Add(why);
        var unchanged = old with { Revocations = revoked };
        TlsCertificates[] halves = [whole with { Own = old.Own }, unchanged with { Own = own }];
        return Array.Find(halves, half => WhyUnusable(half) is null) ?? unchanged;

        T OrElse<T>(Func<T> read, T kept)
        {
            try
            {
                return read();
            }
            catch (TlsFileException failure)
            {
                failures.Add(failure.Message);
                return kept;
            }
        }
    }

    private string? WhyUnusable(TlsCertificates certificates) => RefusalOf(certificates)?.Message;

    private void RequireUsable(TlsCertificates certificates)
    {
        if (RefusalOf(certificates) is { } refusal)
        {
            throw refusal;
        }
    }

    private TlsFileException? RefusalOf(TlsCertificates certificates)
    {
        // Such a CA's certificates would be members' on any node that does not list it, and on all nodes once it is replaced.
        if (certificates.ClientAuthorities.FirstOrDefault(each => IsBelowMembersCa(each, certificates)) is { } shared)
        {
            return new TlsFileException(
                Files.ClientCa!,
                $"{shared.Subject} is in '{Files.Ca!.Path}' too, or is signed by a CA in that file",
                "one CA for members, and another for clients. If they have one root, list the members' intermediate CA instead of it");
        }

        if (_role is null || certificates.Own is not { } own)
        {
            return null;
        }

        // A server is dialed, and dials others.
        foreach (var host in new[] { _host, null }.Distinct())
        {
            var verdict = Judge(PresentedChain.Of(own, host), certificates);
            if (verdict.Role == _role)
            {
                continue;
            }

            var issuer = (_role == CertificateRole.Member ? Files.Ca : Files.ClientCa)!.Path;

            // Peers may well accept it. A process without a server need not know the clients' CA.
            if (_host is null && verdict.IssuedAs != _role)
            {
                var remedy = $"a certificate from the CA in '{issuer}', or restart this process to change its role";
                return new TlsFileException(Files.Certificate!, "it is from another CA than the one in use", remedy);
            }

            var problem = verdict.Refusal is { } why ? $"peers refuse a node that {why}" : "it has another role than the one in use";
            return new TlsFileException(Files.Certificate!, problem, $"a certificate issued for this node by the CA in '{issuer}'");
        }

        return null;
    }

    private bool IsBelowMembersCa(X509Certificate2 authority, TlsCertificates certificates)
    {
        var chain = new PresentedChain([authority.RawData, .. certificates.ClientAuthorities.Select(each => each.RawData)], Host: null);
        return Judge(chain, certificates with { ClientAuthorities = [] }).IssuedAs == CertificateRole.Member;
    }

    /// <summary>A server reports this as a problem. A client has only its log, and its connections outlast its certificate.</summary>
    private void WarnOfExpiry(ILoggingAdapter log)
    {
        var expiry = _host is null ? CertificateInUse.WhatExpires([this], new ServerId("this process"), DateTimeOffset.UtcNow) : null;
        if (expiry is not null && expiry != _lastExpiry)
        {
            log.Warning("{0}: {1}.", ProblemKind.CertificateExpires, expiry);
        }

        _lastExpiry = expiry;
    }

    private void LogChange(ILoggingAdapter log)
    {
        if (Failure is { } failure)
        {
            log.Warning("{Failure} Until then, what was loaded before stays in use.", failure);
            return;
        }

        var certificates = Current;
        var own = certificates.Own?.TargetCertificate;
        log.Info(
            "Loaded the changed TLS files: {Label} has the serial number {Serial}, {Authorities} CAs are trusted, and {Revoked}"
            + " certificates are revoked.",
            Label, own?.SerialNumber ?? "none", certificates.AllAuthorities.Count(), certificates.Revoked.Count());
    }
}

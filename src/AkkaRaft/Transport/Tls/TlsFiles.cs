using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>The files for TLS. A CA file holds several certificates while the CA is being replaced.</summary>
/// <param name="Ca">The CAs of members and operators. Null for a listener that has only clients.</param>
/// <param name="Certificate">This process's certificate and its intermediates. Without a key file, it has the key too.</param>
/// <param name="Key">The certificate's key.</param>
/// <param name="ValidateHostName">Whether the certificate of a node that this process dials must match the host in its address.</param>
internal sealed record TlsFiles(TlsFile? Ca, TlsFile? Certificate, TlsFile? Key, bool ValidateHostName)
{
    /// <summary>The password of the PFX file or of the key.</summary>
    public Secret? Password { get; init; }

    /// <summary>The CAs of clients.</summary>
    public TlsFile? ClientCa { get; init; }

    /// <summary>The certificate revocation lists of the CAs.</summary>
    public TlsFile? Crl { get; init; }

    /// <summary>Whether the lists are those of another listener, so that none of them need be from this one's CAs.</summary>
    public bool IsCrlShared { get; init; }

    public IEnumerable<TlsFile> All => new[] { Ca, ClientCa, Crl, Certificate, Key }.OfType<TlsFile>();
}

/// <summary>A path and the setting or option that it came from.</summary>
internal sealed record TlsFile(string Name, string Path);

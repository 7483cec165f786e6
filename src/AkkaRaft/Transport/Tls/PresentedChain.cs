using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Transport;

/// <summary>
/// The certificates that a peer has sent, its own first. They are kept as bytes, so that they can be checked again later.
/// </summary>
/// <param name="Certificates">Each certificate in DER. Empty if the peer has sent none.</param>
/// <param name="Host">The host that this process has dialed, or null for an incoming connection.</param>
internal sealed record PresentedChain(IReadOnlyList<byte[]> Certificates, string? Host)
{
    /// <summary>Collects what <see cref="SslStream"/> gives to its validation callback.</summary>
    public static PresentedChain Of(X509Certificate? certificate, X509Chain? chain, string? host) => new(
        certificate is null ? [] : [certificate.GetRawCertData(), .. chain?.ChainPolicy.ExtraStore.Select(each => each.RawData) ?? []],
        host);

    /// <summary>Returns what peers get from this process.</summary>
    public static PresentedChain Of(SslStreamCertificateContext own, string? host) =>
        new([own.TargetCertificate.RawData, .. own.IntermediateCertificates.Select(each => each.RawData)], host);
}

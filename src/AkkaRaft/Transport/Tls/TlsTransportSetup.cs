using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>Carries a process's certificates to the <see cref="TcpTransport"/>.</summary>
/// <param name="identity">The certificates.</param>
/// <param name="mutual">Whether callers must present a certificate. If not, each caller counts as a member.</param>
internal sealed class TlsTransportSetup(TlsIdentity identity, bool mutual) : Setup
{
    /// <summary>The settings that turn TLS on and select our transport.</summary>
    public static Config Settings => new HoconLines()
        .Add(RemotePort.TlsKey, true)
        .Add(TcpTransport.ClassKey, TcpTransport.ClassName)
        .ToConfig();

    public TlsIdentity Identity => identity;

    public bool IsMutual => mutual;

    /// <summary>The setup that goes with this one. It is for the servers, which do not know the transport.</summary>
    public RemotingCertificates Certificates => new(identity, identity.Files.ClientCa is null ? null : IsClients)
    {
        IsMember = identity.IsMember,
    };

    private bool IsClients(IReadOnlyList<byte[]> chain) =>
        identity.Judge(new PresentedChain(chain, Host: null), identity.Current).IssuedAs == CertificateRole.Client;
}

using Akka.Actor.Setup;

namespace AkkaRaft.Diagnostics;

/// <summary>Tells the servers of an actor system which certificates its TLS uses, so that they can warn before one expires.</summary>
internal sealed class RemotingCertificates(IReadOnlyList<CertificateInUse> all) : Setup
{
    public IReadOnlyList<CertificateInUse> All => all;
}

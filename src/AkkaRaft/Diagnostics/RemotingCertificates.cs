using Akka.Actor.Setup;

namespace AkkaRaft.Diagnostics;

/// <summary>Tells the servers of an actor system that AkkaRaft's transport does its TLS, and with which certificates.</summary>
internal sealed class RemotingCertificates(ICertificateSource source, bool hasClientRole) : Setup
{
    public ICertificateSource Source => source;

    /// <summary>Whether there is a CA for clients. Without one, each trusted certificate is a member's.</summary>
    public bool HasClientRole => hasClientRole;
}

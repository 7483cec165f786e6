using Akka.Actor.Setup;

namespace AkkaRaft.Diagnostics;

/// <summary>Tells the servers of an actor system that AkkaRaft's transport does its TLS, and with which certificates.</summary>
/// <param name="source">The certificates.</param>
/// <param name="isClients">See <see cref="IsClients"/>. Null if there is no CA for clients.</param>
internal sealed class RemotingCertificates(ICertificateSource source, Func<IReadOnlyList<byte[]>, bool>? isClients) : Setup
{
    public ICertificateSource Source => source;

    /// <summary>Whether there is a CA for clients. Without one, each trusted certificate is a member's.</summary>
    public bool HasClientRole => isClients is not null;

    /// <summary>Whether this process has a member's certificate. If not, it is a client, and only members can call it.</summary>
    public required bool IsMember { get; init; }

    /// <summary>Whether a certificate is from the clients' CA, even if it is revoked. Its intermediates follow it, all in DER.</summary>
    public bool IsClients(IReadOnlyList<byte[]> chain) => isClients?.Invoke(chain) ?? false;
}

using Akka.Actor;

namespace AkkaRaft.Security;

/// <summary>
/// The address that the transport gives a connection with a client's certificate, in place of the one that the client claims. So a sender's
/// address shows its role, and a client cannot take the address of a member or of another client.
/// </summary>
internal static class ClientAddress
{
    /// <summary>No machine has a name that ends with <c>.invalid</c> (RFC 6761), so no member has this one.</summary>
    public const string Host = "client.invalid";

    /// <summary>Returns the address of a process's nth connection with a client. Akka.Remote needs a port, but never dials it.</summary>
    public static Address Of(long number) => new("akka.ssl.tcp", $"client-{number}", Host, port: 1);

    public static bool IsClients(Address address) => address.Host == Host;

    public static bool IsClient(IActorRef? sender) => sender is not null && IsClients(sender.Path.Address);
}

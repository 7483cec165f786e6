using Akka.Actor;

namespace AkkaRaft.Transport;

/// <summary>
/// The address that the transport gives a client's connection, in place of the one that the client claims. So a sender's address shows its
/// role, and a client cannot take the address of a member or of another client.
/// </summary>
internal static class ClientAddress
{
    /// <summary>No machine has a name that ends with <c>.invalid</c> (RFC 6761), so no member has this one.</summary>
    public const string Host = "client.invalid";

    /// <summary>Marks a caller that has a member's permissions, but has come through a forwarded port.</summary>
    private const string Operator = "operator";

    /// <summary>Returns an address that no other connection has, on any node. Akka.Remote needs a port, but never dials it.</summary>
    public static Address New(string protocol, bool hasClientRole) =>
        new(protocol, $"{(hasClientRole ? "client" : Operator)}-{Random.Shared.NextInt64():x}", Host, port: 1);

    /// <summary>Whether the transport has assigned this address. Only the node with that connection can reach it.</summary>
    public static bool IsAssigned(Address address) => address.Host == Host;

    /// <summary>Whether a sender has only the permissions of a client's certificate.</summary>
    public static bool IsClient(IActorRef? sender) =>
        sender?.Path.Address is { } address && IsAssigned(address) && !address.System.StartsWith(Operator, StringComparison.Ordinal);
}

using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>A member of the cluster and its address.</summary>
/// <param name="Id">Its name.</param>
/// <param name="Address">
/// The address of its actor system (<c>akka.tcp://system@host:port</c>), or the path of the actor that <see cref="Raft"/> started there.
/// </param>
public sealed record RaftMember(ServerId Id, string Address)
{
    private const string UsualPath = "/user/raft";

    internal string ContactPath =>
        Address.Contains("/user/", StringComparison.Ordinal) ? Address.TrimEnd('/') : Address.TrimEnd('/') + UsualPath;

    internal string ServerPath => ContactPath + "/server";

    internal Address Node => ActorPath.Parse(ContactPath).Address;

    /// <summary>Whether the address is known, and names a host other than loopback.</summary>
    internal bool IsBeyondLoopback => Address.Length > 0 && NodeAddress.IsBeyondLoopback(Node);

    internal static string AddressIn(Address system, string path) => path == UsualPath ? $"{system}" : $"{system}{path}";
}

using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Server;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>
/// The peers of a replica. A member's name says which node it is on, so only clients need its address. The node checks the
/// senders, renews the connections and reports lost nodes, once for all its groups.
/// </summary>
internal sealed class GroupDirectory(Replica replica, ServerContext server) : IPeerDirectory
{
    /// <summary>Always false, because a link between nodes carries answers only to the node that has sent the request.</summary>
    public bool CarriesAnswers => false;

    public void WatchConnections()
    {
    }

    public string? AddressOf(ServerId id) => replica.PathOf(id);

    public (string Logged, string Actual)? OutdatedOwnAddress() => null;

    public void Tell(ServerId id, object message, IActorRef sender) => replica.Send(id, message);

    public bool IsUnheard(ServerId id) => false;

    public bool MatchesSender(ServerId id, IActorRef sender) => true;

    public bool RunsOnNode(ServerId id, Address node) => false;

    public void TrustAddress(ServerId id, IActorRef sender)
    {
    }

    public void RecordContact(PeerMessage received, IActorRef sender)
    {
    }

    public IReadOnlyList<ServerId> Unresponsive() =>
        [.. server.Protocol.Configuration.Members.Where(id => id != server.Id && !replica.Linked.Contains(id))];

    public IReadOnlyList<ServerId> LostMembers() => [];

    public IReadOnlyList<RaftMember> Members() =>
        [.. server.Protocol.Configuration.Members.Select(id => new RaftMember(id, AddressOf(id) ?? ""))];
}

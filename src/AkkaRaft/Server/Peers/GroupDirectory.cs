using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Server.Protocol;

namespace AkkaRaft.Server.Peers;

/// <summary>
/// The peers of a server that is one of many. A member's name says which node it is on, so it serves as the address. The node checks the
/// senders, renews the connections and reports lost nodes, once for all its groups.
/// </summary>
internal sealed class GroupDirectory(IGroupHost host, ServerContext server) : IPeerDirectory
{
    public string AddressOf(ServerId id) => id.Value;

    public (string Logged, string Actual)? OutdatedOwnAddress() => null;

    public void Tell(ServerId id, object message, IActorRef sender) => host.Send(id, message);

    public bool IsUnheard(ServerId id) => false;

    public bool IsAt(ServerId id, IActorRef sender) => true;

    public bool IsOn(ServerId id, Address node) => false;

    public void NoteLeader(ServerId id, IActorRef sender)
    {
    }

    public void RecordContact(ServerId id, IActorRef sender, bool reportsNoReplies)
    {
    }

    public IReadOnlyList<ServerId> Unresponsive() =>
        [.. server.Configuration.Members.Where(id => id != server.Id && !host.Linked.Contains(id))];

    public IReadOnlyList<ServerId> Lost() => [];

    public IReadOnlyList<RaftMember> Members() => [.. server.Configuration.Members.Select(id => new RaftMember(id, AddressOf(id)))];
}

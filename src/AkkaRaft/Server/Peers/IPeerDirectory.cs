using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>How a server reaches its peers, and what it knows about them.</summary>
internal interface IPeerDirectory
{
    /// <summary>Whether a peer can answer the client of a request that this server forwards to it.</summary>
    bool CarriesAnswers { get; }

    /// <summary>Begins to tell the server about connections that end, unless its host does that.</summary>
    void WatchConnections();

    string? AddressOf(ServerId id);

    /// <summary>Returns this server's logged and actual addresses if they differ; otherwise null.</summary>
    (string Logged, string Actual)? OutdatedOwnAddress();

    void Tell(ServerId id, object message, IActorRef sender);

    /// <summary>Whether recent requests to a peer got no reply.</summary>
    bool IsUnheard(ServerId id);

    /// <summary>Whether this sender may be the server with this id.</summary>
    bool MatchesSender(ServerId id, IActorRef sender);

    bool RunsOnNode(ServerId id, Address node);

    /// <summary>Accepts a peer's messages from this sender's address too, because the known one may be outdated.</summary>
    void TrustAddress(ServerId id, IActorRef sender);

    void RecordContact(PeerMessage received, IActorRef sender);

    IReadOnlyList<ServerId> Unresponsive();

    /// <summary>The members that have been silent for too long to be restarting.</summary>
    IReadOnlyList<ServerId> LostMembers();

    IReadOnlyList<RaftMember> Members();
}

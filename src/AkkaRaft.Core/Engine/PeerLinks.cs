using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// What the links between nodes say about this server's peers. It is empty unless <see cref="RaftOptions.Sleeps"/>. Links replace only
/// heartbeats, so a wrong link can delay an election, but never affects safety.
/// </summary>
internal sealed class PeerLinks(ServerState state)
{
    public IReadOnlySet<ServerId> Linked { get; set; } = new HashSet<ServerId>();

    /// <summary>Whether this follower may count on the link to tell it when its leader is gone.</summary>
    public bool VouchForLeader => Linked.Count > 0
        && state.Term is { Role: RaftRole.Follower, Leader: { } leader, LastLeaderContact: not null } && Linked.Contains(leader);

    /// <summary>Whether this server and the linked peers are a quorum.</summary>
    public bool ReachQuorum =>
        Quorum.Reached(state.Configuration, this, static (links, voter) => links.Reaches(voter) ? 1 : 0) == 1;

    private bool Reaches(ServerId voter) => voter == state.Id || Linked.Contains(voter);
}

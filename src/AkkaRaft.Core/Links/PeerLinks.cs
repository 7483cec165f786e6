using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Links;

/// <summary>
/// What the links between nodes say about this server's peers. It is empty unless <see cref="ProtocolOptions.Sleeps"/>. Links replace only
/// heartbeats, so a wrong link can delay an election, but never affects safety.
/// </summary>
internal sealed class PeerLinks(ServerState state)
{
    public IReadOnlySet<ServerId> Linked { get; private set; } = new HashSet<ServerId>();

    /// <summary>Whether this follower may count on the link to tell it when its leader is gone.</summary>
    public bool VouchForLeader => Linked.Count > 0
        && state.Term is { Role: RaftRole.Follower, Leader: { } leader, LastLeaderContact: not null } && Linked.Contains(leader);

    /// <summary>Whether this server and the linked peers are a quorum.</summary>
    public bool ReachQuorum =>
        Quorum.Reached(state.Configuration, this, static (links, voter) => links.Reaches(voter) ? 1 : 0) == 1;

    /// <summary>Records the links, and returns the input for the role. To a follower, a lost link is a closed connection.</summary>
    public RaftInput OnChanged(LinksChanged changed)
    {
        state.Require(state.Options.Sleeps, $"only a group that sleeps has links");
        var reliedOnLink = VouchForLeader;
        Linked = changed.Linked;
        return reliedOnLink && !VouchForLeader ? OnLeaderGone(new LeaderGone(changed.Now, state.CurrentTerm)) : changed;
    }

    /// <summary>Returns the input for the role. To a follower, a leader that its node denies is a closed connection too.</summary>
    public RaftInput OnLeaderGone(LeaderGone gone) =>
        gone.Term == state.CurrentTerm && state.Term.Leader is { } leader ? new PeerDisconnected(gone.Now, leader) : gone;

    /// <summary>Handles the timeout of a follower that relies on the link. The leader's next message sets the timer again.</summary>
    public void LetFollowerSleep()
    {
        // Time passes only with inputs, so a follower must stay awake to notice a state machine that hangs.
        if (state.Commits.LastApplied < state.Commits.LastIssued)
        {
            state.Timer.Reset();
        }
    }

    private bool Reaches(ServerId voter) => voter == state.Id || Linked.Contains(voter);
}

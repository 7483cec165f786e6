using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Leader;

/// <summary>Ranks the voters that could take over from this leader.</summary>
internal sealed class TransferTargets(ServerState state, ProgressTracker progress)
{
    /// <summary>Whether other voters respond, and none of them would do better than this unhealthy leader.</summary>
    public bool AreAllFollowersWorse =>
        RespondingVoters().Any() && !RespondingVoters().Any(peer => state.Health.IsWorseThan(peer.Contact.HealthLevel));

    /// <summary>The voter that would lead best. It may have to catch up first.</summary>
    public Progress? Preferred() => PossibleLeaders()
        .OrderBy(peer => peer.Contact.HasOtherBuild)
        .ThenBy(peer => peer.Contact.HealthLevel)
        .ThenByDescending(peer => peer.Contact.Priority)
        .ThenByDescending(peer => peer.MatchIndex)
        .ThenBy(peer => state.RankOf(peer.Id))
        .FirstOrDefault();

    /// <summary>The voter most likely to win an immediate election.</summary>
    public ServerId? Successor() => PossibleLeaders()
        .Where(peer => peer.MatchIndex >= state.Commits.CommitIndex)
        .OrderByDescending(peer => peer.MatchIndex)
        .ThenBy(peer => peer.Contact.HasOtherBuild)
        .ThenBy(peer => peer.Contact.HealthLevel)
        .ThenByDescending(peer => peer.Contact.Priority)
        .FirstOrDefault()?.Id;

    private IEnumerable<Progress> RespondingVoters() => progress.Peers.Where(peer =>
        state.Configuration.Voters.Contains(peer.Id)
        && peer.Contact.HasAnswered
        && state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMin);

    private IEnumerable<Progress> PossibleLeaders() => RespondingVoters().Where(peer =>
        peer.Contact.Priority >= 0 && peer.Contact.HealthLevel != HealthLevel.Unhealthy && peer.State == ProgressState.Replicate);
}

namespace AkkaRaft.Core.Roles;

internal sealed class VoteTally(ServerState state)
{
    private readonly SortedDictionary<ServerId, bool> _votes = [];

    public bool HasAnswerOf(ServerId voter) => _votes.ContainsKey(voter);

    /// <summary>A late rejection of an earlier request does not undo a grant.</summary>
    public VoteResult Count(ServerId from, bool granted)
    {
        var voter = state.Rules.Voter(from, granted, _votes, state.Configuration);
        if (granted || !_votes.ContainsKey(voter))
        {
            _votes[voter] = granted;
        }

        return Quorum.Tally(state.QuorumConfiguration, _votes);
    }
}

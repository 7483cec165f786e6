using System.Collections.Immutable;

namespace AkkaRaft.Core.Membership;

internal enum VoteResult
{
    Pending,

    Won,

    Lost,
}

/// <summary>Majority arithmetic. A joint configuration needs a majority of both voter sets (dissertation, section 4.3).</summary>
internal static class Quorum
{
    public static int Majority(int voters) => (voters / 2) + 1;

    /// <summary>The largest value that a quorum has reached, or 0 without voters.</summary>
    public static long Reached<TState>(ClusterConfiguration configuration, TState state, Func<TState, ServerId, long> valueOf)
    {
        if (configuration.Voters.IsEmpty)
        {
            return 0;
        }

        var incoming = ReachedByMajority(configuration.Voters, state, valueOf);
        return configuration.IsJoint ? Math.Min(incoming, ReachedByMajority(configuration.OutgoingVoters, state, valueOf)) : incoming;
    }

    public static VoteResult Tally(ClusterConfiguration configuration, IReadOnlyDictionary<ServerId, bool> votes)
    {
        if (configuration.Voters.IsEmpty)
        {
            return VoteResult.Lost;
        }

        var incoming = TallyMajority(configuration.Voters, votes);
        if (!configuration.IsJoint || incoming == VoteResult.Lost)
        {
            return incoming;
        }

        var outgoing = TallyMajority(configuration.OutgoingVoters, votes);
        return incoming == VoteResult.Won || outgoing == VoteResult.Lost ? outgoing : VoteResult.Pending;
    }

    private static long ReachedByMajority<TState>(ImmutableArray<ServerId> voters, TState state, Func<TState, ServerId, long> valueOf)
    {
        Span<long> values = voters.Length <= 16 ? stackalloc long[voters.Length] : new long[voters.Length];
        for (var i = 0; i < voters.Length; i++)
        {
            values[i] = valueOf(state, voters[i]);
        }

        values.Sort();
        return values[voters.Length - Majority(voters.Length)];
    }

    private static VoteResult TallyMajority(ImmutableArray<ServerId> voters, IReadOnlyDictionary<ServerId, bool> votes)
    {
        var granted = 0;
        var refused = 0;
        foreach (var voter in voters)
        {
            if (votes.TryGetValue(voter, out var vote))
            {
                _ = vote ? granted++ : refused++;
            }
        }

        if (granted >= Majority(voters.Length))
        {
            return VoteResult.Won;
        }

        return voters.Length - refused < Majority(voters.Length) ? VoteResult.Lost : VoteResult.Pending;
    }
}

using System.Collections.Immutable;

namespace AkkaRaft.Core.Membership;

/// <summary>The result of a vote. Ordered from worst to best, so that Quorum.Reached can tally votes like match indexes.</summary>
internal enum VoteResult
{
    Lost,
    Pending,
    Won,
}

/// <summary>Majority arithmetic. A joint configuration needs a majority of both voter sets (dissertation, section 4.3).</summary>
internal static class Quorum
{
    // A quorum is computed for every reply, so it allocates nothing for a cluster of any usual size.
    private const int MaxVotersOnStack = 16;

    public static int Majority(int voters) => (voters / 2) + 1;

    /// <summary>The largest value that a quorum has reached, or 0 if there are no voters.</summary>
    public static long Reached<TState>(ClusterConfiguration configuration, TState state, Func<TState, ServerId, long> valueOf)
    {
        if (configuration.Voters.IsEmpty)
        {
            return 0;
        }

        var incoming = ReachedByMajority(configuration.Voters, state, valueOf);
        return configuration.IsJoint ? Math.Min(incoming, ReachedByMajority(configuration.OutgoingVoters, state, valueOf)) : incoming;
    }

    public static bool IsMajority(ClusterConfiguration configuration, IReadOnlyList<ServerId> servers) =>
        Reached(configuration, servers, static (all, voter) => all.Contains(voter) ? 1 : 0) == 1;

    public static VoteResult Tally(ClusterConfiguration configuration, IReadOnlyDictionary<ServerId, bool> votes) =>
        (VoteResult)Reached(configuration, votes, static (all, voter) => (long)VoteOf(all, voter));

    private static VoteResult VoteOf(IReadOnlyDictionary<ServerId, bool> votes, ServerId voter)
    {
        if (!votes.TryGetValue(voter, out var granted))
        {
            return VoteResult.Pending;
        }

        return granted ? VoteResult.Won : VoteResult.Lost;
    }

    private static long ReachedByMajority<TState>(ImmutableArray<ServerId> voters, TState state, Func<TState, ServerId, long> valueOf)
    {
        Span<long> values = voters.Length <= MaxVotersOnStack ? stackalloc long[voters.Length] : new long[voters.Length];
        for (var i = 0; i < voters.Length; i++)
        {
            values[i] = valueOf(state, voters[i]);
        }

        values.Sort();
        return values[voters.Length - Majority(voters.Length)];
    }
}

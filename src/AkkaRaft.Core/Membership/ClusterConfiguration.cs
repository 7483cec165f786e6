using System.Collections.Immutable;

namespace AkkaRaft.Core.Membership;

/// <summary>The voters and learners of a cluster (dissertation, chapter 4).</summary>
/// <remarks>
/// In a joint configuration, elections and commits need separate majorities of <see cref="Voters"/> and <see cref="OutgoingVoters"/>
/// (dissertation, section 4.3).
/// </remarks>
public sealed record ClusterConfiguration
{
    /// <summary>An estimate for a member's incarnation and framing.</summary>
    private const int BytesPerMember = 2 * sizeof(long);

    /// <summary>The configuration of a server that is waiting to be added to a cluster.</summary>
    public static readonly ClusterConfiguration Empty = new([], [], [], []);

    /// <summary>Creates a configuration. Sorts each set and removes duplicates.</summary>
    /// <param name="voters">The voting members.</param>
    /// <param name="outgoingVoters">The previous voters; empty unless the configuration is joint.</param>
    /// <param name="learners">The members that receive the log but do not vote.</param>
    /// <param name="addresses">The members' addresses.</param>
    /// <param name="promotable">The learners that become voters once they have caught up.</param>
    /// <param name="incarnations">The ids of the members' data directories, where known.</param>
    /// <exception cref="ArgumentException">A voter is also a learner, or a promotable server is not a learner.</exception>
    public ClusterConfiguration(
        IEnumerable<ServerId> voters,
        IEnumerable<ServerId> outgoingVoters,
        IEnumerable<ServerId> learners,
        IEnumerable<KeyValuePair<ServerId, string>> addresses,
        IEnumerable<ServerId>? promotable = null,
        IEnumerable<KeyValuePair<ServerId, long>>? incarnations = null)
    {
        Promotable = [.. (promotable ?? []).Distinct().Order()];
        Incarnations = (incarnations ?? []).ToImmutableSortedDictionary();
        Voters = [.. voters.Distinct().Order()];
        OutgoingVoters = [.. outgoingVoters.Distinct().Order()];
        Learners = [.. learners.Distinct().Order()];
        Addresses = addresses.ToImmutableSortedDictionary();
        if (Learners.Intersect(Voters).ToList() is [var both, ..])
        {
            throw new ArgumentException($"{both} is both a voter and a learner.", nameof(learners));
        }

        if (Promotable.Except(Learners).Any())
        {
            throw new ArgumentException("Only a learner can be promoted.", nameof(promotable));
        }
    }

    /// <summary>The voting members, sorted.</summary>
    public ImmutableArray<ServerId> Voters { get; }

    /// <summary>The previous voters, sorted; empty unless the configuration is joint.</summary>
    public ImmutableArray<ServerId> OutgoingVoters { get; }

    /// <summary>The members that receive the log but do not vote, sorted.</summary>
    public ImmutableArray<ServerId> Learners { get; }

    /// <summary>The members' addresses, in a format that the hosting code defines. A member may have none.</summary>
    public ImmutableSortedDictionary<ServerId, string> Addresses { get; }

    /// <summary>The learners that become voters automatically once they have caught up, sorted (dissertation, section 4.2.1).</summary>
    public ImmutableArray<ServerId> Promotable { get; }

    /// <summary>
    /// The ids of the members' data directories, where known. A server that returns with a different id has lost its data, so it must not
    /// vote or count toward a quorum.
    /// </summary>
    public ImmutableSortedDictionary<ServerId, long> Incarnations { get; }

    /// <summary>
    /// Identifies the cluster's history: everything agreed since the cluster was formed, restored or recovered. It begins with the time at
    /// which its first server started.
    /// </summary>
    public long History { get; init; }

    /// <summary>
    /// Whether an operator began the history with restored or recovered data. Otherwise empty servers formed it by themselves.
    /// </summary>
    public bool IsRestored { get; init; }

    /// <summary>
    /// In a restored or recovered history, the <see cref="FirstHistory"/> of its data. It is 0 in any other, and if an earlier build has
    /// dropped it. Only clients use it, so servers may disagree about it.
    /// </summary>
    internal long Origin { get; init; }

    /// <summary>The history in which empty servers formed this cluster. All restores and recoveries of its data keep it.</summary>
    internal long FirstHistory => Origin != 0 ? Origin : History;

    /// <summary>The empty servers that have formed the cluster, sorted. It never changes, even if they are removed.</summary>
    public ImmutableArray<ServerId> Founders { get; init; } = [];

    /// <summary>
    /// The format of the cluster's entries, messages and files. The leader raises it once every member runs a version of AkkaRaft that
    /// reads a later one.
    /// </summary>
    public int Format { get; init; } = ClusterFormat.Base;

    /// <summary>
    /// Whether the voters have never been a majority of the members that are meant to vote. That is so after a restore or a recovery, and
    /// in a cluster that was formed without most members. The leader rejects commands meanwhile, because too few disks would have them.
    /// </summary>
    /// <remarks>The numbers alone do not tell: a single server that is given two more members must keep serving.</remarks>
    public bool AwaitsMajority { get; init; }

    /// <summary>Whether this is a joint configuration, which needs a majority of both the old and the new voters.</summary>
    public bool IsJoint => OutgoingVoters.Length > 0;

    /// <summary>All voters and learners, sorted and without duplicates.</summary>
    public IEnumerable<ServerId> Members => Voters.Concat(OutgoingVoters).Concat(Learners).Distinct().Order();

    /// <summary>The size that counts against byte limits.</summary>
    public int SizeBytes =>
        Members.Sum(member => member.Value.Length + BytesPerMember + Addresses.GetValueOrDefault(member, "").Length);

    /// <summary>Why the cluster accepts no commands yet, in words that follow a server's name, or null.</summary>
    internal string? WhyTooFewVoters => AwaitsMajority
        ? $"accepts no commands until {MajorityOfAll} members vote, and waits for {string.Join(", ", Promotable)}. Start them with empty"
            + " data directories and let them catch up, or remove those that will never come"
        : null;

    private int MajorityOfAll => Quorum.Majority(Voters.Length + Promotable.Length);

    /// <summary>A configuration of voters only.</summary>
    public static ClusterConfiguration Of(params IEnumerable<ServerId> voters) => new(voters, [], [], []);

    /// <summary>Whether the server's vote counts.</summary>
    public bool IsVoter(ServerId server) => Voters.Contains(server) || OutgoingVoters.Contains(server);

    /// <summary>Whether the server belongs to the cluster, as a voter or a learner.</summary>
    public bool IsMember(ServerId server) => IsVoter(server) || Learners.Contains(server);

    /// <summary>Compares by content.</summary>
    public bool Equals(ClusterConfiguration? other) =>
        other is not null && Voters.SequenceEqual(other.Voters) && OutgoingVoters.SequenceEqual(other.OutgoingVoters)
        && Learners.SequenceEqual(other.Learners) && Addresses.SequenceEqual(other.Addresses)
        && Promotable.SequenceEqual(other.Promotable) && Incarnations.SequenceEqual(other.Incarnations)
        && History == other.History && IsRestored == other.IsRestored && Origin == other.Origin
        && Founders.SequenceEqual(other.Founders) && Format == other.Format && AwaitsMajority == other.AwaitsMajority;

    /// <inheritdoc />
    public override int GetHashCode() => Members.Aggregate(Voters.Length, (hash, member) => HashCode.Combine(hash, member));

    /// <inheritdoc />
    public override string ToString() =>
        $"voters {{{string.Join(", ", Voters)}}}"
        + (IsJoint ? $", outgoing {{{string.Join(", ", OutgoingVoters)}}}" : "")
        + (Learners.Length > 0 ? $", learners {{{string.Join(", ", Learners)}}}" : "")
        + (Promotable.Length > 0 ? $", to be promoted {{{string.Join(", ", Promotable)}}}" : "");

    /// <summary>Returns this configuration with <see cref="AwaitsMajority"/> set only if its voters are too few.</summary>
    internal ClusterConfiguration AwaitingMajority() => this with { AwaitsMajority = !Promotable.IsEmpty && Voters.Length < MajorityOfAll };
}

using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Brings a group's members in line with the placement: add a learner, wait for its promotion, remove the old voter.</summary>
/// <remarks>
/// The first step commits the placement's generation to the group's own log. After that, no leader follows an older placement, which could
/// bring back a replica that is about to be deleted. The generation is kept in the members' addresses, which a region has no other use for.
/// </remarks>
internal static class MemberSteps
{
    /// <summary>Returns the next change of a committed configuration. It is empty if there is none, or if the leader must wait.</summary>
    /// <param name="placement">The group's placement, as the leader's node knows it.</param>
    /// <param name="configuration">The configuration.</param>
    /// <param name="works">Whether a member does its work.</param>
    public static IReadOnlyList<MemberChange> Next(
        GroupPlacement placement, ClusterConfiguration configuration, Func<ReplicaId, bool> works)
    {
        var generation = GenerationOf(configuration);
        if (generation > placement.Generation)
        {
            return [];
        }

        if (generation < placement.Generation)
        {
            return [.. configuration.Members.Select(member => new UpdateMember(member, AddressOf(member, placement)))];
        }

        var wanted = placement.Replicas.Select(replica => replica.Name).ToList();
        if (configuration.Learners.Except(wanted).ToList() is [var abandoned, ..])
        {
            return [new RemoveMember(abandoned)];
        }

        // A rebuilt replica must not vote next to the one that it replaces, or the loss of their node would cost two votes.
        if (configuration.Voters.Except(placement.All.Select(replica => replica.Name)).ToList() is [var deleted, ..])
        {
            return [new RemoveMember(deleted)];
        }

        if (wanted.Except(configuration.Members).ToList() is [var missing, ..])
        {
            return [new AddMember(missing, AddressOf(missing, placement), IncarnationOf(ReplicaId.Of(missing).Node), AsLearner: false)];
        }

        if (configuration.Voters.Length <= placement.Replicas.Length)
        {
            return [];
        }

        // A promotion proves only that a replica has the log. One that works must stay until the new ones have applied it too.
        var former = configuration.Voters.Except(wanted).Select(ReplicaId.Of).MinBy(works);
        var isStillNeeded = works(former) && !placement.Replicas.Where(placement.IsArriving).All(works);
        return isStillNeeded ? [] : [new RemoveMember(former.Name)];
    }

    public static bool IsComplete(GroupPlacement placement, ClusterConfiguration configuration) =>
        GenerationOf(configuration) == placement.Generation
        && configuration.Learners.IsEmpty
        && configuration.Voters.SequenceEqual(placement.Replicas.Select(replica => replica.Name).Order());

    /// <summary>The leaving replicas that a committed configuration no longer has, and that no leader will add again.</summary>
    public static IEnumerable<ReplicaId> Dropped(GroupPlacement placement, ClusterConfiguration configuration) =>
        GenerationOf(configuration) == placement.Generation
            ? placement.Leaving.Where(replica => !configuration.IsMember(replica.Name) && replica != placement.Seed)
            : [];

    /// <summary>The newest placement that a configuration has followed; 0 if it has no members. Founders have no addresses.</summary>
    public static int GenerationOf(ClusterConfiguration configuration) => configuration.Members
        .Select(member => new ServerId(configuration.Addresses.GetValueOrDefault(member, member.Value)))
        .Select(address => ReplicaId.Of(address).Number)
        .DefaultIfEmpty()
        .Max();

    /// <summary>The first configuration of a new group, which is the same on all its founders.</summary>
    public static ClusterConfiguration Initial(IReadOnlyList<ReplicaId> founders, long history, int format = ClusterFormat.Base)
    {
        var incarnations = founders.Select(founder => KeyValuePair.Create(founder.Name, IncarnationOf(founder.Node)));
        return new ClusterConfiguration(founders.Select(founder => founder.Name), [], [], [], [], incarnations)
        {
            History = history,
            Format = format,
        };
    }

    public static long IncarnationOf(NodeId node) => node.Value;

    private static string AddressOf(ServerId member, GroupPlacement placement) =>
        (ReplicaId.Of(member) with { Number = placement.Generation }).Name.Value;
}

using AkkaRaft.Core.Membership;

namespace AkkaRaft.Sharding.Placement;

/// <summary>Brings a group's members in line with the placement: add a learner, wait for its promotion, remove the old voter.</summary>
internal static class MemberSteps
{
    /// <summary>Returns the next change of a committed configuration. Returns null if there is none, or if the leader must wait.</summary>
    public static MemberChange? Next(GroupPlacement placement, ClusterConfiguration configuration)
    {
        // An earlier leader has acted on a newer map. Following ours would bring back a replica that is about to be deleted.
        if (configuration.Members.Any(member => ReplicaId.Of(member).Number > placement.Newest.Number))
        {
            return null;
        }

        var wanted = placement.Replicas.Select(replica => replica.Name).ToList();
        if (configuration.Learners.Except(wanted).ToList() is [var abandoned, ..])
        {
            return new RemoveMember(abandoned);
        }

        if (wanted.Except(configuration.Members).ToList() is [var missing, ..])
        {
            return new AddMember(missing, missing.Value, IncarnationOf(ReplicaId.Of(missing).Node), AsLearner: false);
        }

        var isPromoted = configuration.Learners.IsEmpty;
        return isPromoted && configuration.Voters.Except(wanted).ToList() is [var former, ..] ? new RemoveMember(former) : null;
    }

    public static bool IsComplete(GroupPlacement placement, ClusterConfiguration configuration) =>
        configuration.Learners.IsEmpty && configuration.Voters.SequenceEqual(placement.Replicas.Select(replica => replica.Name).Order());

    /// <summary>The first configuration of a new group, which is the same on all its founders.</summary>
    public static ClusterConfiguration Initial(IReadOnlyList<ReplicaId> founders, long history)
    {
        var incarnations = founders.Select(founder => KeyValuePair.Create(founder.Name, IncarnationOf(founder.Node)));
        return new ClusterConfiguration(founders.Select(founder => founder.Name), [], [], [], [], incarnations) { History = history };
    }

    public static long IncarnationOf(NodeId node) => node.Value;
}

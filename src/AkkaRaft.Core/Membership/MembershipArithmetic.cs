using System.Collections.Immutable;

namespace AkkaRaft.Core.Membership;

/// <summary>Configuration changes as pure functions (dissertation, chapter 4).</summary>
internal static class MembershipArithmetic
{
    public static ClusterConfiguration? Apply(ClusterConfiguration current, IReadOnlyList<MemberChange> changes, out string why)
    {
        why = "";
        if (changes.Count == 0)
        {
            why = "it changes nothing";
            return null;
        }

        if (changes.GroupBy(change => change.Id).FirstOrDefault(group => group.Count() > 1) is { } twice)
        {
            why = $"it names {twice.Key} more than once: make these changes one at a time";
            return null;
        }

        var target = current;
        foreach (var change in changes)
        {
            if (Apply(target, change, out why) is not { } changed)
            {
                return null;
            }

            target = changed with { History = current.History };
        }

        if (target.Voters.IsEmpty)
        {
            why = "no voter would be left";
            return null;
        }

        return target;
    }

    /// <summary>Joint consensus: any change of voters goes through C-old,new (section 4.3).</summary>
    public static ClusterConfiguration StepTowards(ClusterConfiguration current, ClusterConfiguration target) =>
        current.Voters.SequenceEqual(target.Voters)
            ? target
            : new ClusterConfiguration(
                target.Voters,
                current.Voters,
                target.Learners,
                target.Addresses.Union(current.Addresses.Where(pair => !target.Addresses.ContainsKey(pair.Key))),
                target.Promotable,
                target.Incarnations.Union(current.Incarnations.Where(pair => !target.Incarnations.ContainsKey(pair.Key))))
            {
                History = current.History,
            };

    /// <summary>Moves from C-old,new to C-new.</summary>
    public static ClusterConfiguration Leave(ClusterConfiguration joint)
    {
        return new ClusterConfiguration(
            joint.Voters,
            [],
            joint.Learners,
            joint.Addresses.Where(pair => Stays(pair.Key)),
            joint.Promotable,
            joint.Incarnations.Where(pair => Stays(pair.Key)))
        {
            History = joint.History,
        };

        bool Stays(ServerId id) => joint.Voters.Contains(id) || joint.Learners.Contains(id);
    }

    public static ClusterConfiguration Promote(ClusterConfiguration current, ServerId learner) => new(
        current.Voters.Add(learner),
        [],
        current.Learners.Remove(learner),
        current.Addresses,
        current.Promotable.Remove(learner),
        current.Incarnations)
    {
        History = current.History,
    };

    public static ClusterConfiguration Readmit(ClusterConfiguration current, ServerId member, long incarnation)
    {
        if (!current.Voters.Contains(member))
        {
            return WithIncarnation(current, member, incarnation);
        }

        return new(
            current.Voters.Remove(member),
            [],
            current.Learners.Add(member),
            current.Addresses,
            current.Promotable.Add(member),
            current.Incarnations.SetItem(member, incarnation))
        {
            History = current.History,
        };
    }

    public static ClusterConfiguration WithIncarnation(ClusterConfiguration current, ServerId member, long incarnation) =>
        new(
            current.Voters,
            [],
            current.Learners,
            current.Addresses,
            current.Promotable,
            current.Incarnations.SetItem(member, incarnation))
        {
            History = current.History,
        };

    private static ClusterConfiguration? Apply(ClusterConfiguration current, MemberChange change, out string why)
    {
        var id = change.Id;
        why = change is AddMember
            ? current.IsMember(id) ? $"{id} is already a member" : ""
            : current.IsMember(id) ? "" : $"{id} is not a member; the members are {string.Join(", ", current.Members)}";
        if (why.Length > 0)
        {
            return null;
        }

        switch (change)
        {
            case AddMember add:
                return new ClusterConfiguration(
                    current.Voters,
                    [],
                    current.Learners.Add(id),
                    current.Addresses.SetItem(id, add.Address),
                    add.AsLearner ? current.Promotable : current.Promotable.Add(id),
                    add.Incarnation == 0 ? current.Incarnations.Remove(id) : current.Incarnations.SetItem(id, add.Incarnation));
            case PromoteMember when current.Voters.Contains(id):
                why = $"{id} is already a voter";
                return null;
            case PromoteMember:
                return new ClusterConfiguration(
                    current.Voters, [], current.Learners, current.Addresses, current.Promotable.Add(id), current.Incarnations);
            case RemoveMember:
                return new ClusterConfiguration(
                    current.Voters.Remove(id),
                    [],
                    current.Learners.Remove(id),
                    current.Addresses.Remove(id),
                    current.Promotable.Remove(id),
                    current.Incarnations.Remove(id));
            case MoveMember move:
                return new ClusterConfiguration(
                    current.Voters,
                    [],
                    current.Learners,
                    current.Addresses.SetItem(id, move.Address),
                    current.Promotable,
                    current.Incarnations);
            default:
                why = $"{change.GetType().Name} is not known";
                return null;
        }
    }
}

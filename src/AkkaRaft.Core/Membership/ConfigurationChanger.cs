namespace AkkaRaft.Core.Membership;

/// <summary>Configuration changes as pure functions (dissertation, chapter 4).</summary>
internal static class ConfigurationChanger
{
    public static ClusterConfiguration? Apply(ClusterConfiguration current, IReadOnlyList<MemberChange> changes, out string why)
    {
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
            if (WhyNot(target, change) is { } invalid)
            {
                why = invalid;
                return null;
            }

            target = ApplyOne(target, change);
        }

        if (target.Voters.IsEmpty)
        {
            why = "no voter would be left";
            return null;
        }

        why = "";
        return target;
    }

    /// <summary>Returns the next configuration: C-old,new if the voters change, otherwise the target (dissertation, section 4.3).</summary>
    public static ClusterConfiguration StepTowards(ClusterConfiguration current, ClusterConfiguration target)
    {
        // The wait can end with C-old,new, because a command after that entry needs a majority of the new voters too.
        var next = target.AwaitsMajority ? target.AwaitingMajority() : target;
        return current.Voters.SequenceEqual(next.Voters)
            ? next
            : next.With(
                outgoingVoters: current.Voters,
                addresses: current.Addresses.SetItems(next.Addresses),
                incarnations: current.Incarnations.SetItems(next.Incarnations));
    }

    /// <summary>Moves from C-old,new to C-new.</summary>
    public static ClusterConfiguration Leave(ClusterConfiguration joint)
    {
        return joint.With(
            addresses: joint.Addresses.Where(pair => Stays(pair.Key)), incarnations: joint.Incarnations.Where(pair => Stays(pair.Key)));

        bool Stays(ServerId id) => joint.Voters.Contains(id) || joint.Learners.Contains(id);
    }

    public static ClusterConfiguration Promote(ClusterConfiguration current, ServerId learner) => current.With(
        voters: current.Voters.Add(learner), learners: current.Learners.Remove(learner), promotable: current.Promotable.Remove(learner));

    public static ClusterConfiguration Readmit(ClusterConfiguration current, ServerId member, long incarnation) =>
        current.Voters.Contains(member)
            ? WithIncarnation(current, member, incarnation).With(
                voters: current.Voters.Remove(member), learners: current.Learners.Add(member), promotable: current.Promotable.Add(member))
            : WithIncarnation(current, member, incarnation);

    public static ClusterConfiguration WithIncarnation(ClusterConfiguration current, ServerId member, long incarnation) =>
        current.With(incarnations: current.Incarnations.SetItem(member, incarnation));

    private static string? WhyNot(ClusterConfiguration current, MemberChange change) => change switch
    {
        AddMember => current.IsMember(change.Id) ? $"{change.Id} is already a member" : null,
        _ when !current.IsMember(change.Id) => $"{change.Id} is not a member; the members are {string.Join(", ", current.Members)}",
        PromoteMember when current.Voters.Contains(change.Id) => $"{change.Id} is already a voter",
        PromoteMember or RemoveMember or UpdateMember => null,
        _ => $"{change.GetType().Name} is not known",
    };

    private static ClusterConfiguration ApplyOne(ClusterConfiguration current, MemberChange change) => change switch
    {
        AddMember(var id, var address, var incarnation, var asLearner) => current.With(
            learners: current.Learners.Add(id),
            addresses: current.Addresses.SetItem(id, address),
            promotable: asLearner ? current.Promotable : current.Promotable.Add(id),
            incarnations: incarnation == 0 ? current.Incarnations.Remove(id) : current.Incarnations.SetItem(id, incarnation)),
        PromoteMember => current.With(promotable: current.Promotable.Add(change.Id)),
        RemoveMember { Id: var id } => current.With(
            voters: current.Voters.Remove(id),
            learners: current.Learners.Remove(id),
            addresses: current.Addresses.Remove(id),
            promotable: current.Promotable.Remove(id),
            incarnations: current.Incarnations.Remove(id)),
        UpdateMember move => current.With(addresses: current.Addresses.SetItem(move.Id, move.Address)),
        _ => current,
    };

    /// <summary>Copies a configuration with changes. The copy is joint only if <paramref name="outgoingVoters"/> is given.</summary>
    private static ClusterConfiguration With(
        this ClusterConfiguration source,
        IEnumerable<ServerId>? voters = null,
        IEnumerable<ServerId>? outgoingVoters = null,
        IEnumerable<ServerId>? learners = null,
        IEnumerable<KeyValuePair<ServerId, string>>? addresses = null,
        IEnumerable<ServerId>? promotable = null,
        IEnumerable<KeyValuePair<ServerId, long>>? incarnations = null) =>
        new(
            voters ?? source.Voters,
            outgoingVoters ?? [],
            learners ?? source.Learners,
            addresses ?? source.Addresses,
            promotable ?? source.Promotable,
            incarnations ?? source.Incarnations)
        {
            History = source.History,
            IsRestored = source.IsRestored,
            Origin = source.Origin,
            Founders = source.Founders,
            Format = source.Format,
            AwaitsMajority = source.AwaitsMajority,
        };
}

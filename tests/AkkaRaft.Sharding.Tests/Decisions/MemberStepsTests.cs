using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>The order in which a leader changes its members.</summary>
public sealed class MemberStepsTests
{
    private static readonly ReplicaId A = new(new NodeId(1), 1);
    private static readonly ReplicaId B = new(new NodeId(2), 2);
    private static readonly ReplicaId C = new(new NodeId(3), 3);
    private static readonly ReplicaId D = new(new NodeId(4), 4);
    private static readonly GroupPlacement First = new([A, B, C], []);
    private static readonly GroupPlacement Moved = First.Move(A, D.Node);

    [Fact]
    public void A_leader_records_the_generation_adds_a_learner_waits_for_its_promotion_and_only_then_removes_a_voter()
    {
        Assert.Equal(
            [new UpdateMember(A.Name, "00000001.4"), new UpdateMember(B.Name, "00000002.4"), new UpdateMember(C.Name, "00000003.4")],
            Next(Moved, MemberSteps.Initial([A, B, C], history: 1)));
        Assert.Equal([new AddMember(D.Name, D.Name.Value, 4, AsLearner: false)], Next(Moved, Members(generation: 4, [A, B, C])));
        Assert.Empty(Next(Moved, Members(generation: 4, [A, B, C], D)));
        Assert.Equal([new RemoveMember(A.Name)], Next(Moved, Members(generation: 4, [A, B, C, D])));
        Assert.True(MemberSteps.IsComplete(Moved, Members(generation: 4, [B, C, D])));
    }

    [Fact]
    public void A_leader_with_an_older_placement_does_not_undo_a_move() => Assert.Empty(Next(First, Members(generation: 4, [B, C, D])));

    [Fact]
    public void A_leader_with_an_older_placement_does_not_resume_a_move_that_was_given_up() =>
        Assert.Empty(Next(Moved, Members(generation: 5, [A, B, C])));

    /// <summary>A leader that was deposed while asleep has the old members too, but the real group may have moved on.</summary>
    [Fact]
    public void Giving_up_a_move_is_complete_only_once_the_group_has_committed_that()
    {
        var givenUp = Moved.TakeBack(D, A);

        Assert.False(MemberSteps.IsComplete(givenUp, MemberSteps.Initial([A, B, C], history: 1)));
        Assert.Empty(MemberSteps.Dropped(givenUp, Members(generation: 4, [A, B, C])));
        Assert.True(MemberSteps.IsComplete(givenUp, Members(generation: 5, [A, B, C])));
    }

    [Fact]
    public void A_working_voter_stays_until_its_replacement_works_too()
    {
        var promoted = Members(generation: 4, [A, B, C, D]);

        Assert.Empty(MemberSteps.Next(Moved, promoted, works: member => member != D));
        Assert.Equal([new RemoveMember(A.Name)], MemberSteps.Next(Moved, promoted, works: _ => false));
    }

    [Fact]
    public void A_damaged_voter_is_removed_before_its_node_gets_a_new_one() =>
        Assert.Equal([new RemoveMember(C.Name)], Next(First.Rebuild(C, C), Members(generation: 4, [A, B, C])));

    [Fact]
    public void Of_two_voters_that_are_leaving_the_one_that_does_not_work_goes_first()
    {
        var twice = Moved.Move(B, new NodeId(5));

        var next = MemberSteps.Next(twice, Members(generation: 5, [A, B, C, D], twice.Newest), works: member => member != B);

        Assert.Equal([new RemoveMember(B.Name)], next);
    }

    private static IReadOnlyList<MemberChange> Next(GroupPlacement placement, ClusterConfiguration configuration) =>
        MemberSteps.Next(placement, configuration, works: _ => true);

    private static ClusterConfiguration Members(int generation, ReplicaId[] voters, params ReplicaId[] learners)
    {
        var addresses = voters.Concat(learners).Select(member => KeyValuePair.Create(member.Name, $"{member.Node}.{generation}"));
        return new ClusterConfiguration(NamesOf(voters), [], NamesOf(learners), addresses);

        static IEnumerable<ServerId> NamesOf(ReplicaId[] members) => members.Select(member => member.Name);
    }
}

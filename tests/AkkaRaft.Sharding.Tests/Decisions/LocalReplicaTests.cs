using AkkaRaft.Core;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>When a node reports a replica as stuck, and which of its problems it shows.</summary>
public sealed class LocalReplicaTests
{
    private static readonly RaftRegionOptions Options = new();
    private static readonly GroupPlacement First =
        new([.. Enumerable.Range(1, 3).Select(node => new ReplicaId(new NodeId((uint)node), node))], []);

    private static readonly GroupReport Following = new(
        RaftRole.Follower, Term.Zero, First.Replicas[1].Name, MemberSteps.Initial(First.Replicas, history: 1), IsSettled: true, []);

    [Fact]
    public void A_new_replica_is_stuck_only_once_it_has_received_nothing_for_the_timeout()
    {
        var moved = First.Move(First.Replicas[0], new NodeId(4));
        var replica = new LocalReplica(0, moved.Newest, moved, history: 1, TimeSpan.Zero);
        var minute = TimeSpan.FromMinutes(1);

        replica.OnReport(Following with { Progress = (LogIndex.Zero, 100) }, minute);
        Assert.False(replica.IsStuck(Options.MoveTimeout, Options));

        // Receiving the same bytes again is not progress.
        replica.OnReport(Following, 2 * minute);
        replica.OnReport(Following with { Progress = (LogIndex.Zero, 100) }, 2 * minute);
        Assert.True(replica.IsStuck(minute + Options.MoveTimeout, Options));
    }

    [Theory]
    [InlineData(ProblemKind.DiskFull, true)]
    [InlineData(ProblemKind.Diverged, true)]
    [InlineData(ProblemKind.ApplyLagging, false)]
    [InlineData(ProblemKind.SnapshotsFail, false)]
    public void A_voter_with_a_lasting_problem_gets_as_much_time_as_an_unreachable_node(ProblemKind kind, bool getsStuck)
    {
        var replica = new LocalReplica(0, First.Replicas[0], First, history: 1, TimeSpan.Zero);

        replica.OnReport(Following with { IsCaughtUp = true, HasApplied = true, Problems = [new(kind, "")] }, TimeSpan.Zero);

        Assert.False(replica.IsStuck(Options.ReplaceAfter - TimeSpan.FromSeconds(1), Options));
        Assert.Equal(getsStuck, replica.IsStuck(Options.ReplaceAfter, Options));
    }

    [Theory]
    [InlineData(ProblemKind.ApplyLagging, ProblemKind.StateMachineHalted)]
    [InlineData(ProblemKind.SnapshotsNotDeleted, ProblemKind.EventBacklogFull)]
    [InlineData(ProblemKind.EventBacklogFull, ProblemKind.DiskFull)]
    public void The_worst_problem_is_shown(ProblemKind mild, ProblemKind severe)
    {
        Assert.Equal(severe, (Following with { Problems = [new(mild, ""), new(severe, "")] }).WorstProblem!.Kind);
        Assert.Equal(severe, (Following with { Problems = [new(severe, ""), new(mild, "")] }).WorstProblem!.Kind);
    }
}

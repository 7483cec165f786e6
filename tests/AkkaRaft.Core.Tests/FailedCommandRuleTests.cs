using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>When a leader may leave out an entry. Entries 1 and 2 are from terms 1 and 2, and s1 leads term 4 from entry 3 on.</summary>
public class FailedCommandRuleTests
{
    private readonly Scene _scene = Scene.Leader(term: 4, log: [1, 2]);

    [Fact]
    public void A_failure_of_a_minority_is_local_even_if_other_servers_than_voters_share_it() =>
        Assert.Equal(FailureVerdict.NoMajority, Judge(3, isUnanswered: true, Witness(S1, 4), Witness(S4)));

    [Fact]
    public void A_majority_is_enough_for_an_entry_of_the_current_term() =>
        Assert.Equal(FailureVerdict.LeaveOut, Judge(3, isUnanswered: false, Witness(S1, 4), Witness(S2)));

    [Fact]
    public void An_older_entry_needs_the_leader_of_each_term_that_has_entries_since()
    {
        Assert.Equal(FailureVerdict.MayHaveSucceeded, Judge(1, isUnanswered: false, Witness(S1, 4), Witness(S2, 1), Witness(S3)));
        Assert.Equal(FailureVerdict.MayHaveSucceeded, Judge(1, isUnanswered: false, Witness(S1, 4), Witness(S2, 2), Witness(S3)));
        Assert.Equal(FailureVerdict.LeaveOut, Judge(1, isUnanswered: false, Witness(S1, 4), Witness(S2, 1, 2)));
    }

    [Fact]
    public void A_retry_of_the_client_replaces_the_former_leader_unless_a_majority_may_have_applied_the_entry()
    {
        var restarted = Witness(S2) with { IsFirstAttempt = false };

        Assert.Equal(FailureVerdict.LeaveOut, Judge(2, isUnanswered: true, Witness(S1, 4), Witness(S2)));
        Assert.Equal(FailureVerdict.MayHaveSucceeded, Judge(2, isUnanswered: true, Witness(S1, 4), restarted));
    }

    [Fact]
    public void A_timer_needs_no_retry()
    {
        _scene.Step(new Propose(_scene.Now, [new Proposal(R(1), FireTimer.Instance, Forwarded: true)]));

        Assert.Equal(FailureVerdict.LeaveOut, Judge(4, isUnanswered: false, Witness(S1), Witness(S2)));
        Assert.Equal(FailureVerdict.MayHaveSucceeded, Judge(3, isUnanswered: false, Witness(S1), Witness(S2)));
    }

    [Fact]
    public void An_entry_that_an_installed_snapshot_includes_is_not_left_out()
    {
        var snapshot = Snapshot(5, 1, Members(3));
        var scene = Scene.Follower(log: [1, 1]);
        scene.Receive(new InstallSnapshot(S2, S1, T(1), snapshot, 0, new byte[snapshot.SizeBytes], 1));
        scene.Step(new SnapshotReceived(scene.Now, snapshot));

        var verdict = FailedCommandRule.Judge(scene.Server, I(2), [Witness(S1), Witness(S3)], isUnanswered: false);

        Assert.Equal(I(5), scene.Server.LastIncludedIndex);
        Assert.Equal(FailureVerdict.MayHaveSucceeded, verdict);
    }

    private static FailureWitness Witness(ServerId server, params long[] ledTerms) =>
        new(server, IsFirstAttempt: true, [.. ledTerms.Select(T)]);

    private FailureVerdict Judge(long index, bool isUnanswered, params FailureWitness[] witnesses) =>
        FailedCommandRule.Judge(_scene.Server, I(index), witnesses, isUnanswered);
}

using AkkaRaft.Core;
using AkkaRaft.Sharding.Decisions;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>A backup counts only if no handler can have run while its groups were saved.</summary>
public sealed class BackupCutTests
{
    [Theory]
    [InlineData("a b c d", 2, true)]
    [InlineData("a b c", 2, true)]
    [InlineData("a b d", 1, true)]
    [InlineData("a b d", 2, false)]
    [InlineData("b c d", 1, false)]
    [InlineData("a d", 1, false)]
    public void A_group_on_a_b_and_c_needs_all_of_them_paused_or_the_same_leader(string paused, long laterTerm, bool isIntact)
    {
        var why = BackupCut.WhyBroken(Answers(term: 1, "a b c d"), Answers(laterTerm, paused), groups: [0]);

        Assert.Equal(isIntact, why is null);
    }

    [Fact]
    public void A_leader_that_got_the_request_to_pause_late_does_not_count_as_paused()
    {
        var why = BackupCut.WhyBroken(Answers(term: 1, "b c d"), Answers(term: 1, "a b c d"), groups: [0]);

        Assert.Equal("a may have led 1 of the groups of 'wallets' without pausing handlers", why);
    }

    [Fact]
    public void A_pause_ends_unless_it_is_extended_and_then_says_that_it_has_not_lasted()
    {
        var pauses = new HandlerPauses();
        pauses.Begin(backup: 1, TimeSpan.Zero);
        pauses.Begin(backup: 2, TimeSpan.Zero);
        Assert.True(pauses.Extend(backup: 2, HandlerPauses.Lease / 2));

        pauses.OnTick(HandlerPauses.Lease);

        Assert.False(pauses.Extend(backup: 1, HandlerPauses.Lease));
        Assert.True(pauses.IsPaused);
        pauses.End(backup: 2);
        Assert.False(pauses.IsPaused);
    }

    [Fact]
    public void The_number_of_pauses_is_limited()
    {
        var pauses = new HandlerPauses();

        Assert.Equal(16, Enumerable.Range(0, 100).Count(backup => pauses.Begin((ulong)backup, TimeSpan.Zero)));
    }

    private static PausedRegion Answers(long term, string paused) => new(StatusIn(term), paused.Split(' '));

    private static RegionStatus StatusIn(long term) => new(
        "wallets",
        "a",
        [.. "abcd".Select(id => new RegionNode($"{id}", "", RegionNodeState.Active, IsReachable: true))],
        [new RegionGroup(0, ["a", "b", "c"], Leader: "a", new Term(term))]);
}

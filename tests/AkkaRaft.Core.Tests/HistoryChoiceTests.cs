using AkkaRaft.Core.Identity;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A client has used the history <c>Own</c> of s1, s2 and s3, a restore of <c>First</c>. Then some report another.</summary>
public class HistoryChoiceTests
{
    private const long First = 300;
    private const long Own = 400;
    private const long Newer = 500;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private TimeSpan _now;
    private bool _isRefused;

    [Fact]
    public void It_keeps_a_history_that_has_a_leader_even_if_the_other_was_restored() =>
        AssertUses(Own, After(null, Restored(S1), Restored(S2, Own)));

    [Fact]
    public void It_keeps_a_history_that_has_a_leader_even_if_most_of_its_former_voters_have_formed_another() =>
        AssertUses(Own, After(null, Formed(S1), Formed(S2), Restored(S3, Own)));

    [Fact]
    public void It_keeps_a_silent_history_whose_majority_may_only_be_unreachable() => AssertUses(Own, After(null, Formed(S1)));

    [Fact]
    public void It_refuses_an_empty_cluster_that_its_voters_have_formed() => AssertRefuses(After(null, Formed(S1), Formed(S2)));

    [Fact]
    public void It_refuses_the_backup_of_another_cluster() =>
        AssertRefuses(After(null, Restored(S1) with { FirstHistory = 7 }, Restored(S2) with { FirstHistory = 7 }));

    [Fact]
    public void It_refuses_the_history_that_its_own_has_replaced() => AssertRefuses(After(null, Formed(S1, First), Formed(S2, First)));

    [Fact]
    public void It_moves_from_a_silent_history_to_one_that_an_operator_has_restored() => AssertUses(Newer, After(null, Restored(S1)));

    [Fact]
    public void It_moves_to_a_restore_with_a_slow_clock_only_when_a_majority_of_its_voters_has_moved()
    {
        AssertUses(Own, After(null, Restored(S1, Own - 1)));
        AssertUses(Own - 1, After(null, Restored(S1, Own - 1), Restored(S2, Own - 1)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Own)]
    public void It_moves_to_a_restore_whose_origin_an_earlier_build_has_dropped(long firstHistory) =>
        AssertUses(Newer, After(null, Restored(S1) with { FirstHistory = firstHistory }));

    [Fact]
    public void It_waits_for_servers_that_have_joined_a_history_and_have_no_data_yet() =>
        AssertUses(Own, After(null, new HistoryReport(S1, Newer, [], I(0)), new HistoryReport(S2, Newer, [], I(0))));

    [Fact]
    public void A_client_in_a_server_stays_with_that_server() => AssertUses(Own, After(home: S3, Restored(S1), Restored(S2)));

    [Fact]
    public void A_client_in_a_server_moves_with_that_server_to_a_restore() =>
        AssertUses(Newer, After(home: S1, Restored(S1), Restored(S2, Own)));

    [Fact]
    public void A_client_in_a_server_refuses_the_empty_cluster_of_that_server() => AssertRefuses(After(home: S1, Formed(S1), Formed(S2)));

    [Fact]
    public void A_client_in_a_server_takes_any_history_of_that_server_until_it_has_had_a_result()
    {
        var choice = new HistoryChoice(Timeout, home: S1);
        choice.Observe(Restored(S2, Own), _now);

        Assert.True(choice.Observe(Formed(S1), _now));
        Assert.Equal(Newer, choice.Current);
    }

    private static HistoryReport Formed(ServerId server, long history = Newer) =>
        new(server, history, [S1, S2, S3], I(9)) { HasLeader = true, FirstHistory = history };

    private static HistoryReport Restored(ServerId server, long history = Newer) =>
        Formed(server, history) with { IsRestored = true, FirstHistory = First };

    private void AssertUses(long expected, long history) => Assert.Equal((expected, false), (history, _isRefused));

    private void AssertRefuses(long history) => Assert.Equal((Own, true), (history, _isRefused));

    /// <summary>Returns the client's history after it has received these reports repeatedly.</summary>
    private long After(ServerId? home, params HistoryReport[] reports)
    {
        var choice = new HistoryChoice(Timeout, home) { HasResults = true };
        choice.Observe(Restored(home ?? S3, Own), _now);
        for (var end = _now + (5 * Timeout); _now < end; _now += Timeout / 10)
        {
            Array.ForEach(reports, report => _isRefused |= !choice.Observe(report, _now));
        }

        return choice.Current;
    }
}

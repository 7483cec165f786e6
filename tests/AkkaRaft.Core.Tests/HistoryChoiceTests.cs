using AkkaRaft.Core.Identity;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A client has used the history <c>Own</c> of s1, s2 and s3. Then some of them report a newer one.</summary>
public class HistoryChoiceTests
{
    private const long Own = 400;
    private const long Newer = 500;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private TimeSpan _now;

    [Fact]
    public void It_keeps_a_history_that_has_a_leader_even_if_the_other_was_restored() =>
        Assert.Equal(Own, After(null, Report(S1, Newer) with { IsRestored = true }, Report(S2, Own)));

    [Fact]
    public void It_keeps_a_silent_history_whose_majority_may_only_be_unreachable() => Assert.Equal(Own, After(null, Report(S1, Newer)));

    [Fact]
    public void It_moves_when_a_majority_of_its_voters_has_moved() => Assert.Equal(Newer, After(null, Report(S1, Newer), Report(S2, Newer)));

    [Fact]
    public void It_moves_from_a_silent_history_to_one_that_an_operator_has_restored() =>
        Assert.Equal(Newer, After(null, Report(S1, Newer) with { IsRestored = true }));

    [Fact]
    public void It_never_moves_to_a_second_cluster() => Assert.Equal(
        Own, After(null, Report(S1, Newer) with { IsSecondCluster = true }, Report(S2, Newer) with { IsSecondCluster = true }));

    [Fact]
    public void A_client_in_a_server_stays_with_that_server() => Assert.Equal(Own, After(home: S3, Report(S1, Newer), Report(S2, Newer)));

    [Fact]
    public void A_client_in_a_server_moves_with_that_server() => Assert.Equal(Newer, After(home: S1, Report(S1, Newer), Report(S2, Own)));

    private static HistoryReport Report(ServerId server, long history) => new(server, history, [S1, S2, S3], I(9)) { HasLeader = true };

    /// <summary>Returns the client's history after it has received these reports repeatedly.</summary>
    private long After(ServerId? home, params HistoryReport[] reports)
    {
        var choice = new HistoryChoice(Timeout, home);
        choice.Observe(Report(home ?? S3, Own), _now);
        for (; _now < 5 * Timeout; _now += Timeout / 10)
        {
            Array.ForEach(reports, report => choice.Observe(report, _now));
        }

        return choice.Current;
    }
}

using System.Globalization;
using System.Net;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using static Microsoft.Playwright.Assertions;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>Each proposal gets one true outcome. Each test leaves all three nodes running, and all links healed.</summary>
[Trait("Lane", "nightly-dashboard")]
public sealed class DashboardProposalTests(DashboardFixture dashboard) : IClassFixture<DashboardFixture>
{
    private DashboardTab Tab => dashboard.Tab;

    private DashboardCluster Cluster => dashboard.Cluster;

    [TheoryWith(SystemPackage.Chromium)]
    [InlineData("long", 4, "0123456789", 301)]
    [InlineData("wide", 250, "v", 1)]
    [InlineData("lines", 5, "one\ntwo ä😀\t", 2)]
    [InlineData("empty", 5, "", 0)]
    public async Task What_is_pasted_is_committed_as_it_is(string name, int keyLength, string part, int parts)
    {
        var key = name.PadRight(keyLength, '_');
        var value = string.Concat(Enumerable.Repeat(part, parts));
        await Tab.AwaitLeaderAsync();

        await Tab.ProposeAsync(key, value);

        await Tab.AssertOutcomeAsync($": {name}", "committed");
        var run = await Cluster.RunAsync("get", key, "--timeout", "40");
        Assert.Equal(0, run.ExitCode);
        Assert.Equal(value, run.Output.ReplaceLineEndings("\n").TrimEnd('\n'));
    }

    [TheoryWith(SystemPackage.Chromium)]
    [InlineData("over-the-store", 1_700_000, "max-command-size")]
    [InlineData("over-the-dashboard", 2_200_000, "2 MiB")]
    public async Task A_value_past_a_limit_is_refused_with_that_limit(string key, int length, string limit)
    {
        await Tab.AwaitLeaderAsync();

        await Tab.ProposeAsync(key, new string('x', length));

        await Tab.AssertOutcomeAsync(key, "rejected");
        await Expect(Tab.LinesWith(key)).ToContainTextAsync(limit);
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_page_that_opens_later_shows_the_time_of_the_outcome()
    {
        await Tab.AwaitLeaderAsync();
        await Tab.Page.GotoAsync("about:blank");
        var sent = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        using var answer = await Cluster.PostAsync("nodes/node1/proposals", """{"key": "early", "value": "1"}""");
        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        await Eventually.IsTrueAsync("the write", async () => (await Cluster.RunAsync("get", "early")).ExitCode == 0);
        var opened = DateTimeOffset.UtcNow;

        await Tab.Page.GotoAsync(Cluster.Address);

        await Tab.AssertOutcomeAsync("early = 1", "committed");
        var shown = await Tab.LinesWith("early = 1").Locator("time").GetAttributeAsync("datetime");
        Assert.InRange(DateTimeOffset.Parse(shown!, CultureInfo.InvariantCulture), sent, opened);
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_rejection_stands_out_and_only_a_commit_raises_the_number()
    {
        var follower = DashboardTab.Others(await Tab.AwaitLeaderAsync())[0];
        await Tab.ClickAsync($"Pause {follower}");

        await Tab.ProposeAsync("count", "41", follower);

        await Expect(Tab.LinesWith($"Rejected: count = 41. {follower} is paused.")).ToHaveClassAsync("error");
        await Tab.ClickAsync($"Continue {follower}");
        await Tab.AwaitLeaderAsync();
        await Tab.Page.Locator("[name=node]").SelectOptionAsync("");
        await Tab.Value.PressAsync("Enter");
        await Expect(Tab.Value).ToHaveValueAsync("42");
        Assert.Equal("41", (await Cluster.GetAsync("count")).Trim());
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_proposal_whose_node_is_killed_after_forwarding_it_ends_as_committed()
    {
        var leader = await Tab.AwaitLeaderAsync();
        var follower = DashboardTab.Others(leader)[0];
        await Tab.StopTimeAsync();
        await Tab.ProposeAsync("forwarded", "1", follower);
        await Expect(Tab.LinesWith("forwarded = 1")).ToContainTextAsync("is entry");

        await Tab.ClickAsync($"Kill {follower}");

        await Tab.AssertOutcomeAsync("forwarded = 1", "unknown");
        await Tab.RunTimeAsync();
        await Tab.AssertOutcomeAsync("forwarded = 1", "committed");
        Assert.Equal("1", (await Cluster.GetAsync("forwarded")).Trim());
        await Tab.ClickAsync($"Start {follower}");
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_write_that_the_store_refuses_is_rejected_although_its_answer_is_lost()
    {
        await using var cluster = await DashboardCluster.StartAsync(TestCluster.NoElections);
        var tab = await cluster.OpenAsync();
        var follower = DashboardTab.Others(await tab.AwaitLeaderAsync())[0];
        (await cluster.RunAsync("limits", "--quota", "1KiB", "--timeout", "40")).AssertSucceeded();
        await tab.StopTimeAsync();
        await tab.ProposeAsync("full", new string('x', 3000), follower);
        await Expect(tab.LinesWith("full = ")).ToContainTextAsync("is entry");

        await tab.ClickAsync($"Kill {follower}");
        await tab.RunTimeAsync();

        await tab.AssertOutcomeAsync("full = ", "rejected");
        await Expect(tab.LinesWith("full = ")).ToContainTextAsync("changed nothing (refused: ");
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_proposal_that_dies_with_its_leader_is_not_committed_and_each_retry_has_its_own_outcome()
    {
        var leader = await Tab.AwaitLeaderAsync();
        await Tab.StopTimeAsync();
        await Tab.ProposeAsync("doomed", "yes", leader);
        await Expect(Tab.LinesWith("doomed = yes")).ToContainTextAsync("is entry");

        await Tab.ClickAsync($"Kill {leader}");

        await Tab.AssertOutcomeAsync("doomed = yes", "unknown");
        await Tab.RunTimeAsync();
        await Tab.AssertOutcomeAsync("doomed = yes", "lost");
        Assert.Equal(1, (await Cluster.RunAsync("get", "doomed", "--timeout", "40")).ExitCode);
        await Tab.ClickAsync("Propose");
        await Tab.AssertOutcomeAsync($"doomed = yes. {leader} was killed.", "rejected");
        await Tab.ProposeAsync("doomed", "yes");
        await Expect(Tab.LinesWith("doomed = yes")).ToContainTextAsync(["Committed at", "Rejected", "Not committed"]);
        await Tab.ClickAsync($"Start {leader}");
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Testing;
using static Microsoft.Playwright.Assertions;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>The page shows the true state, also after a reload and in a second tab.</summary>
[Trait("Lane", "nightly-dashboard")]
public sealed partial class DashboardStateTests
{
    private const int SigKill = 9;

    [FactWith(SystemPackage.Chromium)]
    public async Task A_former_leader_that_is_starting_does_not_lead()
    {
        await using var cluster = await DashboardCluster.StartAsync(TestCluster.NoElections);
        var tab = await cluster.OpenAsync();
        var leader = await tab.AwaitLeaderAsync();
        await tab.ClickAsync($"Kill {leader}");
        await tab.ClickAsync($"Kill {DashboardTab.Others(leader)[0]}");

        // A signal that the dashboard does not know of keeps the new process starting.
        using var started = await cluster.PostAsync($"nodes/{leader}/start");
        ProcessSignals.Pause(cluster.ProcessOf(leader).Id);

        await InEachTabAsync(cluster, tab, async each =>
        {
            await Expect(each.StateOf(leader)).ToHaveTextAsync("is starting");
            await Expect(each.Headline).ToContainTextAsync("No quorum: 1 of 3 servers answers");
            await Expect(each.Page.Locator(".server.leader")).ToHaveCountAsync(0);
        });
        await tab.ProposeAsync("early", "1", leader);
        await tab.AssertOutcomeAsync($"early = 1. {leader} is starting.", "rejected");
        ProcessSignals.Resume(cluster.ProcessOf(leader).Id);
        await tab.AwaitLeaderAsync(answering: 2);
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_partition_is_named_and_a_lagging_follower_shows_its_lag()
    {
        await using var cluster = await DashboardCluster.StartAsync(TestCluster.NoElections);
        var tab = await cluster.OpenAsync();
        var leader = await tab.AwaitLeaderAsync();
        var followers = DashboardTab.Others(leader);
        await tab.ChangeLinksAsync("Cut", followers[0], leader, followers[1]);
        for (var i = 10; i < 24; i++)
        {
            await tab.ProposeAsync("n", $"{i}");
            await tab.AssertOutcomeAsync($"n = {i}", "committed");
        }

        await InEachTabAsync(cluster, tab, async each =>
        {
            await Expect(each.Headline).ToContainTextAsync($"but {followers[0]} is cut off from the leader");
            await Expect(each.RowOf(followers[0])).ToContainTextAsync(LagsByAtLeast14());
            await Expect(each.RowOf(followers[0])).ToContainTextAsync("Its log ends at index");
        });

        await tab.ChangeLinksAsync("Cut", leader, followers[1]);
        await InEachTabAsync(cluster, tab, each => Expect(each.Headline).ToHaveTextAsync(
            "No quorum: 3 of 3 servers answer, but cut links keep each from a majority. Writes are rejected."));
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task With_two_nodes_paused_a_write_fares_as_the_headline_says()
    {
        await using var cluster = await DashboardCluster.StartAsync(TestCluster.NoElections);
        var tab = await cluster.OpenAsync();
        var followers = DashboardTab.Others(await tab.AwaitLeaderAsync());
        await tab.ClickAsync($"Pause {followers[0]}");
        await tab.ClickAsync($"Pause {followers[1]}");

        await InEachTabAsync(cluster, tab, async each =>
        {
            await Expect(each.Headline).ToHaveTextAsync("No quorum: 1 of 3 servers answers, and 2 are needed. Writes are rejected.");
            await Expect(each.StateOf(followers[0])).ToHaveTextAsync("is paused");
        });
        await tab.ProposeAsync("late", "1");
        await tab.AssertOutcomeAsync("late = 1", "rejected");

        // A signal from a terminal counts too.
        ProcessSignals.Resume(cluster.ProcessOf(followers[0]).Id);
        await tab.AwaitLeaderAsync(answering: 2);
        ProcessSignals.Pause(cluster.ProcessOf(followers[0]).Id);
        await Expect(tab.StateOf(followers[0])).ToHaveTextAsync("does not answer");
        ProcessSignals.Resume(cluster.ProcessOf(followers[0]).Id);
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_node_shows_why_it_has_ended_and_that_it_was_removed()
    {
        await using var cluster = await DashboardCluster.StartAsync(TestCluster.NoElections);
        var tab = await cluster.OpenAsync();
        var follower = DashboardTab.Others(await tab.AwaitLeaderAsync())[0];

        ProcessSignals.Send(cluster.ProcessOf(follower).Id, SigKill);
        await InEachTabAsync(cluster, tab, each => Expect(each.StateOf(follower)).ToHaveTextAsync("was ended by SIGKILL"));

        var port = new Uri(cluster.ProcessOf(follower).Node.Contact).Port;
        using (var taken = new TcpListener(IPAddress.Loopback, port))
        {
            taken.Start();
            await tab.ClickAsync($"Start {follower}");
            await Expect(tab.StateOf(follower)).ToContainTextAsync($"127.0.0.1:{port} is in use");
        }

        (await cluster.RunAsync("member", "remove", follower, "--timeout", "40")).AssertSucceeded();
        await tab.Button($"Start {follower}").DblClickAsync(new() { Delay = 100 });
        await InEachTabAsync(cluster, tab, each => Expect(each.StateOf(follower)).ToHaveTextAsync("was removed from the cluster"));
        await Expect(tab.LinesWith("was paused")).ToHaveCountAsync(0);
        await Expect(tab.Headline).ToContainTextAsync("2 of 2 servers answer.");
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task A_page_claims_no_state_while_the_dashboard_hangs_and_says_when_the_cluster_has_stopped()
    {
        await using var cluster = new ClusterProcess(nodes: 3);
        await cluster.StartAsync();
        using var playwright = await Launcher.Start(Microsoft.Playwright.Playwright.CreateAsync);
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        SetDefaultExpectTimeout(60_000);
        var tab = new DashboardTab(await browser.NewPageAsync());
        await tab.Page.GotoAsync($"{cluster.Dashboard}");
        await tab.AwaitLeaderAsync();
        await tab.ClickAsync("Pause node3");
        await Expect(tab.StateOf("node3")).ToHaveTextAsync("is paused");

        ProcessSignals.Pause(cluster.Id);
        await Expect(tab.Headline).ToContainTextAsync("the state of the cluster is unknown");
        await Expect(tab.StateOf("node3")).ToHaveTextAsync("is in an unknown state");
        ProcessSignals.Resume(cluster.Id);
        await Expect(tab.StateOf("node3")).ToHaveTextAsync("is paused");
        await Expect(tab.LinesWith("node3 was paused")).ToHaveCountAsync(1);

        await cluster.StopAsync();

        await Expect(tab.Headline).ToHaveTextAsync("The cluster has stopped.");
        await Expect(tab.StateOf("node3")).ToHaveTextAsync("has stopped");
    }

    [Fact]
    public async Task A_dashboard_that_cannot_open_says_why_the_nodes_have_failed()
    {
        await using var cluster = new ClusterProcess(nodes: 3);
        using var second = new TcpListener(IPAddress.Loopback, cluster.Port + 1);
        using var third = new TcpListener(IPAddress.Loopback, cluster.Port + 2);
        second.Start();
        third.Start();
        await cluster.StartAsync(until: "not formed yet");
        using var http = new HttpClient();
        string[] reasons = ["not formed yet", "node1 is waiting for", $":{cluster.Port + 1} is in use", $":{cluster.Port + 2} is in use"];

        await Eventually.IsTrueAsync("the reasons", async () =>
        {
            using var answer = await http.GetAsync(cluster.Dashboard);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
            return reasons.All((await answer.Content.ReadAsStringAsync()).Contains);
        });
    }

    /// <summary>Checks a tab, the same tab after a reload, and a new tab.</summary>
    private static async Task InEachTabAsync(DashboardCluster cluster, DashboardTab tab, Func<DashboardTab, Task> check)
    {
        await check(tab);
        await tab.Page.ReloadAsync();
        await check(tab);
        var second = await cluster.OpenAsync();
        await check(second);
        await second.Page.CloseAsync();
    }

    [GeneratedRegex(@"last index \d+, (1[4-9]|[2-9]\d) behind")]
    private static partial Regex LagsByAtLeast14();
}

using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>The dashboard, in a browser. Each test leaves all three nodes running, and all links healed.</summary>
public sealed partial class DashboardTests(DashboardFixture dashboard) : IClassFixture<DashboardFixture>
{
    private static readonly string[] Nodes = DashboardCluster.Nodes;

    private DashboardTab Tab => dashboard.Tab;

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "ci")]
    public async Task A_killed_leader_is_replaced_and_catches_up_after_a_restart()
    {
        var first = await Tab.AwaitLeaderAsync();
        await Tab.ProposeAsync("colour", "blue");
        await AssertInLogsAsync("colour = blue", Nodes);
        await Tab.AssertOutcomeAsync("colour = blue", "committed");

        await Tab.ClickAsync($"Kill {first}");
        await Expect(Tab.StateOf(first)).ToHaveTextAsync("was killed");
        var second = await Tab.AwaitLeaderAsync(answering: 2);
        Assert.NotEqual(first, second);
        await Tab.ProposeAsync("colour", "green");
        await AssertInLogsAsync("colour = green", DashboardTab.Others(first));
        await Expect(Tab.EntriesOf(first, "colour = green")).ToHaveCountAsync(0);

        await Tab.ClickAsync($"Start {first}");
        await AssertInLogsAsync("colour = green", Nodes);
        await Tab.AwaitLeaderAsync();
    }

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    public async Task An_isolated_leader_is_replaced_and_follows_the_new_one_when_its_links_heal()
    {
        var first = await Tab.AwaitLeaderAsync();

        await Tab.ChangeLinksAsync("Cut", first, DashboardTab.Others(first));

        await Expect(Tab.Headline).ToContainTextAsync($"3 of 3 servers answer, but {first} is cut off from the leader.");
        await Expect(Tab.StateOf(first)).Not.ToContainTextAsync("follows");
        await Tab.ChangeLinksAsync("Heal", first, DashboardTab.Others(first));
        await Expect(Tab.StateOf(first)).ToHaveTextAsync(LeadsOrFollows());
        await Expect(Tab.Page.Locator(".link.cut")).ToHaveCountAsync(0);
    }

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    public async Task With_time_paused_a_proposal_times_out_and_is_then_committed_step_by_step()
    {
        var leader = await Tab.AwaitLeaderAsync();
        await Tab.StopTimeAsync();
        try
        {
            await AssertCommittedByStepsAsync(leader);
        }
        finally
        {
            await Tab.RunTimeAsync();
        }

        await AssertInLogsAsync("stepped = yes", Nodes);
    }

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    public async Task Buttons_work_with_eight_tabs_open()
    {
        await Tab.AwaitLeaderAsync();
        List<DashboardTab> tabs = [];
        while (tabs.Count < 7)
        {
            tabs.Add(await dashboard.Cluster.OpenAsync());
            await tabs[^1].AwaitLeaderAsync();
        }

        await tabs[^1].ProposeAsync("tabs", "eight");

        foreach (var tab in tabs)
        {
            await tab.AssertOutcomeAsync("tabs = eight", "committed");
            await tab.Page.CloseAsync();
        }
    }

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    public async Task An_entry_can_be_read_with_the_keyboard_and_the_legend_has_the_other_labels()
    {
        var leader = await Tab.AwaitLeaderAsync();
        var value = string.Join(' ', Enumerable.Repeat("<b>long</b>", 8));
        await Tab.ProposeAsync("read", value);
        await Tab.AssertOutcomeAsync("read = ", "committed");

        await Tab.RowOf(leader).Locator("button.entry", new LocatorLocatorOptions { HasText = "read = " }).PressAsync("Enter");

        await Expect(Tab.Page.Locator("#entry")).ToHaveTextAsync(new Regex($@"^Entry \d+ of term \d+, committed: set read = ""{value}""$"));
        var labels = await Tab.Page.Locator("button.entry").AllTextContentsAsync();
        var legend = (await Tab.Page.Locator(".kinds dt").AllTextContentsAsync()).SelectMany(terms => terms.Split(", "));
        Assert.Empty(labels.Where(label => !label.Contains(" = ")).Except(legend));
    }

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    public async Task A_wrong_order_leaves_time_running()
    {
        await Tab.AwaitLeaderAsync();

        using var answer = await dashboard.Cluster.PostAsync("time", """{"speed": 0.5}""");

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains("""{"value": 0.1}""", await answer.Content.ReadAsStringAsync());
        await Tab.Page.ReloadAsync();
        await Tab.AwaitLeaderAsync();
    }

    [TheoryWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_the_dashboards_own_page_can_open_its_WebSocket(bool isOwn)
    {
        await Tab.AwaitLeaderAsync();
        using var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true } };
        socket.Options.SetRequestHeader("Origin", isOwn ? dashboard.Cluster.Address : "http://elsewhere.example");
        var events = new UriBuilder(dashboard.Cluster.Address) { Scheme = "ws", Path = "events" }.Uri;

        var refusal = await Record.ExceptionAsync(() => socket.ConnectAsync(events, CancellationToken.None));

        Assert.Equal(isOwn, refusal is null);
        Assert.Equal(isOwn ? HttpStatusCode.SwitchingProtocols : HttpStatusCode.Forbidden, socket.HttpStatusCode);
    }

    [TheoryWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    public async Task Everybody_can_read_and_use_the_page(ColorScheme scheme)
    {
        await Tab.AwaitLeaderAsync();
        await Tab.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = scheme });

        var found = await Tab.Page.RunAxe();

        Assert.True(
            found.Violations.Length == 0,
            string.Join('\n', found.Violations.Select(fault => $"{fault.Help}: {string.Join(", ", fault.Nodes.Select(at => at.Html))}")));
    }

    [TheoryWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    [InlineData("Origin", "http://elsewhere.example", HttpStatusCode.Forbidden)]
    [InlineData("Origin", "http://127.0.0.1:1", HttpStatusCode.Forbidden)]
    [InlineData("Origin", "null", HttpStatusCode.Forbidden)]
    [InlineData("Sec-Fetch-Site", "cross-site", HttpStatusCode.Forbidden)]
    [InlineData("Host", "elsewhere.example", HttpStatusCode.Forbidden)]
    [InlineData("Accept", "*/*", HttpStatusCode.Conflict)]
    public async Task A_page_of_another_site_cannot_change_the_cluster(string header, string value, HttpStatusCode expected)
    {
        await Tab.AwaitLeaderAsync();
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{dashboard.Cluster.Address}/nodes/node1/start");
        request.Headers.TryAddWithoutValidation(header, value);

        using var answer = await http.SendAsync(request);

        Assert.Equal(expected, answer.StatusCode);
    }

    [TheoryWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    [InlineData(2 << 20, HttpStatusCode.Conflict)]
    [InlineData((2 << 20) + 1, HttpStatusCode.RequestEntityTooLarge)]
    public async Task The_body_of_an_action_has_a_limit(int bytes, HttpStatusCode expected)
    {
        await Tab.AwaitLeaderAsync();
        using var http = new HttpClient { DefaultRequestHeaders = { ExpectContinue = true } };
        using var body = new ByteArrayContent(new byte[bytes]);

        using var answer = await http.PostAsync($"{dashboard.Cluster.Address}/nodes/node1/start", body);

        Assert.Equal(expected, answer.StatusCode);
    }

    [Fact]
    [Trait("Lane", "nightly-dashboard")]
    public async Task A_port_in_use_is_reported_in_one_line_and_no_node_is_started()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        using var folder = new TemporaryFolder();

        var run = await CommandLineRun.RunAsync("cluster", "--data", folder.Path, "--dashboard-port", $"{port}");

        run.AssertRefused(ExitCodes.Failure, $"127.0.0.1:{port} is in use by another process", "--dashboard-port");
        Assert.False(Directory.Exists(Path.Combine(folder.Path, "node1")));
    }

    private async Task AssertCommittedByStepsAsync(string leader)
    {
        await Tab.ProposeAsync("stepped", "yes");
        var entry = Tab.EntriesOf(leader, "stepped = yes");
        await Expect(entry).ToHaveCountAsync(1);
        await Tab.AssertOutcomeAsync("stepped = yes", "unknown");
        await Expect(entry).Not.ToHaveClassAsync(Committed());

        // The commit needs a round trip to the followers.
        var steps = 0;
        await Eventually.IsTrueAsync("the entry to be committed", async () =>
        {
            await Tab.ClickAsync("Step");
            steps++;
            return Committed().IsMatch(await entry.GetAttributeAsync("class") ?? "");
        });
        Assert.True(steps > 1, "One step was enough for a message and its answer.");
        await Tab.AssertOutcomeAsync("stepped = yes", "committed");
    }

    private async Task AssertInLogsAsync(string label, string[] nodes)
    {
        foreach (var node in nodes)
        {
            await Expect(Tab.EntriesOf(node, label)).ToHaveClassAsync(Committed());
        }
    }

    [GeneratedRegex(@"\bcommitted\b")]
    private static partial Regex Committed();

    [GeneratedRegex(@"^(leads|follows node\d) in term \d+$")]
    private static partial Regex LeadsOrFollows();
}

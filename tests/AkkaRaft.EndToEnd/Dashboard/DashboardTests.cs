using System.Net;
using System.Net.Sockets;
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
    private static readonly string[] Nodes = ["node1", "node2", "node3"];

    private ILocator Headline => dashboard.Page.Locator("#headline");

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "ci")]
    public async Task A_killed_leader_is_replaced_and_catches_up_after_a_restart()
    {
        var first = await AwaitLeaderAsync(3);
        await ProposeAsync("colour", "blue");
        await AssertInLogsAsync("colour = blue", Nodes);

        await ClickAsync($"Kill {first}");
        await Expect(RowOf(first)).ToContainTextAsync("was killed");
        var second = await AwaitLeaderAsync(2);
        Assert.NotEqual(first, second);
        await ProposeAsync("colour", "green");
        await AssertInLogsAsync("colour = green", [.. Nodes.Except([first])]);
        await Expect(EntriesOf(first, "colour = green")).ToHaveCountAsync(0);

        await ClickAsync($"Start {first}");
        await AssertInLogsAsync("colour = green", Nodes);
        await AwaitLeaderAsync(3);
    }

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    public async Task An_isolated_leader_is_replaced_and_follows_the_new_one_when_its_links_heal()
    {
        var first = await AwaitLeaderAsync(3);
        string[] links = [.. Nodes.Except([first]).Select(other => string.Join(" and ", new[] { first, other }.Order()))];
        foreach (var link in links)
        {
            await ClickAsync($"Cut link between {link}");
        }

        await Expect(Headline).Not.ToContainTextAsync($"{first} leads");
        var second = await AwaitLeaderAsync(3);
        await Expect(RowOf(first)).Not.ToContainTextAsync($"follows {second}");
        foreach (var link in links)
        {
            await ClickAsync($"Heal link between {link}");
        }

        await Expect(RowOf(first)).ToContainTextAsync(LeadsOrFollows());
        await Expect(dashboard.Page.Locator(".link.cut")).ToHaveCountAsync(0);
    }

    [FactWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    public async Task With_time_paused_a_proposal_is_committed_step_by_step()
    {
        var leader = await AwaitLeaderAsync(3);
        await dashboard.Page.GetByLabel("not at all").CheckAsync();
        try
        {
            await AssertCommittedByStepsAsync(leader);
        }
        finally
        {
            await dashboard.Page.GetByLabel("at full speed").CheckAsync();
        }

        await AssertInLogsAsync("stepped = yes", Nodes);
    }

    [TheoryWith(SystemPackage.Chromium)]
    [Trait("Lane", "nightly-dashboard")]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    public async Task Everybody_can_read_and_use_the_page(ColorScheme scheme)
    {
        await AwaitLeaderAsync(3);
        await dashboard.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = scheme });

        var found = await dashboard.Page.RunAxe();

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
        await AwaitLeaderAsync(3);
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{dashboard.Address}/nodes/node1/start");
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
        await AwaitLeaderAsync(3);
        using var http = new HttpClient { DefaultRequestHeaders = { ExpectContinue = true } };
        using var body = new ByteArrayContent(new byte[bytes]);

        using var answer = await http.PostAsync($"{dashboard.Address}/nodes/node1/start", body);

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

    /// <summary>Waits until the page names a leader, and shows that the given number of servers answer.</summary>
    private async Task<string> AwaitLeaderAsync(int answering)
    {
        await Expect(Headline).ToHaveTextAsync(new Regex($@"^node\d leads in term \d+\. {answering} of 3 servers answer\.$"));
        return (await Headline.TextContentAsync())!.Split(' ')[0];
    }

    private Task ClickAsync(string button) =>
        dashboard.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = button, Exact = true }).ClickAsync();

    private async Task ProposeAsync(string key, string value)
    {
        await dashboard.Page.GetByLabel("Key").FillAsync(key);
        await dashboard.Page.GetByLabel("Value", new PageGetByLabelOptions { Exact = true }).FillAsync(value);
        await ClickAsync("Propose");
    }

    private async Task AssertCommittedByStepsAsync(string leader)
    {
        await Expect(Headline).ToContainTextAsync("Time stands still.");
        await ProposeAsync("stepped", "yes");
        var entry = EntriesOf(leader, "stepped = yes");
        await Expect(entry).ToHaveCountAsync(1);
        await Expect(entry).Not.ToHaveClassAsync(Committed());

        // The commit needs a round trip to the followers.
        var steps = 0;
        await Eventually.IsTrueAsync("the entry to be committed", async () =>
        {
            await ClickAsync("Step");
            steps++;
            return Committed().IsMatch(await entry.GetAttributeAsync("class") ?? "");
        });
        Assert.True(steps > 1, "One step was enough for a message and its answer.");
    }

    private ILocator RowOf(string node) => dashboard.Page.Locator($".row:has(strong:text-is('{node}')) .who");

    private ILocator EntriesOf(string node, string text) => dashboard.Page.Locator($"[aria-label^='Log of {node}']")
        .GetByText(text, new LocatorGetByTextOptions { Exact = true }).Locator("..");

    private async Task AssertInLogsAsync(string text, string[] nodes)
    {
        foreach (var node in nodes)
        {
            await Expect(EntriesOf(node, text)).ToHaveClassAsync(Committed());
        }
    }

    [GeneratedRegex(@"\bcommitted\b")]
    private static partial Regex Committed();

    [GeneratedRegex("^node. ?(leads|follows)")]
    private static partial Regex LeadsOrFollows();
}

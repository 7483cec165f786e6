using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Observer;
using AkkaRaft.Testing;
using Microsoft.Playwright;
using static System.Net.HttpStatusCode;

namespace AkkaRaft.EndToEnd.Dashboard;

[Trait("Lane", "nightly-dashboard")]
public sealed class DashboardAuthenticationTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly string Root = ClusterProcess.LoginOf("root");

    [Fact]
    public async Task Nobody_can_watch_or_act_while_authentication_is_on()
    {
        await using var cluster = new ClusterProcess(nodes: 1);
        await cluster.StartAsync();
        await UntilAsync(cluster, null, OK);
        using var visitor = ClientOf(cluster, null);
        using var early = new StreamReader(await visitor.GetStreamAsync("events"));

        await cluster.EnableAuthAsync();

        await early.ReadToEndAsync().WaitAsync(Timeout);
        foreach (var login in (string?[])[null, Root])
        {
            Assert.Equal(Forbidden, await StatusAsync(cluster, login, "events"));
            Assert.Equal(Forbidden, await StatusAsync(cluster, login, "nodes/node1/kill", ""));
        }

        await cluster.PostAsync("auth/disable", new { });
        await UntilAsync(cluster, null, OK);
    }

    [Fact]
    public async Task A_paused_node_continues_when_the_dashboard_closes()
    {
        const string proposal = """{ "key": "colour", "value": "blue" }""";
        await using var cluster = new ClusterProcess(nodes: 3);
        await cluster.StartAsync();
        await UntilAsync(cluster, null, OK);
        Assert.Equal(NoContent, await StatusAsync(cluster, null, "nodes/node3/pause", ""));
        Assert.NotEqual(NoContent, await StatusAsync(cluster, null, "nodes/node3/proposals", proposal));

        await cluster.EnableAuthAsync();
        await UntilAsync(cluster, null, Forbidden);
        await cluster.PostAsync("auth/disable", new { });
        await UntilAsync(cluster, null, OK);

        Assert.Equal(NoContent, await StatusAsync(cluster, null, "nodes/node3/proposals", proposal));
    }

    [Fact]
    public async Task A_restart_does_not_open_the_dashboard()
    {
        await using var cluster = new ClusterProcess(nodes: 2);
        await cluster.StartAsync();
        await cluster.EnableAuthAsync();
        await UntilAsync(cluster, null, Forbidden);

        // Without node2, node1 cannot apply the entry that enabled authentication.
        await cluster.StopAsync();
        using var taken = new TcpListener(IPAddress.Loopback, cluster.Port + 1);
        taken.Start();
        await cluster.StartAsync(until: "node1 .*candidate");
        Assert.Equal(ServiceUnavailable, await StatusAsync(cluster, null, "events"));
    }

    [Fact]
    public void The_state_of_a_lagging_node_does_not_open_the_dashboard()
    {
        var off = new AccessView(History: 7, Revision: 1, HasCaughtUp: false, IsEnabled: false);
        var on = off with { Revision = 2, HasCaughtUp = true, IsEnabled = true };

        Assert.False(off.IsNewerThan(null));
        Assert.True(on.IsNewerThan(null));
        Assert.False((off with { HasCaughtUp = true }).IsNewerThan(on));
        Assert.True((off with { Revision = 3 }).IsNewerThan(on));
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task An_open_page_is_cleared_and_says_why_until_authentication_is_off_again()
    {
        await using var cluster = new ClusterProcess(nodes: 1);
        await cluster.StartAsync();
        using var playwright = await Launcher.Start(Playwright.CreateAsync);
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        var visitor = await browser.NewPageAsync();
        await visitor.GotoAsync($"{cluster.Dashboard}");
        await visitor.GetByText("node1 leads in term").First.WaitForAsync();

        await cluster.EnableAuthAsync();

        await visitor.Locator("#logs").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await visitor.GetByText("has authentication on").WaitForAsync();

        await cluster.PostAsync("auth/disable", new { });
        await visitor.GetByText("node1 leads in term").First.WaitForAsync();
    }

    private static HttpClient ClientOf(ClusterProcess cluster, string? login) => new()
    {
        BaseAddress = cluster.Dashboard,
        DefaultRequestHeaders =
        {
            Authorization = login is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login))),
        },
    };

    private static async Task<HttpStatusCode> StatusAsync(ClusterProcess cluster, string? login, string path, string? body = null)
    {
        using var http = ClientOf(cluster, login);
        using var response = body is null
            ? await http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead)
            : await http.PostAsync(path, new StringContent(body));
        return response.StatusCode;
    }

    private static Task UntilAsync(ClusterProcess cluster, string? login, HttpStatusCode status) =>
        Eventually.IsTrueAsync($"{status} for '{login}'", async () => await StatusAsync(cluster, login, "") == status);
}

using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Observer;
using AkkaRaft.Testing;
using Microsoft.Playwright;
using static System.Net.HttpStatusCode;

namespace AkkaRaft.EndToEnd.Dashboard;

[Trait("Lane", "nightly-dashboard")]
public sealed class DashboardLoginTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly string Root = ClusterProcess.LoginOf("root");

    [Fact]
    public async Task Only_a_root_user_with_the_current_password_can_watch_and_act()
    {
        await using var cluster = new ClusterProcess(nodes: 1);
        await cluster.StartAsync();
        await UntilAsync(cluster, null, OK);
        using var visitor = ClientOf(cluster, null);
        using var early = new StreamReader(await visitor.GetStreamAsync("events"));

        await cluster.EnableAuthAsync();

        await early.ReadToEndAsync().WaitAsync(Patience);
        using var root = ClientOf(cluster, Root);
        using var events = new StreamReader(await root.GetStreamAsync("events"));
        foreach (var login in (string?[])[null, "root", "root:wrong", "nobody:", ClusterProcess.LoginOf("ann")])
        {
            Assert.Equal(Unauthorized, await StatusAsync(cluster, login, "events"));
            Assert.Equal(Unauthorized, await StatusAsync(cluster, login, "nodes/node1/kill", ""));
        }

        await cluster.PostAsync("auth/user/grant", new { user = "ann", role = "root" });
        await UntilAsync(cluster, ClusterProcess.LoginOf("ann"), OK);
        await cluster.PostAsync("auth/user/revoke", new { name = "ann", role = "root" });
        await UntilAsync(cluster, ClusterProcess.LoginOf("ann"), Unauthorized);
        await cluster.PostAsync("auth/user/changepw", new { name = "root", password = "new" });

        Assert.DoesNotContain("\"salt\"", await events.ReadToEndAsync().WaitAsync(Patience));
        Assert.Equal(Unauthorized, await StatusAsync(cluster, Root, "events"));
        Assert.Equal(OK, await StatusAsync(cluster, "root:new", "events"));
    }

    [Fact]
    public async Task Root_can_heal_a_partition_and_a_restart_does_not_open_the_dashboard()
    {
        await using var cluster = new ClusterProcess(nodes: 2);
        await cluster.StartAsync();
        await cluster.EnableAuthAsync();
        await cluster.PostAsync("auth/user/grant", new { user = "ann", role = "root" });
        await UntilAsync(cluster, null, Unauthorized);
        await UntilAsync(cluster, ClusterProcess.LoginOf("ann"), OK);

        cluster.Lines.Clear();
        Assert.Equal(NoContent, await StatusAsync(cluster, ClusterProcess.LoginOf("ann"), "links/node1/node2/cut", ""));
        await cluster.LineAsync("no leader");
        cluster.Lines.Clear();
        Assert.Equal(Unauthorized, await StatusAsync(cluster, null, "links/node1/node2/mend", ""));
        Assert.Equal(NoContent, await StatusAsync(cluster, Root, "links/node1/node2/mend", ""));
        await cluster.LineAsync(" leads in term ");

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
        var access = new DashboardLogins();
        var off = new AccessView(History: 7, Revision: 1, HasCaughtUp: false, IsEnabled: false, Roots: []);

        access.Learn(off);
        Assert.False(access.Allows(null));
        access.Learn(off with { Revision = 2, HasCaughtUp = true, IsEnabled = true });
        access.Learn(off with { HasCaughtUp = true });
        Assert.False(access.Allows(null));
        access.Learn(off with { Revision = 3 });
        Assert.True(access.Allows(null));
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task An_open_page_is_cleared_and_root_can_propose_after_a_login()
    {
        await using var cluster = new ClusterProcess(nodes: 1);
        await cluster.StartAsync();
        using var playwright = await Launcher.Start(Playwright.CreateAsync);
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        var visitor = await browser.NewPageAsync(new() { HttpCredentials = new() { Username = "root", Password = "wrong" } });
        await visitor.GotoAsync($"{cluster.Dashboard}");
        await visitor.GetByText("node1 leads in term").First.WaitForAsync();

        await cluster.EnableAuthAsync();

        await visitor.Locator("#logs").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        var root = await browser.NewPageAsync(new() { HttpCredentials = new() { Username = "root", Password = "root:ä" } });
        await root.GotoAsync($"{cluster.Dashboard}");
        await root.GetByText("node1 leads in term").First.WaitForAsync();
        await root.GetByRole(AriaRole.Button, new() { Name = "Propose" }).ClickAsync();
        await root.GetByText("is committed at index").WaitForAsync();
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

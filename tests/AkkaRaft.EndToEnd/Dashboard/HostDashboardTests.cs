using System.Net;
using Akka.Hosting;
using AkkaRaft.Dashboard;
using AkkaRaft.EndToEnd.Effects;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Deque.AxeCore.Playwright;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary><c>MapRaftDashboard</c> in three ASP.NET Core hosts that run the bank, the store and alarms.</summary>
[Trait("Lane", "nightly-dashboard")]
public sealed class HostDashboardTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Row(3);
    private readonly List<WebApplication> _hosts = [];

    public async Task InitializeAsync()
    {
        _hosts.AddRange(Enumerable.Range(0, 3).Select(Build));
        await Task.WhenAll(_hosts.Select(host => host.StartAsync()));
    }

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            await host.DisposeAsync();
        }
    }

    public void Dispose() => _folder.Dispose();

    [FactWith(SystemPackage.Chromium)]
    public async Task The_page_follows_entries_roles_and_problems_of_each_state_machine()
    {
        using var playwright = await Launcher.Start(Playwright.CreateAsync);
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        var page = await browser.NewPageAsync();
        SetDefaultExpectTimeout(60_000);
        await page.GotoAsync($"{_hosts[0].Urls.Single()}/raft");
        var bank = page.GetByRole(AriaRole.Region, new() { Name = "bank" });
        var store = page.GetByRole(AriaRole.Region, new() { Name = "key-value-store" });

        var client = _hosts[0].Services.GetRequiredService<RaftClient>();
        await client.ProposeAsync(new Deposit("<img src=x>", 5));
        using var keys = new KeyValueClient(_hosts[0].Services.GetRequiredKeyedService<RaftClient>("key-value-store"));
        await keys.SetAsync("colour", "blue");

        await Expect(bank).ToContainTextAsync("""{"Account":"<img src=x>","Amount":5}""");
        await Expect(store).ToContainTextAsync("""{"key":"colour","value":"blue"}""");
        await Expect(bank.GetByRole(AriaRole.Cell, new() { Name = "Follower" })).ToHaveCountAsync(2);
        await Expect(bank).ToContainTextAsync("is the leader of term");
        await Expect(page.Locator("img, button, form, input")).ToHaveCountAsync(0);
        Assert.Empty((await page.RunAxe()).Violations.Select(violation => violation.Id));

        await _hosts[2].StopAsync();
        await Expect(bank.GetByRole(AriaRole.List)).ToContainTextAsync("node3 does not answer");
        await Expect(store.GetByRole(AriaRole.List)).ToContainTextAsync("node3 does not answer");
        if (Environment.GetEnvironmentVariable("AKKARAFT_SCREENSHOT") is { } path)
        {
            await page.ScreenshotAsync(new() { Path = path, FullPage = true });
        }

        await _hosts[0].StopAsync();
        await Expect(page.GetByRole(AriaRole.Status)).ToContainTextAsync("out of date");
    }

    [Fact]
    public async Task Without_a_policy_only_local_requests_are_served_and_with_one_the_policy_decides()
    {
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "/raft"));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, await StatusAsync(HttpMethod.Post, "/raft"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "/raft", "X-Forwarded-For", "192.0.2.1"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "/raft", "Host", "example.com"));

        // The cookie scheme sends a stranger to its login page.
        Assert.Equal(HttpStatusCode.Redirect, await StatusAsync(HttpMethod.Get, "/guarded"));
        Assert.Equal(HttpStatusCode.Redirect, await StatusAsync(HttpMethod.Get, "/guarded/dashboard.js"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "/guarded", "Host", "operators.example.com"));
    }

    [Fact]
    public async Task The_page_shows_timers_handlers_and_a_command_that_was_left_out()
    {
        var alarms = _hosts[0].Services.GetRequiredKeyedService<RaftClient>("alarms");
        await alarms.ProposeAsync(new Arm(First: 0, Count: 3, Delay: TimeSpan.Zero, Step: TimeSpan.FromHours(1)));
        await Assert.ThrowsAsync<CommandFailedException>(() => alarms.ProposeAsync(new Break(1)));

        using var handler = new HttpClientHandler { UseProxy = false };
        using var http = new HttpClient(handler);
        string[] parts =
        [
            "Pending timers: 2. Last event: 1.", "<td>refuser</td><td>0</td><td>1</td><td>at event 1</td>",
            "<td>left out</td><td>command</td><td>break</td>", "<td>fail</td>", "<td>timer</td>",
        ];
        foreach (var part in parts)
        {
            await Eventually.IsTrueAsync(part, async () => (await http.GetStringAsync($"{_hosts[0].Urls.Single()}/raft")).Contains(part));
        }
    }

    private async Task<HttpStatusCode> StatusAsync(HttpMethod method, string path, string header = "Accept", string value = "*/*")
    {
        using var handler = new HttpClientHandler { AllowAutoRedirect = false, UseProxy = false };
        using var http = new HttpClient(handler);
        using var request = new HttpRequestMessage(method, _hosts[0].Urls.Single() + path) { Headers = { { header, value } } };
        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }

    private WebApplication Build(int node)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddAuthentication(CookieAuthenticationDefaults.AuthenticationScheme).AddCookie();
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(
            asked => asked.Resource is Microsoft.AspNetCore.Http.HttpContext { Request.Host.Host: "operators.example.com" }));
        var data = Path.Combine(_folder.Path, $"node{node + 1}");
        builder.Services.AddRaftClient().AddAkka("bank", akka => akka.WithRaftLogging()
            .WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1))
            .WithRaft(_ => new Bank(), raft =>
            {
                raft.ServerId = $"node{node + 1}";
                raft.AddMembers(Enumerable.Range(0, 3).Select(member => $"node{member + 1}=127.0.0.1:{_port + member}")).UseRaftLog(data);
            })
            .WithRaft<KeyValueStore>(raft => raft.UseRaftLog(Path.Combine(data, "store")))
            .WithRaft<Alarms>(raft => raft.UseRaftLog(Path.Combine(data, "alarms")))
            .WithRaftEventHandler<Rang, Refuser>("refuser", stateMachine: "alarms"));
        var app = builder.Build();
        app.MapRaftDashboard();
        app.MapRaftDashboard("/guarded").RequireAuthorization("operators");
        return app;
    }

    private sealed class Refuser : IRaftEventHandler<Rang>
    {
        public Task HandleAsync(Published<Rang> published, CancellationToken cancellationToken) => throw new IOException("no connection");
    }
}

using System.Net;
using System.Text.RegularExpressions;
using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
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
        await Expect(store).ToContainTextAsync("set colour = blue");
        await Expect(bank.GetByRole(AriaRole.Cell, new() { Name = "Follower" })).ToHaveCountAsync(2);
        await Expect(bank).ToContainTextAsync("leads in term");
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

    [FactWith(SystemPackage.Chromium)]
    public async Task Commands_come_first_with_their_time_however_many_own_entries_follow_them()
    {
        var client = _hosts[0].Services.GetRequiredService<RaftClient>();
        await client.ProposeAsync(new Deposit("ann", 5));

        // Each client opens a session. Its command is refused, so the log gets only entries of AkkaRaft's own.
        for (var i = 0; i < 25; i++)
        {
            using var visitor = RaftClient.Create(client.System, [$"akka.tcp://bank@127.0.0.1:{_port}"]);
            await Assert.ThrowsAsync<ProposalRejectedException>(() => visitor.ProposeAsync(new Deposit("ann", -1)));
        }

        await InBrowserAsync(width: 1280, async page =>
        {
            var bank = page.GetByRole(AriaRole.Region, new() { Name = "bank" });
            await Expect(bank.Locator("caption")).ToHaveTextAsync(["Members", "Latest commands", "AkkaRaft's own entries"]);
            var commands = bank.GetByRole(AriaRole.Table, new() { Name = "Latest commands" }).Locator("tbody tr");
            await Expect(commands).ToContainTextAsync(["deposit"]);
            await Expect(commands.Locator("td").First).ToHaveTextAsync(new Regex(@"\d\d:\d\d:\d\d$"));
        });
    }

    [FactWith(SystemPackage.Chromium)]
    public async Task No_table_overflows_a_narrow_window()
    {
        const string overflowing = """
            () => [...document.querySelectorAll('section, table, td')].filter(each => each.scrollWidth > each.clientWidth + 1).length
            """;
        await _hosts[0].Services.GetRequiredService<RaftClient>().ProposeAsync(new Deposit(new string('n', 60), 5));

        await InBrowserAsync(width: 420, async page =>
        {
            await Expect(page.GetByRole(AriaRole.Region, new() { Name = "bank" })).ToContainTextAsync("nnnn");
            if (Environment.GetEnvironmentVariable("AKKARAFT_SCREENSHOT") is { } path)
            {
                await page.ScreenshotAsync(new() { Path = Path.ChangeExtension(path, "narrow.png"), FullPage = true });
            }

            foreach (var width in new[] { 420, 320, 800 })
            {
                await page.SetViewportSizeAsync(width, 800);
                Assert.Equal(0, await page.EvaluateAsync<int>(overflowing));
                Assert.Equal(width, await page.EvaluateAsync<int>("() => document.documentElement.scrollWidth"));
            }
        });
    }

    [FactWith(SystemPackage.Chromium)]
    public Task Content_that_cannot_be_renewed_says_why_until_it_is_current_again() => InBrowserAsync(width: 420, async page =>
    {
        var notice = page.GetByRole(AriaRole.Status);
        (string Words, Func<IRoute, Task> Answer)[] faults =
        [
            ("the host refuses access", route => route.FulfillAsync(new() { Status = 403 })),
            ("the host answers with status 500", route => route.FulfillAsync(new() { Status = 500 })),
            ("the host answers with another page", route => route.FulfillAsync(new() { Body = "<main>Log in</main>" })),
            ("it is waiting for the host", _ => Task.CompletedTask),
        ];
        foreach (var (words, answer) in faults)
        {
            await page.RouteAsync("**/raft", answer);
            await AssertOutOfDateAsync(words);
            await page.UnrouteAllAsync();
            await Expect(notice).ToBeEmptyAsync();
        }

        await page.Locator("h1").SelectTextAsync();
        await AssertOutOfDateAsync("it pauses while text is selected");
        if (Environment.GetEnvironmentVariable("AKKARAFT_SCREENSHOT") is { } path)
        {
            await page.ScreenshotAsync(new() { Path = Path.ChangeExtension(path, "stale.png") });
        }

        await page.EvaluateAsync("() => getSelection().removeAllRanges()");
        await Expect(notice).ToBeEmptyAsync();
        await page.EvaluateAsync("() => Object.defineProperty(document, 'hidden', { value: true })");
        await AssertOutOfDateAsync("it is waiting for the host");

        async Task AssertOutOfDateAsync(string words)
        {
            await page.Locator("section").Last.EvaluateAsync("section => section.scrollIntoView()");
            await Expect(notice).ToContainTextAsync($"out of date: {words}");
            await Expect(notice).ToBeInViewportAsync();
        }
    });

    [Fact]
    public async Task A_host_that_is_removed_does_not_call_itself_a_follower()
    {
        var client = _hosts[0].Services.GetRequiredService<RaftClient>();
        await client.ProposeAsync(new Deposit("ann", 5));
        await client.ChangeMembersAsync([new RemoveMember(new ServerId("node3"))]);

        using var handler = new HttpClientHandler { UseProxy = false };
        using var http = new HttpClient(handler);
        await Eventually.IsTrueAsync("the page to show the removal", async () =>
            (await http.GetStringAsync($"{_hosts[2].Urls.Single()}/raft")).Contains("This host is node3, which is not a member."));
    }

    [Fact]
    public async Task Without_a_policy_only_local_requests_are_served_and_with_one_the_policy_decides()
    {
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "/raft"));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, await StatusAsync(HttpMethod.Post, "/raft"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "/raft", "X-Forwarded-For", "192.0.2.1"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "/raft", "Host", "example.com"));

        // The cookie scheme sends an unauthenticated caller to its login page.
        Assert.Equal(HttpStatusCode.Redirect, await StatusAsync(HttpMethod.Get, "/guarded"));
        Assert.Equal(HttpStatusCode.Redirect, await StatusAsync(HttpMethod.Get, "/guarded/dashboard.js"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "/guarded", "Host", "operators.example.com"));
    }

    [Fact]
    public async Task The_page_shows_timers_handlers_and_a_command_that_was_skipped()
    {
        var alarms = _hosts[0].Services.GetRequiredKeyedService<RaftClient>("alarms");
        await alarms.ProposeAsync(new Arm(First: 0, Count: 3, Delay: TimeSpan.Zero, Step: TimeSpan.FromHours(1)));
        await Assert.ThrowsAsync<CommandFailedException>(() => alarms.ProposeAsync(new Break(1)));

        using var handler = new HttpClientHandler { UseProxy = false };
        using var http = new HttpClient(handler);
        string[] parts =
        [
            "Pending timers: 2. Last event: 1.", "<td>refuser</td><td>0</td><td>1</td><td>at event 1</td>",
            "<td>skipped</td><td>break", "<td>skip: all servers skip entry", "<td>timer: ",
        ];
        foreach (var part in parts)
        {
            await Eventually.IsTrueAsync(part, async () => (await ReadAsync()).Contains(part));
        }

        async Task<string> ReadAsync() => Regex.Replace(await http.GetStringAsync($"{_hosts[0].Urls.Single()}/raft"), "<td [^>]*>", "<td>");
    }

    private async Task InBrowserAsync(int width, Func<IPage, Task> check)
    {
        using var playwright = await Launcher.Start(Playwright.CreateAsync);
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        var page = await browser.NewPageAsync(new() { ViewportSize = new() { Width = width, Height = 800 } });
        SetDefaultExpectTimeout(60_000);
        await page.GotoAsync($"{_hosts[0].Urls.Single()}/raft");
        await check(page);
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
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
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
                raft.AddMembers(Enumerable.Range(0, 3).Select(member => $"node{member + 1}=127.0.0.1:{_port + member}"))
                    .UseFileJournal(Path.Combine(data, "bank"));
            })
            .WithRaft<KeyValueStore>(raft => raft.UseFileJournal(Path.Combine(data, "store")))
            .WithRaft<Alarms>(raft => raft.UseFileJournal(Path.Combine(data, "alarms")))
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

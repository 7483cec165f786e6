using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Dashboard;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.RegionHost;
using AkkaRaft.Sharding;
using AkkaRaft.Testing;
using Deque.AxeCore.Playwright;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary><c>MapRaftDashboard</c> in three ASP.NET Core hosts that run two regions. The first has a third, and a server.</summary>
[Trait("Lane", "nightly-dashboard")]
public sealed class RegionDashboardTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Row(3);
    private readonly List<WebApplication> _hosts = [];

    public async Task InitializeAsync()
    {
        _hosts.AddRange(Enumerable.Range(_port, 3).Select(Build));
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
    public async Task The_page_draws_each_region_by_itself_and_follows_its_leaders_and_problems()
    {
        using var playwright = await Launcher.Start(Playwright.CreateAsync);
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        var page = await browser.NewPageAsync();
        SetDefaultExpectTimeout(60_000);
        await page.GotoAsync($"{_hosts[0].Urls.Single()}/raft");
        var region = page.GetByRole(AriaRole.Region, new() { Name = "Region counters" });
        var jobs = page.GetByRole(AriaRole.Region, new() { Name = "Region jobs" });
        var unformed = page.GetByRole(AriaRole.Region, new() { Name = "Region orders" });
        var server = page.GetByRole(AriaRole.Region, new() { Name = "tally" });
        var picture = region.GetByRole(AriaRole.Img);

        await Expect(region).ToContainTextAsync("8 groups, 0 moving, 0 with a problem");
        await Expect(region.GetByRole(AriaRole.Cell, new() { Name = "Active" })).ToHaveCountAsync(3);
        await Expect(region.GetByRole(AriaRole.Table)).ToHaveCountAsync(1);
        await Expect(picture.Locator(".leads")).ToHaveCountAsync(9);
        await Expect(picture.Locator(".follows")).ToHaveCountAsync(18);
        await Expect(jobs).ToContainTextAsync("2 groups, 0 moving, 0 with a problem");
        await Expect(jobs.GetByRole(AriaRole.Img).Locator(".leads")).ToHaveCountAsync(3);
        await Expect(unformed).ToContainTextAsync("the region 'orders' is not formed yet");
        await Expect(unformed.GetByRole(AriaRole.Img)).ToHaveCountAsync(0);
        await Expect(server).ToContainTextAsync("single leads in term");
        await AssertAccessibleAsync(page);

        // A narrow window scrolls only the picture.
        await page.SetViewportSizeAsync(320, 800);
        Assert.Equal(320, await page.EvaluateAsync<int>("() => document.documentElement.scrollWidth"));

        // A replaced element loses its tooltip. This one stays, although the other sections change.
        var heading = await server.GetByRole(AriaRole.Heading).ElementHandleAsync();
        await _hosts[2].StopAsync();
        await Expect(picture.Locator(".unreachable")).ToHaveCountAsync(9);
        await Expect(picture.Locator(".degraded")).ToHaveCountAsync(9);
        Assert.True(await heading.EvaluateAsync<bool>("element => element.isConnected"));

        await _hosts[1].StopAsync();
        await Expect(picture.Locator(".leaderless")).ToHaveCountAsync(9);
        await Expect(region.GetByRole(AriaRole.Row, new() { Name = "it has no leader" })).ToContainTextAsync(["and 5 more"]);
        await Expect(server).ToContainTextAsync("single leads in term");
        await AssertAccessibleAsync(page);
    }

    private static async Task AssertAccessibleAsync(IPage page)
    {
        foreach (var scheme in new[] { ColorScheme.Dark, ColorScheme.Light })
        {
            await page.EmulateMediaAsync(new() { ColorScheme = scheme });
            Assert.Empty((await page.RunAxe()).Violations.Select(violation => violation.Id));
        }
    }

    private WebApplication Build(int port)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAkka(RegionHost.Hosts.SystemName, akka =>
        {
            akka.WithRaftLogging()
                .WithRemoting("127.0.0.1", port)
                .WithClustering(new ClusterOptions { SeedNodes = [RegionHost.Hosts.AddressOf(_port)] });
            AddRegion(akka, "counters", groups: 8);
            AddRegion(akka, "jobs", groups: 2);
            if (port == _port)
            {
                AddRegion(akka, "orders", groups: 2);
                akka.WithRaft<Counter>("tally", raft =>
                {
                    raft.ServerId = "single";
                    raft.AddMembers($"single=127.0.0.1:{port}").UseSqlite(PathOf("tally"));
                });
            }
        });
        var host = builder.Build();
        host.MapRaftDashboard("/raft");
        return host;

        void AddRegion(AkkaConfigurationBuilder akka, string name, int groups) =>
            akka.WithRaftRegion<Counter>(name, HashCodeMessageExtractor.Create(groups, _ => null), each => each.UseSqlite(PathOf(name)));

        string PathOf(string name) => Path.Combine(_folder.Path, $"{name}-{port}");
    }
}

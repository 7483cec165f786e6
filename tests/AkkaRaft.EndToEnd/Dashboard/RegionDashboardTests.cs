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

/// <summary><c>MapRaftDashboard</c> in three ASP.NET Core hosts that run a region.</summary>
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
    public async Task The_page_shows_the_nodes_and_only_the_groups_with_a_problem()
    {
        using var playwright = await Launcher.Start(Playwright.CreateAsync);
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        var page = await browser.NewPageAsync();
        SetDefaultExpectTimeout(60_000);
        await page.GotoAsync($"{_hosts[0].Urls.Single()}/raft");
        var region = page.GetByRole(AriaRole.Region, new() { Name = "counters" });

        await Expect(region).ToContainTextAsync("8 groups, 0 moving, 0 with a problem");
        await Expect(region.GetByRole(AriaRole.Cell, new() { Name = "Active" })).ToHaveCountAsync(3);
        await Expect(region.GetByRole(AriaRole.Table)).ToHaveCountAsync(1);

        await _hosts[2].StopAsync();
        await _hosts[1].StopAsync();
        await Expect(region.GetByRole(AriaRole.Cell, new() { Name = "it has no leader" })).ToHaveCountAsync(9);
        Assert.Empty((await page.RunAxe()).Violations.Select(violation => violation.Id));
    }

    private WebApplication Build(int port)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var extractor = HashCodeMessageExtractor.Create(8, _ => null);
        builder.Services.AddAkka(RegionHost.Hosts.SystemName, akka => akka
            .WithRaftLogging()
            .WithRemoting("127.0.0.1", port)
            .WithClustering(new ClusterOptions { SeedNodes = [RegionHost.Hosts.AddressOf(_port)] })
            .WithRaftRegion<Counter>("counters", extractor, region => region.UseSqlite(Path.Combine(_folder.Path, $"{port}"))));
        var host = builder.Build();
        host.MapRaftDashboard("/raft");
        return host;
    }
}

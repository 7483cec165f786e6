using System.Collections.Concurrent;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;
using Microsoft.Playwright;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>Three node processes with their dashboard, and a browser. An error in a page's script fails the test.</summary>
internal sealed class DashboardCluster : IAsyncDisposable
{
    public static readonly string[] Nodes = ["node1", "node2", "node3"];

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new();
    private readonly ConcurrentQueue<string> _scriptErrors = new();
    private ClusterDashboard _dashboard = null!;
    private LocalCluster _cluster = null!;
    private IPlaywright _playwright = null!;
    private IBrowser _browser = null!;

    // The tabs share one context, as they do its limit on connections in a user's browser.
    private IBrowserContext _window = null!;

    public string Address => _dashboard.Address;

    public static async Task<DashboardCluster> StartAsync(string settings)
    {
        var cluster = new DashboardCluster();
        var ports = Ports.Free(4);
        var nodes = ClusterFiles.Write(cluster._folder.Path, [.. ports.Take(3)], cluster._folder.Path, "dashboard", settings);
        cluster._dashboard = await ClusterDashboard.StartAsync(nodes, ports[3]);
        cluster._cluster = Launcher.Start(() => LocalCluster.Start(cluster._dashboard.Nodes, (_, _) => { }));
        cluster._dashboard.Watch(cluster._cluster);
        cluster._playwright = await Launcher.Start(Playwright.CreateAsync);
        cluster._browser = await cluster._playwright.Chromium.LaunchAsync(new() { ExecutablePath = SystemPackages.Browser });
        cluster._window = await cluster._browser.NewContextAsync();
        cluster._window.SetDefaultTimeout(60_000);
        Assertions.SetDefaultExpectTimeout(60_000);
        return cluster;
    }

    public NodeProcess ProcessOf(string node) => _cluster.Processes.Single(process => process.Node.Name == node);

    public async Task<DashboardTab> OpenAsync()
    {
        var page = await _window.NewPageAsync();
        page.PageError += (_, error) => _scriptErrors.Enqueue(error);
        await page.GotoAsync(Address);
        return new DashboardTab(page);
    }

    public Task<HttpResponseMessage> PostAsync(string path, string body = "") =>
        _http.PostAsync($"{Address}/{path}", new StringContent(body));

    /// <summary>Runs a command of the program against these nodes.</summary>
    public Task<CommandLineRun> RunAsync(params string[] arguments) =>
        CommandLineRun.RunAsync([.. arguments, "--contact", .. _dashboard.Nodes.Select(node => ContactPoint.ShortName(node.Contact))]);

    public async Task<string> GetAsync(string key) => (await RunAsync("get", key, "--timeout", "40")).AssertSucceeded();

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
        await _dashboard.StopClusterAsync(TimeSpan.FromSeconds(10));
        _cluster.Dispose();
        await _dashboard.DisposeAsync();
        _http.Dispose();
        _folder.Dispose();
        Assert.Empty(_scriptErrors);
    }
}

using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;
using Microsoft.Playwright;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>A cluster of processes with its dashboard, and a browser that shows it.</summary>
public sealed class DashboardFixture : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private ClusterDashboard? _dashboard;
    private LocalCluster? _cluster;
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>The dashboard's address.</summary>
    public string Address => _dashboard!.Address;

    /// <summary>The page.</summary>
    public IPage Page { get; private set; } = null!;

    /// <inheritdoc />
    public async Task InitializeAsync()
    {
        if (SystemPackages.WhySkipped(SystemPackage.Chromium) is not null)
        {
            return;
        }

        var ports = Ports.Free(4);

        // The page does not retry a proposal, so an unplanned election would reject it.
        var nodes = ClusterFiles.Write(_folder.Path, [.. ports.Take(3)], _folder.Path, "dashboard", TestCluster.NoElections);
        _dashboard = await ClusterDashboard.StartAsync(nodes, ports[3]);
        _cluster = Launcher.Start(() => LocalCluster.Start(_dashboard.Nodes, (_, _) => { }));
        _dashboard.Watch(_cluster);
        _playwright = await Launcher.Start(Playwright.CreateAsync);
        _browser = await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions { ExecutablePath = SystemPackages.Browser });
        Page = await _browser.NewPageAsync();
        Page.SetDefaultTimeout(60_000);
        Assertions.SetDefaultExpectTimeout(60_000);
        await Page.GotoAsync(Address);
    }

    /// <inheritdoc />
    public async Task DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? ValueTask.CompletedTask);
        _playwright?.Dispose();
        await (_dashboard?.ReleaseAsync() ?? Task.CompletedTask);
        await (_cluster?.StopAsync(TimeSpan.FromSeconds(10)) ?? Task.CompletedTask);
        _cluster?.Dispose();
        await (_dashboard?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <inheritdoc />
    public void Dispose() => _folder.Dispose();
}

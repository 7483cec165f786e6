using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>A cluster with its dashboard and one tab, which the tests of a class share.</summary>
public sealed class DashboardFixture : IAsyncLifetime
{
    internal DashboardCluster Cluster { get; private set; } = null!;

    internal DashboardTab Tab { get; private set; } = null!;

    /// <inheritdoc />
    public async Task InitializeAsync()
    {
        if (SystemPackages.WhySkipped(SystemPackage.Chromium) is null)
        {
            // The page does not retry a proposal, so an unplanned election would reject it.
            Cluster = await DashboardCluster.StartAsync(TestCluster.NoElections);
            Tab = await Cluster.OpenAsync();
        }
    }

    /// <inheritdoc />
    public async Task DisposeAsync() => await (Cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
}

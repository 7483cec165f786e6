using System.Diagnostics;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>A cluster of the oldest supported build is upgraded one node at a time, while clients of both builds keep writing.</summary>
[Collection(nameof(RollingUpgradeTests))]
[Trait("Lane", "nightly-upgrade")]
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    /// <summary>The oldest commit that must run in one cluster with the checkout.</summary>
    internal const string OldestCommit = "d0cabea5";

    private readonly Stopwatch _elapsed = Stopwatch.StartNew();

    [Fact]
    public async Task The_program_is_upgraded_under_load_and_a_node_can_go_back_until_the_last_one_is_upgraded() =>
        await UpgradeAsync(new MixedProgram(await BuildAsync()));

    [Fact]
    public async Task A_typed_host_is_upgraded_under_load_and_a_node_can_go_back_until_the_last_one_is_upgraded() =>
        await UpgradeAsync(new MixedHosts(await BuildAsync(MixedHosts.BankProject)));

    [Fact]
    public async Task A_region_is_upgraded_under_load_and_a_node_can_go_back_until_the_last_one_is_upgraded() =>
        await UpgradeAsync(new MixedRegion(await BuildAsync(MixedRegion.HostProject)));

    private static async Task<ReleasedBuild> BuildAsync(params string[] hosts)
    {
        var released = await ReleasedBuild.GetAsync(OldestCommit, [ReleasedBuild.ProgramProject, .. hosts]);
        await released.AddFromCheckoutAsync(CountingClient.Project);
        return released;
    }

    /// <summary>Stops a client, and lets a new process of the other build go on with its counters.</summary>
    private static async Task AssertNothingLostAsync(MixedCluster cluster, CountingClient writer, string prefix, Build otherBuild)
    {
        await writer.StopAsync();
        using var successor = cluster.StartClient(otherBuild, prefix);
        await successor.AwaitWritesAsync();
        await successor.StopAsync();
        Assert.Equal(writer.Acknowledged, successor.Found);
    }

    private async Task UpgradeAsync(MixedCluster cluster)
    {
        await using (cluster)
        {
            try
            {
                await RunScenarioAsync(cluster);
            }
            catch
            {
                output.WriteLine(cluster.Logs);
                throw;
            }
        }
    }

    private async Task RunScenarioAsync(MixedCluster cluster)
    {
        Note("Forming the cluster");
        await cluster.FormAsync();
        using var oldClient = cluster.StartClient(Build.Released, "old");
        using var newClient = cluster.StartClient(Build.Today, "new");
        await AwaitWritesAsync();

        foreach (var node in cluster.Founders.SkipLast(1))
        {
            await DeployAsync(node, Build.Today);
        }

        // This node has run the new build for the longest time. It has led, and followed both builds.
        await DeployAsync(cluster.Founders[0], Build.Released);
        await DeployAsync(cluster.Founders[0], Build.Today);

        await DeployAsync(cluster.Founders[^1], Build.Today);

        await Task.WhenAll(
            AssertNothingLostAsync(cluster, oldClient, "old", Build.Today),
            AssertNothingLostAsync(cluster, newClient, "new", Build.Released));
        await Task.WhenAll(cluster.Groups.Select(group => group.AssertAgreesAsync()));
        Note($"The old client has written {oldClient.Acknowledged.Values.Sum()} times, the new one {newClient.Acknowledged.Values.Sum()}");

        Task AwaitWritesAsync() => Task.WhenAll(oldClient.AwaitWritesAsync(), newClient.AwaitWritesAsync());

        async Task DeployAsync(int node, Build build)
        {
            Note($"Node {node} gets the build {build}");
            var groups = cluster.Groups.Where(group => group.Nodes.Contains(node)).ToList();

            // The other build must read a snapshot and the entries after it, and then catch up on those that it has missed.
            await Task.WhenAll(groups.Select(group => group.TakeSnapshotAsync(node)));
            await AwaitWritesAsync();
            await cluster.StopAsync(node);
            await AwaitWritesAsync();
            cluster.Start(node, build);
            await cluster.AwaitHealthAsync();
            await Task.WhenAll(cluster.Groups.Select(group => group.AssertAgreesAsync()));

            // As the leader, the node serves both clients, and replicates to whatever the others run.
            await Task.WhenAll(groups.Select(group => group.MakeLeaderAsync(node)));
            await AwaitWritesAsync();
            await cluster.AwaitHealthAsync();
            (await cluster.RunAsync(Build.Released, cluster.HealthCommand)).AssertSucceeded();
            (await cluster.RunAsync(Build.Today, cluster.HealthCommand)).AssertSucceeded();
        }
    }

    private void Note(string step) => output.WriteLine($"{_elapsed.Elapsed.TotalSeconds,4:0} s  {step}");

    /// <summary>Builds would starve the nodes of other tests.</summary>
    [CollectionDefinition(nameof(RollingUpgradeTests), DisableParallelization = true)]
    public sealed class Alone;
}

using System.Diagnostics;
using System.Security.Cryptography;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>A cluster of the oldest supported build is upgraded one node at a time, while clients of both builds keep writing.</summary>
[Collection(nameof(RollingUpgradeTests))]
[Trait("Lane", "nightly-upgrade")]
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    /// <summary>The oldest commit that must run in one cluster with the checkout.</summary>
    internal const string OldestCommit = "d0cabea5";

    /// <summary>The only <see cref="ClusterFormat"/> that it reads.</summary>
    private const int OldestFormat = 3;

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

    private static IEnumerable<int> StoredFormats(MixedCluster cluster) =>
        cluster.Founders.SelectMany(cluster.DataDirectoriesOf).Select(directory => DirectoryIdentity.Read(directory).Format);

    /// <summary>Asserts that the cluster keeps its format, and says so. A leader hears all members, and all members hear it.</summary>
    private static async Task AssertMixedAsync(MixedCluster cluster, int leader)
    {
        var upgraded = cluster.Founders.Where(node => cluster.BuildOf(node) == Build.Today).ToList();
        foreach (var node in upgraded.Contains(leader) ? [leader] : upgraded)
        {
            await cluster.AwaitWarningAsync(node, isExpected: true);
        }

        Assert.Contains($"up to format {OldestFormat}", (await cluster.RunAsync(Build.Today, cluster.StatusCommand)).AssertSucceeded());
        (await cluster.RunAsync(Build.Released, cluster.StatusCommand)).AssertSucceeded();
        await cluster.AssertNewCommandsWaitAsync(isLeaderUpgraded: upgraded.Contains(leader));

        var statuses = await Task.WhenAll(cluster.Groups.SelectMany(group => group.Nodes.Intersect(upgraded).Select(group.StatusAsync)));
        Assert.All(statuses, status => Assert.Equal((OldestFormat, ClusterFormat.Latest), (status.Format, status.LatestFormat)));
        Assert.All(StoredFormats(cluster), format => Assert.Equal(OldestFormat, format));
    }

    private static async Task AwaitLatestFormatAsync(MixedCluster cluster)
    {
        await Task.WhenAll(
            from each in cluster.Groups
            from node in each.Nodes
            select each.AwaitAsync(node, "to use the latest format", status => status.Format == ClusterFormat.Latest));
        await Task.WhenAll(cluster.Founders.Select(node => cluster.AwaitWarningAsync(node, isExpected: false)));
        await Eventually.IsTrueAsync(
            "all data directories to name the latest format", () => StoredFormats(cluster).All(format => format == ClusterFormat.Latest));
    }

    /// <summary>Asserts that the released build refuses the data of a stopped node, and changes none of it.</summary>
    private static async Task AssertNoWayBackAsync(MixedCluster cluster, int node)
    {
        var before = Checksums();

        var refusing = cluster.Start(node, Build.Released);

        Assert.NotEqual(0, await refusing.ExitCodeAsync());
        Assert.Contains($"has format {ClusterFormat.Latest}", refusing.Output);
        Assert.Equal(before, Checksums());

        string[] Checksums() =>
        [
            .. cluster.DataDirectoriesOf(node).SelectMany(directory => Directory.GetFiles(directory, "*", SearchOption.AllDirectories))
                .Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}").Order(),
        ];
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

        var first = cluster.Founders[0];
        foreach (var node in cluster.Founders.SkipLast(1))
        {
            await DeployAsync(node, Build.Today);
            await AssertMixedAsync(cluster, leader: node);
        }

        // This node has run the new build for the longest time, as a leader and as a follower.
        await DeployAsync(first, Build.Released);
        await AssertMixedAsync(cluster, leader: first);
        await DeployAsync(first, Build.Today);
        await AssertMixedAsync(cluster, leader: first);

        await DeployAsync(cluster.Founders[^1], Build.Today);
        await AwaitLatestFormatAsync(cluster);

        Note($"Node {first} tries to go back");
        await cluster.StopAsync(first);
        await AssertNoWayBackAsync(cluster, first);
        await ReturnAsync(first, Build.Today);

        Note("An empty node tries to join with each build");
        cluster.Start(cluster.Newcomer, Build.Released);
        await cluster.AssertNewcomerIsRefusedAsync($"needs format {ClusterFormat.Latest}");
        await AwaitWritesAsync();
        await Task.WhenAll(cluster.Groups.Select(group => group.AssertAgreesAsync()));
        await cluster.StopAsync(cluster.Newcomer);
        cluster.Start(cluster.Newcomer, Build.Today);
        await cluster.AssertNewcomerIsAdmittedAsync();
        await AwaitWritesAsync();

        await Task.WhenAll(
            AssertNothingLostAsync(cluster, oldClient, "old", Build.Today),
            AssertNothingLostAsync(cluster, newClient, "new", Build.Released));
        Note($"The old client has written {oldClient.Acknowledged.Values.Sum()} times, the new one {newClient.Acknowledged.Values.Sum()}");

        Task AwaitWritesAsync() => Task.WhenAll(oldClient.AwaitWritesAsync(), newClient.AwaitWritesAsync());

        async Task ReturnAsync(int node, Build build)
        {
            await AwaitWritesAsync();
            cluster.Start(node, build);
            await cluster.AwaitHealthAsync();
            await Task.WhenAll(cluster.Groups.Select(group => group.AssertAgreesAsync()));
        }

        async Task DeployAsync(int node, Build build)
        {
            Note($"Node {node} gets the build {build}");
            var groups = cluster.Groups.Where(group => group.Nodes.Contains(node)).ToList();

            // The other build must read a snapshot and the entries after it, and then catch up on those that it has missed.
            await Task.WhenAll(groups.Select(group => group.TakeSnapshotAsync(node)));
            await AwaitWritesAsync();
            await cluster.StopAsync(node);
            await ReturnAsync(node, build);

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
